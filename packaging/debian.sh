#!/usr/bin/env bash
# Debian packages: debian.sh BUILD ARCHITECTURE VERSION, after packaging/compile.sh, into $DIST. They are made from what
# `cmake --install` puts in its place: libinterrex0 has the shared library, interrex the command, libinterrex-dev the rest.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
build=$1 architecture=$2 version=$3
library=$build/debian/libinterrex0 development=$build/debian/libinterrex-dev command=$build/debian/interrex
rm -rf "$build/debian"
DESTDIR=$PWD/$development cmake --install "$build/library" >/dev/null
rm -r "$development/usr/share/doc"
mkdir -p "$command/usr"
mv "$development"/usr/{bin,share} "$command/usr"
mv "$command"/usr/share/zsh/{site-functions,vendor-completions} # where Debian's zsh looks
gzip -9n "$command/usr/share/man/man1/interrex.1"
libraries=$(cd "$development" && echo usr/lib/*-linux-gnu)
mkdir -p "$library/$libraries"
mv "$development/$libraries"/libinterrex.so.* "$library/$libraries"

# control PACKAGE SECTION FIELDS SUMMARY, the description's text from stdin
control() {
    local part kind tree=$build/debian/$1 documents=$build/debian/$1/usr/share/doc/$1
    mkdir -p "$tree/DEBIAN" "$documents"
    {
        printf 'Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\n\n'
        printf 'Files: *\nCopyright: the authors of Interrex\nLicense: Expat\n'
        sed -e '1,2d' -e 's/^$/./' -e 's/^/ /' LICENSE
        for part in hiredis/COPYING libev/LICENSE llhttp/LICENSE yyjson/LICENSE libyaml/LICENSE; do
            case $part in llhttp/* | yyjson/* | libyaml/*) kind=MIT ;; *) kind=BSD ;; esac
            printf '\nFiles: third_party/%s/*\nCopyright: as its licence names\nLicense: %s-%s\n' "${part%/*}" "$kind" "${part%/*}"
            sed -e 's/^$/./' -e 's/^/ /' "third_party/$part"
        done
        if [ "$1" = interrex ]; then # has both inside
            printf '\nFiles: openssl/*\nCopyright: The OpenSSL Project Authors\nLicense: Apache-2.0\n'
            printf ' The text is in /usr/share/common-licenses/Apache-2.0.\n'
            printf '\nFiles: libpq/*\nCopyright: as its licence names\nLicense: PostgreSQL\n'
            sed -e "1,/^## libpq's licence/d" -e 's/^$/./' -e 's/^/ /' THIRD_PARTY.md
        fi
    } >"$documents/copyright"
    if [ "$1" != libinterrex-dev ]; then
        mkdir -p "$tree/usr/share/lintian/overrides"
        printf '# Compiled in, so that one binary runs on every distribution.\n%s: embedded-library libyaml *\n' "$1" \
            >"$tree/usr/share/lintian/overrides/$1"
    fi
    printf 'interrex (%s) unstable; urgency=medium\n\n  * Built by the project; CHANGELOG.md of the sources has the changes.\n\n -- Interrex <interrex@localhost>  %s\n' \
        "$version" "$(date -uRd "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$documents/changelog.gz"
    {
        printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: Interrex <interrex@localhost>\n' \
            "$1" "$version" "$architecture"
        printf 'Installed-Size: %d\nSection: %s\nPriority: optional\n%s\nDescription: %s\n' \
            "$(find "$tree/usr" -type f -printf '%k\n' | awk '{ sum += $1 } END { print sum }')" "$2" "$3" "$4"
        sed 's/^/ /'
    } >"$tree/DEBIAN/control"
    (cd "$tree" && find usr -type f | sort | xargs md5sum >DEBIAN/md5sums)
}

printf 'libinterrex 0 libinterrex0 (>= %s)\n' "$version" >"$build/shlibs"
control libinterrex0 libs 'Multi-Arch: same
Depends: libc6 (>= 2.28)
Suggests: libpq5, libssl3, redis-server' 'leader election: the shared library' <<'TEXT'
Processes elect a leader; the others stand by and take over when it
exits, hangs or is disconnected. The backends include a local directory,
Redis and PostgreSQL.
TEXT
mv "$build/shlibs" "$library/DEBIAN/shlibs"
echo 'activate-noawait ldconfig' >"$library/DEBIAN/triggers"
control libinterrex-dev libdevel "Multi-Arch: same
Depends: libinterrex0 (= $version), libc6-dev" 'leader election: headers and the static library' <<'TEXT'
What compiles and links a program with Interrex: headers, the static
library, and files for pkg-config and CMake.
TEXT

control interrex admin 'Multi-Arch: foreign
Depends: libc6 (>= 2.28)
Suggests: redis-server' 'run a command on the elected leader of several machines' <<'TEXT'
Processes elect a leader; the others stand by and take over when it
exits, hangs or is disconnected. The interrex command runs a program only
on the leader, shows the current leader, and transfers leadership.
TEXT

find "$build/debian" -exec touch -hd "@$SOURCE_DATE_EPOCH" {} +
chmod -R u=rwX,go=rX "$build/debian"
for tree in "$library" "$development" "$command"; do
    dpkg-deb --root-owner-group -Zxz --build "$tree" "$DIST" >/dev/null
done
