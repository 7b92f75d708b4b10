# shellcheck shell=bash
# shellcheck disable=SC2154 # root and work come from lib.sh, plain and redis from matrix/cells.sh
# Sourced after matrix/cells.sh: a Verdaccio on loopback, without an uplink, to which publish_all adds the npm packages of $DIST.
flock "$root/tests/package/registry" "$root/nestjs-module/smoke/locked.sh" ../../tests/package/registry
registry_tools=$root/tests/package/registry/node_modules
address=127.0.0.1:$("$root/tests/support/free-port")
cat >"$work/verdaccio.yaml" <<YAML
storage: $work/storage
max_body_size: 50mb
web: { enable: false }
packages: { '**': { access: \$all, publish: \$all } }
log: { type: stdout, level: warn }
YAML
node "$registry_tools/verdaccio/bin/verdaccio" --config "$work/verdaccio.yaml" --listen "$address" >"$work/registry.log" 2>&1 &
verdaccio=$!
trap 'kill $redis $verdaccio; wait; rm -rf "$work"; exit $failed' EXIT
until (: <>"/dev/tcp/${address/://}") 2>/dev/null; do
    kill -0 "$verdaccio" || { cat "$work/registry.log"; failed=1; exit; }
    sleep 0.1
done

printf 'registry=http://%s/\n//%s/:_authToken=none\naudit=false\nfund=false\nupdate-notifier=false\n' "$address" "$address" \
    >"$work/home/.npmrc"
printf 'registry "http://%s/"\ndisable-self-update-check true\n' "$address" >"$work/home/.yarnrc"
printf 'npmRegistryServer: "http://%s"\nunsafeHttpWhitelist: [127.0.0.1]\nnpmMinimalAgeGate: 0\nenableTelemetry: false\n' "$address" \
    >"$work/home/.yarnrc.yml"
cp "$work/home/.yarnrc.yml" "$work/"

publish_all() {
    local archive
    for archive in "${DIST:-$root/dist}"/*.tgz; do
        HOME=$work/home npm publish --userconfig "$work/home/.npmrc" --registry "http://$address/" --access public "$archive" || return
    done
}
