#!/usr/bin/env bash
# libpq for what is published: libpq.sh TARGET NAME, called after packaging/openssl.sh and like it. build/packages/NAME/libpq gets
# libpq.a, which needs that OpenSSL.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/env.sh"
cd "$root"
target=$1
build=$root/build/packages/$2/libpq
openssl=$root/build/packages/$2/openssl
crate=$root/.toolchain/libpq
sources=$crate/source/src

pins="$(cat packaging/{libpq.sh,zig.lock} "$crate/.pin" "$openssl/.pins" | cksum)"
[ "$(cat "$build/.pins" 2>/dev/null)" != "$pins" ] || exit 0
echo "packages: $2: libpq"
rm -rf "$build"
mkdir -p "$build/include"

client=(fe-auth fe-auth-oauth fe-auth-scram fe-cancel fe-connect fe-exec fe-lobj fe-misc fe-print fe-protocol3 fe-secure
    fe-secure-common fe-secure-openssl fe-trace legacy-pqsignal libpq-events pqexpbuffer)
common=(base64 cryptohash_openssl encnames fe_memutils hmac_openssl ip jsonapi link-canary md5_common pg_prng psprintf saslprep
    scram-common string stringinfo unicode_norm username wchar)
port=(chklocale explicit_bzero inet_net_ntop noblock pg_bitutils pg_strong_random pgsleep pgstrcasecmp pqsignal snprintf
    strerror timingsafe_bcmp)
[[ $target = darwin-* ]] || port+=(getpeereid strlcat strlcpy)

system=linux sockets=/var/run/postgresql settings=/etc/postgresql-common files=()
system_flags=(-D_GNU_SOURCE -DHAVE_STRCHRNUL -DHAVE_STRSIGNAL)
case $target in
*-musl) system_flags+=(-DSTRERROR_R_INT) ;;
darwin-*)
    system=darwin sockets=/tmp settings=/etc
    system_flags=(-D_FORTIFY_SOURCE=0 -DHAVE_STRSIGNAL -DHAVE_GETPEEREID -DHAVE_DECL_STRLCAT -DHAVE_DECL_STRLCPY)
    ;;
win32-*)
    system=win32 sockets=/tmp settings='C:/Program Files/PostgreSQL/etc' # only an administrator can write there
    system_flags=(-DWIN32 -DHAVE_SOCKLEN_T -D_POSIX_THREAD_SAFE_FUNCTIONS -Iinclude/port/win32)
    # libpq has pthread functions of its own, with other types than those of winpthreads, which the core uses.
    for name in self {get,set}specific mutex_{init,lock,unlock}; do system_flags+=("-Dpthread_$name=pq_pthread_$name"); done
    # Two functions are replaced by those of core/os/windows/system.h, which no DLL exports.
    system_flags+=(-Dgetenv=irx__windows_getenv -Dconnect=irx__windows_connect -DWINSOCK_API_LINKAGE=)
    # libpq opens no file unless it finds this function, which only the server calls and Wine 8 lacks.
    sed '/"NtFlushBuffersFileEx"/d' "$sources/port/win32ntdll.c" >"$build/win32ntdll.c"
    files=("$build/win32ntdll")
    client+=(pthread-win32 win32)
    port+=(dirmod inet_aton open win32common win32env win32error win32gai_strerror win32setlocale win32stat)
    ;;
esac

# The crate's settings name an older version, and sockets and pg_service.conf are where distributions have them.
sed -E '/PG_(MAJOR|MINOR)?VERSION/d' "$crate/additional_include/pg_config.h" >"$build/include/pg_config.h"
[ $system != win32 ] ||
    sed -i -e 's/SIZEOF_LONG 8/SIZEOF_LONG 4\n#define SIZEOF_LONG_LONG 8/' -e '/HAVE_INET_ATON/d' "$build/include/pg_config.h"
cp "$sources/include/port/$system.h" "$build/include/pg_config_os.h"
sed "s|\"/tmp\"|\"$sockets\"|" "$sources/include/pg_config_manual.h" >"$build/include/pg_config_manual.h"
sed "s|SYSCONFDIR .*|SYSCONFDIR \"$settings\"|" "$crate/additional_include/pg_config_paths.h" \
    >"$build/include/pg_config_paths.h"

version=$(sed -nE 's/^version = ".*libpq-([0-9.]+)"/\1/p' "$crate/Cargo.toml")
flags=(-c -std=gnu11 -Os -g0 -w -fPIC -fvisibility=hidden -ffunction-sections -fdata-sections -fno-sanitize=undefined
    -DFRONTEND -DUSE_OPENSSL=1 -DHAVE_INET_PTON "${system_flags[@]}"
    "-DPG_VERSION=\"$version\"" "-DPG_VERSION_STR=\"PostgreSQL $version\"" "-DPG_MAJORVERSION=\"${version%.*}\""
    "-DPG_MAJORVERSION_NUM=${version%.*}" "-DPG_MINORVERSION_NUM=${version#*.}"
    "-DPG_VERSION_NUM=$(printf '%d%04d' "${version%.*}" "${version#*.}")"
    "-I$build/include" -Iinclude "-I$crate/additional_include" -Iport "-I$openssl/include" "-I$root/.toolchain/openssl/include"
    "-ffile-prefix-map=$root=.")

cd "$sources"
export BUILD=$build
for name in "${client[@]}"; do files+=("interfaces/libpq/$name"); done
for name in "${common[@]}"; do files+=("common/$name"); done
for name in "${port[@]}"; do files+=("port/$name"); done
printf '%s\0' "${files[@]}" |
    xargs -0 -P "$(cores)" -I {} sh -c 'cc "$@" "$0.c" -o "$BUILD/$(basename "$0").o"' {} "${flags[@]}"
ar rcs "$build/libpq.a" "$build"/*.o
echo "$pins" >"$build/.pins"
