#!/usr/bin/env bash
# Loading the addon: from where it is looked for, and that whatever is wrong with the file is said in a sentence with
# what to do, when an election is made. Loading the package never throws.
. "$(dirname "$0")/lib.sh"
needs build/Release/interrex.node

package=$work/node_modules/interrex
prebuilt=$package/prebuilds/linux-$(node -p process.arch)/interrex.node
mkdir -p "$package/bindings" "$(dirname "$prebuilt")"
cp package.json "$package/"
cp -r bindings/node "$package/bindings/"
cp build/Release/interrex.node "$prebuilt"
cd "$work" || exit 1

load='const { versions } = require("interrex"); console.log(versions.addon)'
loads() { # loads DESCRIPTION FILE [NAME=VALUE]
    claim "$1" bash -c '[ "$(env "${@:3}" node -e "$1" | tee /dev/stderr)" = "$2" ]' - "$load" "$2" "${@:3}"
}
refuses() { # refuses DESCRIPTION WORDS [NAME=VALUE]
    refused "$1" "$2" env "${@:3}" node -e "
        const { Election } = require('interrex')
        try { new Election({ name: 'billing', url: 'memory:' }) } catch (error) {
            if (error.name !== 'InterrexError' || error.code !== 'UNSUPPORTED') throw error
            console.log(error.message)
            process.exitCode = 1
        }"
}

loads 'the addon that came with the package' "$prebuilt"
loads 'under the permission model, where Node.js may read the application alone' "$prebuilt" \
    "NODE_OPTIONS=--permission --allow-addons --allow-fs-read=$work/* --no-warnings"
claim "it needs no libstdc++, which may be older than its compiler's" bash -c 'readelf -d "$0" | grep NEEDED >needed && ! grep stdc++ needed' "$prebuilt"
cp "$prebuilt" other.node
loads 'the one that INTERREX_ADDON names' "$work/other.node" INTERREX_ADDON=other.node
refuses 'one that is not there' 'INTERREX_ADDON names this file: correct it, or unset it' INTERREX_ADDON=gone.node

head -c 100000 "$prebuilt" >cut.node
refuses 'one that is cut off' 'truncated to 100000 of' INTERREX_ADDON=cut.node
head -c 17 "$prebuilt" >stub.node
refuses 'one of which next to nothing is there' 'truncated to 17 bytes' INTERREX_ADDON=stub.node
{ head -c 100000 "$prebuilt" && head -c "$(($(stat -c %s "$prebuilt") - 100000))" /dev/zero; } >zeros.node
refuses 'one whose end is zeros, as a loss of power leaves it' 'the end of the file was never written' INTERREX_ADDON=zeros.node
{
    head -c 4 "$prebuilt" && printf '\x01' && head -c 40 "$prebuilt" | tail -c +6
    printf '\x34\0\x20\0\x07\0\x28\0' && tail -c +49 "$prebuilt" # sizes and counts, where the other layout has an offset
} >narrow.node
refuses 'the header of a 32-bit machine is not taken for one that is cut off' 'wrong ELF class' INTERREX_ADDON=narrow.node
: >empty.node
refuses 'an empty one' 'not an ELF shared library' INTERREX_ADDON=empty.node
{ head -c 18 "$prebuilt" && printf '\x16\x00' && tail -c +21 "$prebuilt"; } >foreign.node
refuses 'one of another processor' 'built for an architecture other than' INTERREX_ADDON=foreign.node
cp "$prebuilt" addon.so
refuses 'one of another name' "an addon's file name must end in .node" INTERREX_ADDON=addon.so

sed -i 's/"version": ".*"/"version": "9.9.9"/' "$package/package.json"
refuses 'one of another version' 'but this package is version 9.9.9. Reinstall interrex'
cp "$root/package.json" "$package/"

refuses 'a Node.js that may load no addon: what to start it with' 'Start Node.js without --no-addons' NODE_OPTIONS=--no-addons

mv "$prebuilt" away.node
refuses 'none: the cause' 'has not been compiled'
refuses 'none: the command that builds it' "cd $package && cp bindings/node/binding.gyp . && npx node-gyp rebuild"
mv "$package/bindings/node/binding.gyp" .
refuses "none in a file tracer's copy, which has no sources" 'Install and build the application on linux-'
mv binding.gyp "$package/bindings/node/"
mkdir 'two words' && cp -r node_modules 'two words'
cd 'two words' || exit 1
refuses 'none: the command, as a shell takes it' "cd '$work/two words/node_modules/interrex' &&"
cd ..

# Other platforms are imitated, so the Linux addon will do as theirs.
imitating() { # imitating PLATFORM ARCH: prints the setting that does it
    echo "Object.defineProperties(process, { platform: { value: '$1' }, arch: { value: '$2' } })" >"$1-$2.js"
    echo "NODE_OPTIONS=--require=$work/$1-$2.js"
}
refuses 'none on Windows: what to do' 'use an x64 Node.js, or start this program in WSL' "$(imitating win32 arm64)"
refuses 'none on macOS: the platform' 'no native addon for darwin-arm64' "$(imitating darwin arm64)"
for name in darwin-arm64 darwin-x64 win32-x64; do
    mkdir "$package/prebuilds/$name"
    cp away.node "$package/prebuilds/$name/interrex.node"
    loads "the one for $name" "$package/prebuilds/$name/interrex.node" "$(imitating "${name%-*}" "${name#*-}")"
done

mv "$package/prebuilds" .
for name in darwin-{arm64,x64} win32-x64 "linux-$(node -p process.arch)"; do
    sed "1a \"optionalDependencies\": { \"@interrex/$name\": \"*\" }," "$root/package.json" >"$package/package.json"
    mkdir -p "node_modules/@interrex/$name"
    ln away.node "node_modules/@interrex/$name/interrex.node"
    loads "the one in @interrex/$name" "$work/node_modules/@interrex/$name/interrex.node" "$(imitating "${name%-*}" "${name#*-}")"
done
mv prebuilds "$package/"
cp "$root/package.json" "$package/"

mkdir "$package/scripts"
cp "$root/scripts/compile.js" "$package/scripts/"
refuses 'built for other platforms: which ones' 'was built for darwin-arm64, darwin-x64, win32-x64 only'
refuses 'and the script that compiles it' "node $package/scripts/compile.js"
refused 'which the command names too' scripts/compile.js "$package/bindings/node/interrex.bin"
if_missing=(env PATH=/nowhere "$(command -v node)" "$package/scripts/compile.js" --if-missing)
refused 'an install script compiles a missing addon' 'compiling needs' "${if_missing[@]}"
cp foreign.node "$prebuilt"
refused 'and one that does not load' 'compiling needs' "${if_missing[@]}"
cp away.node "$prebuilt"
claim 'and needs no tools where one loads' "${if_missing[@]}"

# The imitated build presses Ctrl-C, which a terminal sends to the whole process group.
mkdir -p interrupted/{bin,tmp} "$package"/{core,third_party}
touch "$package"/{scripts/embed.py,bindings/node/binding.gyp}
printf '#!/bin/sh\n' >interrupted/bin/python3
printf '#!/bin/sh\nkill -INT 0\n' >interrupted/bin/npm
chmod +x interrupted/bin/*
claim 'Ctrl-C ends a build without advice, and leaves no files' python -c '
import os, signal, subprocess, sys
given = os.environ | {"PATH": sys.argv[1] + "/bin", "TMPDIR": sys.argv[1] + "/tmp"}
done = subprocess.run(sys.argv[2:], env=given, start_new_session=True, capture_output=True)
assert done.returncode == -signal.SIGINT and b"compiling needs" not in done.stderr, done
assert os.listdir(given["TMPDIR"]) == []' "$PWD/interrupted" "$(command -v node)" "$package/scripts/compile.js"

mkdir tools
launches() { # launches FILE SYSTEM PROCESSOR: the last two as uname calls them
    printf '#!/bin/sh\necho %s\n' "$1" >"$package/prebuilds/$1"
    printf '#!/bin/sh\ncase $1 in -s) echo %s ;; *) echo %s ;; esac\n' "$2" "$3" >tools/uname
    chmod +x tools/uname "$package/prebuilds/$1"
    claim "the command on $2 $3" test "$(PATH=$work/tools:$PATH "$package/bindings/node/interrex.bin")" = "$1"
}
launches darwin-arm64/interrex Darwin arm64
launches darwin-x64/interrex Darwin x86_64
launches win32-x64/interrex.exe MINGW64_NT-10.0 x86_64
