#!/usr/bin/env bash
# OpenSSL for what is published: openssl.sh TARGET NAME, by packaging/compile.sh or native.sh, which has the compiler for TARGET in
# PATH as cc, ar and ranlib, and has called packaging/sources.sh. build/packages/NAME/openssl gets libssl.a and libcrypto.a, with
# what a client of TLS 1.2 and 1.3 needs.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/env.sh"
cd "$root"
. packaging/progress.sh
target=$1
build=$root/build/packages/$2/openssl
sources=$root/.toolchain/openssl

# Whatever is left out is no hole in what we publish either: most of OpenSSL's advisories are about these.
without=(
    shared module dso engine static-engine legacy deprecated autoload-config atexit          # one library, hidden in ours
    apps docs tests filenames ssl-trace sslkeylog ui-console secure-memory thread-pool async # for people and for servers
    sock posix-io http quic dtls dtls1-method dtls1_2-method srtp nextprotoneg comp egd      # the sockets are ours
    ssl3 tls1 tls1-method tls1_1 tls1_1-method tls-deprecated-ec integrity-only-ciphers      # broken long ago
    cmp cms ct ocsp ts rfc3779 srp psk dh                                                    # other ways to trust and to agree
    aria bf blake2 camellia cast cmac des dsa ec2m gost idea md4 mdc2 ml-dsa multiblock ocb rc2 rc4 rmd160 scrypt
    argon2 seed siphash siv slh-dsa sm2 sm3 sm4 whirlpool                                     # algorithms of other uses
)
# Small, as the assembly does the work; and the linker leaves out each function that nothing calls.
flags='-Os -g0 -w -fvisibility=hidden -ffunction-sections -fdata-sections -fomit-frame-pointer -fno-sanitize=undefined
    -fno-unwind-tables -fno-asynchronous-unwind-tables'
settings=/etc/ssl

# ---- the build -----------------------------------------------------------------------------------------

pins="$target $(cat packaging/{openssl.sh,zig.lock} "$sources/.pin" | cksum)"
[ "$(cat "$build/.pins" 2>/dev/null)" != "$pins" ] || exit 0
rm -rf "$build"
mkdir -p "$build"
cd "$build"
case $target in
x64*) platform=linux-x86_64 ;;
arm64*) platform=linux-aarch64 ;;
darwin-*)
    platform=darwin64-${target#darwin-}
    platform=${platform/x64/x86_64}
    flags+=' -fno-omit-frame-pointer' # required by the ABI
    ;;
win32-x64)
    platform=mingw64
    flags+=' -fasynchronous-unwind-tables'       # required by the ABI
    settings='C:/Program Files/Common Files/SSL' # any user could create C:/etc/ssl and put an authority there
    ;;
esac
# Plain C where no test runs the assembly on the real system. Without this macro, its AES leaks keys through the cache.
if [[ $platform != linux-* ]]; then
    without+=(asm)
    flags+=' -DOPENSSL_AES_CONST_TIME'
fi
# OpenSSL keeps the day and the command by which it was compiled: no day, and a command without a path.
export SOURCE_DATE_EPOCH=0
perl ../../../../.toolchain/openssl/Configure "$platform" CC=cc AR=ar RANLIB=ranlib CFLAGS="${flags//$'\n'/ }" \
    --prefix=/usr --openssldir="$settings" "${without[@]/#/no-}" >log
# The assembly is made for what the compiler says it can do. To one that says no more than that it is clang, it is without the
# variants for AVX, which are as large as all the rest, for the sake of gigabytes a second.
assembly=$(sed -nE 's/^([^ ]+\.s):.*/\1/p' Makefile)
{
    [ -z "$assembly" ] || xargs make -s -j "$(cores)" CC='echo clang' <<<"$assembly"
    make -j "$(cores)" build_libs
} 2>&1 | progress "$2: OpenSSL" log '* -c -o *' "$(grep -c -- ' -c -o ' Makefile)" || { tail -n 30 log >&2; exit 1; }
echo "$pins" >.pins
