#!/usr/bin/env bash
# Compiles the addon, the command and the Python extension with this machine's compiler, into build/packages/native:
#   native.sh TARGET, the name that packaging/run has for this machine
# They load the system's OpenSSL and libpq. Where one is missing, or with BUNDLE=1, both are compiled in instead.
# Advice for the user, about whatever could not be built, goes into build/packages/native/advice.
set -euo pipefail
# shellcheck source=../scripts/env.sh
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/env.sh"
cd "$root"
# shellcheck source=progress.sh
. packaging/progress.sh
target=$1
build=$root/build/packages/native
mkdir -p "$build"
: >"$build/advice"
advise() { printf '%s\n' "$*" >>"$build/advice"; }

# ---- OpenSSL and libpq ---------------------------------------------------------------------------------

cc -D_GNU_SOURCE -Icore -Icore/include -o "$build/missing-libraries" packaging/missing_libraries.c \
    core/os/{library_names,posix/file,posix/library}.c -ldl
missing=$("$build/missing-libraries")
bundle=OFF
if [ -n "$missing" ] || [ "${BUNDLE:-0}" != 0 ]; then
    if [[ $target =~ ^(darwin-)?(x64|arm64) ]] && packaging/sources.sh; then
        packaging/openssl.sh "$target" native
        packaging/libpq.sh "$target" native
        bundle=ON
    elif [ "${BUNDLE:-0}" != 0 ]; then
        echo 'packages: BUNDLE=1 needs Cargo and Perl, on x64 or arm64' >&2
        exit 1
    else
        [[ $missing != *OpenSSL* ]] || advise 'TLS needs OpenSSL 3, which is missing: install openssl@3 (Homebrew) or openssl-libs.'
        [[ $missing != *libpq* ]] || advise 'postgres:// needs libpq, which is missing: install libpq. No rebuild is needed.'
    fi
fi

# ---- Python's headers ------------------------------------------------------------------------------------

python_headers=$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')
unpacked=$root/.toolchain/python-headers/usr/include # by scripts/bootstrap.sh
if ! packs wheel; then
    python_headers=
elif ! python -c 'import sys, sysconfig; sys.exit(sys.version_info < (3, 15) or sysconfig.get_config_var("Py_GIL_DISABLED") == 1)'; then
    advise "No wheel was built: python3 is $(python --version), and the wheel needs CPython 3.15 or newer with the GIL." \
        'Put one first in PATH, remove .venv, and run make packages again.'
    python_headers=
elif [ -e "$python_headers/Python.h" ]; then
    :
elif [ -e "$unpacked/${python_headers##*/}/Python.h" ]; then
    python_headers="$unpacked/${python_headers##*/};$unpacked"
else
    advise "No wheel was built: $python_headers has no Python.h. Install python3-devel or python3-dev," \
        'and run make packages again.'
    python_headers=
fi

# ---- the build -------------------------------------------------------------------------------------------

goals=(interrex interrex_command)
if [ -n "$python_headers" ]; then goals+=(_interrex); else rm -rf "$build/python"; fi
flags="-O2 -Dyyjson_inline=inline"
cmake -S packaging -B "$build" -G Ninja --log-level=WARNING -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_C_FLAGS_RELEASE="$flags ${CFLAGS:-}" -DCMAKE_CXX_FLAGS_RELEASE="$flags ${CXXFLAGS:-}" -DBUNDLE=$bundle \
    -DNODE_HEADERS="$(node -p 'path.resolve(process.execPath, "../../include/node")')" -DPYTHON_HEADERS="$python_headers" >/dev/null
compile_modules native "${goals[@]}"
