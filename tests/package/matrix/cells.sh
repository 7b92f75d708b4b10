# Sourced after lib.sh by whatever installs what packaging/run made, as strangers do: in a fresh folder, under the
# default settings, with no compiler to be found, and then elections on `local:` and on a real Redis, by
# TLS too.
version=$(sed -nE 's/^project\(interrex VERSION ([^ ]+).*/\1/p' CMakeLists.txt)
tarball=${DIST:-$root/dist}/interrex-$version.tgz

# What is in PATH: the tools of any system that a package manager runs, none that compiles.
plain=$work/plain
mkdir "$plain"
for tool in sh bash env cat cp ls mkdir rm sed uname dirname basename readlink id tar gzip git node; do
    ln -s "$(command -v "$tool")" "$plain/$tool"
done
plainly() { env -i HOME="$work/home" LANG=C.UTF-8 INTERREX_DIR="$work/elections" PATH="$plain" "$@"; }
mkdir "$work/home"

port=$(tests/support/free-port) tls_port=$(tests/support/free-port)
tests/support/certificates "$work"
redis-server --port "$port" --bind 127.0.0.1 --save '' --dir "$work" --tls-port "$tls_port" --tls-auth-clients no \
    --tls-cert-file server.pem --tls-key-file key.pem --tls-ca-cert-file ca.pem >"$work/redis.log" &
redis=$!
trap 'kill $redis; wait $redis; rm -rf "$work"; exit $failed' EXIT
urls=(local: "redis://127.0.0.1:$port" "rediss://localhost:$tls_port?ssl_ca_certs=$work/ca.pem")
until redis-cli -p "$port" ping >/dev/null 2>&1; do sleep 0.05; done

# project NAME: a fresh folder with the stranger's programs, which becomes the current one
project() {
    mkdir "$work/$1"
    cp "$root"/tests/package/matrix/project/* "$work/$1/"
    echo '{ "name": "stranger", "version": "1.0.0", "private": true }' >"$work/$1/package.json"
    cd "$work/$1" || exit 1
}

types() { # types: the stranger's TypeScript is accepted in the current folder
    tsc --strict --noEmit --module nodenext --target es2022 --types node --typeRoots "$root/node_modules/@types" elect.mts
}
