#!/usr/bin/env bash
# Unpacks a package of the machine's apt sources into a folder, without root and without installing it:
#   unpack-debian.sh FOLDER PACKAGE...    the first of these packages that exists
# With LIBRARIES=1, the shared libraries that it needs and the machine lacks come along.
set -euo pipefail
# shellcheck source=env.sh
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
command -v apt-get >/dev/null || exit 1
export LC_ALL=C
mkdir -p "$1"
cd "$1"

# The machine's package lists may be empty or stale, and only root can update them.
state=$root/.toolchain/apt
mkdir -p "$state/lists/partial"
printf '#clear APT::Update;\nDir::State::Lists "%s/lists";\nDir::Cache "%s";\nAPT::Sandbox::User "%s";\n' \
    "$state" "$state" "$(id -un)" >"$state/conf"
apt() { "apt-$1" -c "$state/conf" -qq "${@:2}"; }
if [ -z "$(find "$state/updated" -mmin -60 2>/dev/null)" ]; then
    apt get update
    touch "$state/updated"
fi

for package in "${@:2}"; do
    apt get download "$package" 2>/dev/null || continue
    if [ -n "${LIBRARIES:-}" ]; then
        read -ra libraries <<<"$(dpkg-deb -f ./*.deb Depends | tr , '\n' | awk '$1 ~ /^lib/ { printf "%s ", $1 }')"
        read -ra missing <<<"$(apt get install -s --no-install-recommends --no-upgrade "${libraries[@]}" | awk '/^Inst / { printf "%s ", $2 }')"
        [ ${#missing[@]} = 0 ] || apt get download "${missing[@]}"
    fi
    for archive in ./*.deb; do dpkg-deb -x "$archive" . && rm "$archive"; done
    exit 0
done
echo "unpack-debian: apt has no package called ${*:2}" >&2
exit 1
