#!/usr/bin/env bash
# What the published modules have inside and a checkout has not: the sources of OpenSSL and libpq, as crates carry them, into
# .toolchain/openssl and .toolchain/libpq.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/env.sh"
cd "$root"

openssl_package=openssl-src@300.5.5 # OpenSSL 3.5.5, of the line that is supported until 2030
openssl_sha256=3f1787d533e03597a7934fd0a765f0d28e94ecc5fb7789f8053b1e699a56f709
libpq_package=pq-src@0.3.13 # libpq 18.6, supported until 2030 as well
libpq_sha256=e70bbe4cdadd409f38beac5496e6b2d3f8a6a2881dc2705add79dfc9905b683c

is_there() { [ "$(cat ".toolchain/$1/.pin" 2>/dev/null)" = "$2" ]; }
! is_there openssl "$openssl_sha256" || ! is_there libpq "$libpq_sha256" || exit 0

perl -MFindBin -MIPC::Cmd -e '' 2>/dev/null ||
    { echo "packages: OpenSSL's build needs Perl with FindBin and IPC::Cmd, which is missing" >&2; exit 1; }
echo 'packages: OpenSSL and libpq into .toolchain' >&2
mkdir -p .toolchain
work=$root/$(mktemp -d .toolchain/fetch.XXXXXX)
trap 'rm -rf "$work"' EXIT

# Cargo alone is enough to fetch, and installing Debian's would bring in all of Rust.
if ! command -v cargo >/dev/null; then
    LIBRARIES=1 scripts/unpack-debian.sh "$work/debian" cargo-web cargo ||
        { echo 'packages: the sources of OpenSSL and libpq are fetched with Cargo, which is missing' >&2; exit 1; }
    LD_LIBRARY_PATH=$work/debian/usr/lib/$(uname -m)-linux-gnu
    export LD_LIBRARY_PATH PATH=$work/debian/usr/bin:$PATH
fi

{
    printf '[package]\nname = "fetch"\nversion = "0.0.0"\nedition = "2021"\n[lib]\npath = "none"\n[dependencies]\n'
    printf '%s = "=%s"\n' "${openssl_package%@*}" "${openssl_package#*@}" "${libpq_package%@*}" "${libpq_package#*@}"
} >"$work/Cargo.toml"
(cd "$work" && cargo vendor --quiet >/dev/null) || exit 1 # in bash 3.2, set -e ignores a subshell

# take NAME PACKAGE SHA256 FOLDER: Cargo has compared the archive with the hash that it wrote down.
take() {
    local crate=$work/vendor/${2%@*}
    grep -qF "\"package\":\"$3\"" "$crate/.cargo-checksum.json" ||
        { echo "packages: $2 is not the pinned archive (sha256 differs)" >&2; exit 1; }
    rm -rf ".toolchain/$1"
    mv "$crate$4" ".toolchain/$1"
    echo "$3" >".toolchain/$1/.pin"
}
take openssl "$openssl_package" "$openssl_sha256" /openssl
take libpq "$libpq_package" "$libpq_sha256" ""
