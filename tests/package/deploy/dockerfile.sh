# shellcheck shell=bash
# shellcheck disable=SC2154 # root and work come from lib.sh
# Runs a Dockerfile without a container engine: each stage is a chroot into a copy of a minimal Debian 13. The images
# `node` and `python` are that with this machine's runtime. It knows the instructions that the manual uses, and refuses any other.
bare=$root/build/bare-trixie

bare_debian() {
    [ ! -e "$bare/complete" ] || return 0
    "$root/scripts/bootstrap.sh" debootstrap || return
    rm -rf "$bare"
    # Node.js needs libatomic.
    # shellcheck disable=SC2016 # apt expands it
    debootstrap --variant=minbase --include=libatomic1 trixie "$bare" "$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' | head -n 1)" &&
        touch "$bare/complete"
}

start_stage() { # start_stage IMAGE [AS NAME]
    local prefix index
    stage=$work/stages/${3:-final} directory=/ account=root
    cp -a "$bare" "$stage" || return
    echo force-unsafe-io >"$stage/etc/dpkg/dpkg.cfg.d/no-sync"
    # The package managers use this machine's mirrors, with empty caches. How fast the compiled code is does not matter.
    cp -L /etc/{hosts,resolv.conf} "$stage/etc/"
    cp -L "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$stage/etc/mirrors.pem"
    echo 'Acquire::https::CAInfo "/etc/mirrors.pem";' >"$stage/etc/apt/apt.conf.d/mirrors"
    variables=(PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root CFLAGS=-O0 CXXFLAGS=-O0 npm_config_audit=false
        NODE_EXTRA_CA_CERTS=/etc/mirrors.pem PIP_CERT=/etc/mirrors.pem "npm_config_registry=$(npm config get registry)")
    if index=${PIP_INDEX_URL:-$(pip config get global.index-url 2>/dev/null)}; then variables+=("PIP_INDEX_URL=$index"); fi
    case $1 in
    python:*-slim-trixie)
        prefix=$(realpath "$(python -c 'import sys; print(sys.base_prefix)')")
        mkdir -p "$stage$prefix" && cp -a "$prefix/." "$stage$prefix" && ln -s "$prefix/bin/python3" "$stage/usr/local/bin/"
        ;;
    node:*-trixie-slim)
        prefix=$(node -p 'path.resolve(process.execPath, "../..")')
        (cd "$prefix" && cp -rL --parents bin/node include/node lib/node_modules/npm "$stage/usr/local/") &&
            chmod +x "$stage/usr/local/lib/node_modules/npm/bin/npm-cli.js" &&
            ln -s ../lib/node_modules/npm/bin/npm-cli.js "$stage/usr/local/bin/npm" && in_stage useradd -m node
        ;;
    *) echo "no stand-in for the image $1" && false ;;
    esac
}

in_stage() { # in_stage COMMAND...: as process 1 of its own namespace, with which the mount of /proc ends
    unshare --pid --fork --kill-child --root="$stage" --mount-proc \
        env -i -C "$directory" "${variables[@]}" setpriv --reuid="$account" "$@" </dev/null
}

copy_to_stage() { # copy_to_stage [--from=STAGE] SOURCE... FOLDER
    local from=$work/stages/context source into=${*: -1}
    [[ $1 != --from=* ]] || { from=$work/stages/${1#*=} && shift; }
    [[ $into = /* ]] || into=$directory/$into
    mkdir -p "$stage/$into"
    for source in "${@:1:$#-1}"; do
        [ ! -d "$from/$source" ] || source+=/.
        cp -a "$from/$source" "$stage/$into/" || return
    done
}

build_image() { # builds ./Dockerfile; in_stage and run_image then use its last stage
    local instruction rest words
    rm -rf "$work/stages"
    mkdir -p "$work/stages/context"
    tar -c --anchored -X <(sed '/^\*\*/!s|^|./|' .dockerignore) . | tar -x -C "$work/stages/context"
    # shellcheck disable=SC2162 # a backslash continues the line
    while read instruction rest; do
        read -ra words <<<"$rest"
        echo "$instruction $rest"
        case $instruction in
        '' | '#') ;;
        FROM) start_stage "${words[@]}" ;;
        WORKDIR) directory=$rest && mkdir -p "$stage$rest" ;;
        COPY) copy_to_stage "${words[@]}" ;;
        RUN) in_stage sh -c "$rest" ;;
        ENV) variables+=("$(in_stage sh -c "echo $rest")") ;;
        USER) account=${rest%:*} ;;
        CMD) mapfile -t image_command < <(node -p 'JSON.parse(process.argv[1]).join("\n")' "$rest") ;;
        *) echo "unknown instruction $instruction" && false ;;
        esac || return
    done <Dockerfile
}

run_image() { in_stage env "$@" "${image_command[@]}"; } # run_image NAME=VALUE...
