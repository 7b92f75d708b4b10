#!/usr/bin/env bash
# Rehearses a release, with placeholders for the binaries: npm's part on a Verdaccio on loopback, and GitHub's on a mock of gh.
# shellcheck disable=SC2016,SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=matrix/cells.sh
. tests/package/matrix/cells.sh
# shellcheck source=registry/lib.sh
. tests/package/registry/lib.sh

mkdir -p "$work/checkout/dist"
cp --parents CMakeLists.txt LICENSE README.md THIRD_PARTY.md {.,nestjs-module}/package.json packaging/{npm.js,release} scripts/env.sh "$work/checkout"
commit checkout
cd "$work/checkout" || exit 1
for platform in linux-{x64,arm64}{,-musl} darwin-{x64,arm64} win32-x64; do
    mkdir -p "$work/prebuilds/$platform"
    touch "$work/prebuilds/$platform"/interrex{,.exe,.node} "dist/interrex-$version-cp315-abi3-$platform.whl"
done

# No setting of the machine, and no identity of a workflow that runs this test, may reach npm.
maintainer=(env -i PATH="$PATH" HOME="$work/home" npm_config_globalconfig=/dev/null npm_config_registry="http://$address/"
    npm_config_fetch_retries=0)
release=("${maintainer[@]}" packaging/release)
checksums() { (cd dist && sha256sum interrex* >SHA256SUMS); }
pack() { "${maintainer[@]}" "$@" "$work/prebuilds" dist && checksums; }
repositories() { for archive; do tar -xOf "$archive" package/package.json | grep -oP '"url": "\K[^"]*' || echo none; done | sort -u; }
published() { find "$work/storage" -name '*.tgz' | wc -l; }

names() { # names REMOTE REPOSITORY
    git config remote.origin.url "$1"
    rm -f dist/*.tgz
    pack node packaging/npm.js || failed=1
    claim "the remote $1 gives $2" test "$(repositories dist/*.tgz)" = "$2"
}
names https://user:secret@git.example/team/interrex git+https://git.example/team/interrex.git
names git@git.example:team/interrex.git git+ssh://git@git.example/team/interrex.git
names git+ssh://deploy@git.example/interrex git+ssh://deploy@git.example/interrex.git
names 'git@[::1]:team/interrex' 'git+ssh://git@[::1]/team/interrex.git'
git config url.https://git.example/.insteadOf short:
names short:team/interrex git+https://git.example/team/interrex.git
for remote in helper::https://user:secret https://{user:,}sec/ret 'https://sec#ret'; do names "$remote@git.example/interrex" none; done
names /a/folder none
claim "the workflow's packages" pack GITHUB_SERVER_URL=https://hub.example GITHUB_REPOSITORY=team/fork node packaging/npm.js --split
claim 'all name its repository' test "$(repositories dist/*.tgz)" = git+https://hub.example/team/fork.git
cp -r dist "$work/artifact"
tar -xOf "dist/interrex-$version.tgz" package/README.md >"$work/page"
claim "the registry's page installs from the registry" grep -x 'npm install interrex @interrex/nestjs' "$work/page"
claim 'and does not call the package unpublished' bash -c '! grep -E "registries|make add" "$0"' "$work/page"

# The registry is still empty. The Nest module's peers are left out.
mkdir "$work/downloaded"
echo {} >"$work/downloaded/package.json"
cp -r dist "$work/downloaded/vendor"
downloader=(env -C "$work/downloaded" "${maintainer[@]}" npm_config_legacy_peer_deps=true bash -ec)
claim "the manual installs a GitHub release's files" "${downloader[@]}" \
    "$(sed -n '/^## From a GitHub release/,/^## From git/p' "$root/docs/reference/packages.md" | grep '^npm ')"
for system in linux darwin win32; do
    claim "and its lock file serves $system" "${downloader[@]}" \
        "npm ci --os=$system --cpu=x64 --libc=glibc; test -e node_modules/@interrex/$system-x64/interrex.node"
done

echo "## [$version] - unreleased" >CHANGELOG.md
refused 'a misspelt option' usage "${release[@]}" --for-rael
refused 'a commit without a tag' "needs the tag v$version" "${release[@]}" --for-real
git tag "v$version"
refused "a workflow for another version's tag" 'has v9.9.9' "${maintainer[@]}" GITHUB_REF_NAME=v9.9.9 packaging/release --check-tag
refused 'a changelog without a date' YYYY-MM-DD "${release[@]}" --for-real
echo "## [$version] - 2030-01-02" >CHANGELOG.md
claim 'the right tag and a date' "${release[@]}" --check-tag
refused 'a registry that is down' 'cannot tell whether' \
    "${maintainer[@]}" npm_config_registry="http://127.0.0.1:$("$root/tests/support/free-port")/" packaging/release --for-real
echo changed >>LICENSE
refused 'a change after the tag' 'uncommitted changes' "${release[@]}" --check-tag
pack node packaging/npm.js
git checkout --quiet LICENSE
refused 'packages of changed files' 'but from uncommitted files' "${release[@]}" --for-real
git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit --quiet --allow-empty --message later
pack node packaging/npm.js
git reset --quiet "v$version"
refused 'packages of another commit' 'not built from this commit' "${release[@]}" --for-real
pack node packaging/npm.js
refused 'a package without a repository' 'names no repository' "${release[@]}" --for-real
cp "$work"/artifact/* dist/
claim 'a workflow would publish nine packages with provenance' \
    test "$("${maintainer[@]}" GITHUB_ACTIONS=true packaging/release | grep -c '^would run: .* --provenance')" = 9
claim 'nothing has been published so far' test "$(published)" = 0

mkdir "$work/earlier" "$work/bin"
echo '{ "name": "interrex", "version": "0.0.1" }' >"$work/earlier/package.json"
claim 'one of the packages has an earlier version' "${maintainer[@]}" npm publish "$work/earlier"
printf '#!/bin/sh\ncase "$*" in publish*darwin*) echo interrupted; exit 1 ;; esac\nexec "%s" "$@"\n' "$(command -v npm)" >"$work/bin/npm"
chmod +x "$work/bin/npm"
refused 'a release fails halfway' interrupted "${maintainer[@]}" PATH="$work/bin:$PATH" packaging/release --for-real
claim 'after four uploads' test "$(published)" = 5
gzip -dc "$work/artifact/interrex-linux-x64-$version.tgz" | gzip -1 >"dist/interrex-linux-x64-$version.tgz"
checksums
refused 'other files cannot complete it' 'published with other contents' "${release[@]}" --for-real
cp "$work"/artifact/* dist/
claim 'the same files can' "${release[@]}" --for-real
claim 'with the other five uploads' test "$(published)" = 10
claim 'a complete release can be rerun too' "${release[@]}" --for-real

cat >"$work/bin/gh" <<'SH'
#!/bin/sh -e
case $2 in
view) cat is-draft ;;
create) test ! -e is-draft; echo true >is-draft ;;
upload) grep -q true is-draft; [ -e partial ] || { touch partial; echo interrupted; exit 1; }; test "$4" = --clobber ;;
edit) echo false >is-draft ;;
esac
SH
chmod +x "$work/bin/gh"
claim 'the GitHub release waits for no registry and no approval' python -c 'import re, sys
job = re.search(r"(?ms)^  github:.*?(?=^  \w|\Z)", open(sys.argv[1]).read())[0]
assert "gh release upload" in job and not re.search(r"needs:.*publish|environment:|--for-real|pypi", job)' "$root/.github/workflows/release.yml"
step=$(sed -n '/draft=$(gh /,/^ *fi$/p' "$root/.github/workflows/release.yml")
github=("${maintainer[@]}" PATH="$work/bin:$PATH" GITHUB_REF_NAME="v$version" bash -ec "$step")
refused 'the GitHub release fails halfway' interrupted "${github[@]}"
claim 'a rerun completes it' "${github[@]}"
claim 'and publishes it' grep -x false is-draft
claim 'another one leaves it alone' "${github[@]}"
