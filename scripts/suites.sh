# shellcheck shell=bash
# The suites of scripts/test.sh, which defines the verbs that they are written in. CI runs every file of
# its suites, and INTERREX_TESTS=all adds only cases. tests/tooling/test_what_runs_where.py checks that.

# The limit only ends a hang. In full, the simulation of groups under ASan takes half an hour of a core.
limited=(timeout --verbose --kill-after 10 "$(share 900 7200)")
# Tests trust none of the machine's authorities, and loading them triples the start-up time of each Node.js.
offline=(-u NODE_EXTRA_CA_CERTS "${limited[@]}")
tests_in() { find "$1" -name node_modules -prune -o -name "$2" -print | sort; } # FOLDER PATTERN, at any depth
mapfile -t node_tests < <(tests_in tests/node '*.test.*js')
mapfile -t python_tests < <(tests_in tests/python 'test_*.py')
mapfile -t docs_tests < <(tests_in tests/docs 'test_*.py' && tests_in tests/docs '*.test.*js')
long_tests="^($(grep '^[^#]' scripts/long-tests.txt | paste -sd '|'))"
# A job in real time that fails is run once more, alone. Not so the sanitizers and the random trials, whose rare failures are bugs.
never_again='^(asan|tsan)/|^valgrind|trial|^linearizability/|chaos/(agreement|postgres|redis)|runtime/threads$|/stream-property'
never_again+='|^servers$|/test_value_history|^recipes/(faults|test_(call_faults|mqtt_gateway|tenant_events))'

# ---- make test ---------------------------------------------------------------------------------------

languages() {
    local suite
    for suite in c cli python node nest docs tooling; do "suite_$suite"; done
}

# A selection takes some jobs from several suites.
selection_quick() {
    suite_lint
    suite_types
    c_left_out=$long_tests languages
    only "^(?!$long_tests)"
}

# The order matters among the early jobs: those that take longest come first.
selection_ci() {
    local suite
    for suite in application package recipes compat packed api; do "suite_$suite"; done
    c_left_out="^(?!$not_in_asan)" languages # the others run under ASan
    for suite in asan new lint types; do "suite_$suite"; done
}

# The tests of C and of the command are filed by layer and by verb, so their names are listed here.
declare -A other_tests_of=(
    [backends]='medium/|chaos/|sim/(several|changes|heritage)|cli/test_(doctor|etcd|hosted|busy)'
    [calls]='(runtime|sim|fuzz)/calls|runtime/owners$|cli/test_ask'
    [election]='engine/|runtime/(?!calls|job|locks|once|owners$|partitions)|sim/(drains|preferences|scenarios|seeds)|cli/test_(look|run|sidecar|transfer)'
    [feed]='cli/test_feeds'
    [jobs]='runtime/(job|once)|sim/ticks|fuzz/tick|medium/host_jobs|cli/test_(cron|job|steering|tick)|docs/test_production'
    [locks]='runtime/locks|sim/ticks|cli/test_lock'
    [monitoring]='runtime/(problem|samples|state)|cli/test_(check|http|remedies)'
    [partitions]='(runtime|sim)/partitions|engine/(assignment|group)|fuzz/card'
    [queue]='docs/test_producer_guide'
    [supervision]='sim/placement|cli/test_unrelated'
)

selection_feature() {
    local features wanted
    features=$(printf '%s\n' "${node_tests[@]}" "${python_tests[@]}" | cut -d / -f 3 | sort -u)
    grep -qxF -- "${FEATURE:-}" <<<"$features" ||
        { echo "test: no feature is called ${FEATURE:-}; there are: $(xargs <<<"$features")" >&2; exit 2; }
    wanted="(node|python|nest|cli)/$FEATURE/|${other_tests_of[$FEATURE]:-$}"
    c_left_out="^(?!$wanted)" languages
    only "^($wanted)"
}

suite_lint() {
    local linter
    for linter in clang-format eslint prettier; do computes "lint/$linter" scripts/lint-files.sh "$linter"; done
    computes lint/ruff-check ruff check --quiet .
    computes lint/ruff-format ruff format --check --quiet .
    computes lint/examples scripts/format_examples.py --check
    computes lint/architecture scripts/check_rules.py
    computes lint/links scripts/check_links.py
    computes lint/names scripts/check_names.py
}

suite_c() {
    prepare scripts/build.sh
    c_tests '' build "${c_left_out:-^$}" "$(share "INTERREX_SEEDS=${INTERREX_SEEDS:-10}" env)" "${limited[@]}"
}

# Two suites need these packages, and two installations at once would collide.
install_queues() {
    [ -z "${queues_planned:-}" ] || return 0
    queues_planned=1
    computes node/install-queues nestjs-module/smoke/locked.sh ../../tests/node/queues
}

job_prefix='' # over_build sets it
node_file() { waits "$job_prefix${1#tests/}" "${offline[@]}" node --test --test-reporter=spec "$1"; }

suite_node() {
    local file
    install_queues
    for file in "${node_tests[@]}"; do
        node_file "$file"
        if grep -q queues/ "$file"; then needs "${file#tests/}" node/install-queues; fi
    done
    computes node/install-browser scripts/bootstrap.sh chromium-headless-shell
    needs node/monitoring/50-status.test.js node/install-browser
    busy node/{package/25-test-runners,monitoring/50-status,compat/64-compat-raftq,feed/93-feed-sources,feed/94-feed-faults}.test.js
    early node/install-{queues,browser} node/{election/{09-event-loop,10-exit},supervision/{placement,poll-operations}}.test.js
    early node/monitoring/status-producer.test.js
}

suite_types() {
    computes types/tsc tsc -p tsconfig.json
    computes types/mypy mypy --strict bindings/python/interrex
}

# Loading the plugins that these tests do not use would take a quarter of pytest's start-up time. The files of a folder share
# that time, and their servers.
pytest_files() {
    local file job options
    for file in "$@"; do
        job=$job_prefix${file#tests/} options=(-pno:{xdist,xdist.looponfail})
        [[ $file != tests/recipes/* ]] || options+=(-rfEP) # trials print their figures
        case $file in # their cases wait for leases and schedules
        */test_production.py) options=(-n "$(share 3 5)" --maxschedchunk 1) ;;
        */test_blue_green.py) options=(-n "$(share 0 3)") ;;
        */test_producer_guide.py) options=(-n "$(share 0 3)" --maxschedchunk 1) ;;
        */test_managed_failover.py) options=(-n "$(share 0 4)" --maxschedchunk 1 -rfEP) ;;
        */test_beside_plain.py) options=(-n "$(share 0 3)" --maxschedchunk 1 -rfEP) ;;
        esac
        waits "$job" "${offline[@]}" pytest -q --durations=3 -pno:{cacheprovider,anyio} "${options[@]}" "$file"
        [[ $file != tests/@(python|cli)/* ]] || group "$job" "${job%/*}/shared"
        [[ $file != */frameworks/test_servers.py ]] || alone "$job" # three servers boot at once
        [[ $file != */election/test_exit_distant.py ]] || alone "$job" # an exit has one second for hundreds of releases
        [[ $file != */jobs/test_job_effects.py ]] || alone "$job" # all rows share one interpreter, with a second to spare
    done
}

test_file() { if [[ $1 == *.py ]]; then pytest_files "$1"; else node_file "$1"; fi; }

suite_python() {
    pytest_files "${python_tests[@]}"
    busy python/package/test_typing.py
}

suite_docs() {
    local file nest
    for file in "${docs_tests[@]}"; do test_file "$file"; done
    for nest in $(share 12 '10 11 12'); do
        computes "docs/install-nest-$nest" nestjs-module/smoke/locked.sh "../../tests/nest-apps/$nest"
        early "docs/install-nest-$nest"
        needs docs/test_pages_nest.py "docs/install-nest-$nest"
    done
    busy docs/test_pages_nest.py
    needs docs/test_producer_guide.py docs/install-nest-12
    needs docs/test_managed_failover.py docs/install-nest-12
    early docs/test_{blue_green,managed_failover,pages,pages_nest,placement,producer_guide,production}.py
}

pytest_folder() {
    local files
    mapfile -t files < <(tests_in "$1" 'test_*.py')
    pytest_files "${files[@]}"
}

suite_tooling() { pytest_folder tests/tooling; }

suite_cli() {
    prepare scripts/build.sh interrex-portable
    pytest_folder tests/cli
    early cli/test_{remedies,sidecar}.py # they wait for minutes, so they share no process either
}

# Loading Nest takes longer than most test files, so a folder shares one process. These files are slow, or
# depend on what their process has loaded.
nest_apart='^(compat/|package/|testing/|.*instrumented|election/contexts|jobs/(beside-plain|effects|job-owners|new-option|schedule$))'

suite_nest() {
    local file name files
    local -A files_of=()
    install_queues
    computes nest/compile tsc -p nestjs-module/test
    computes nest/compile-example tsc -p examples/bull-producer
    early nest/compile nest/compile-example
    for file in $(tests_in nestjs-module/test '*.test.ts'); do
        name=${file#nestjs-module/test/} name=${name%.test.ts}
        file=.test/$name.test.js
        [[ $name =~ $nest_apart ]] || name=${name%/*}/shared
        files_of[$name]+=" $file"
    done
    for name in "${!files_of[@]}"; do
        read -ra files <<<"${files_of[$name]}"
        waits "nest/$name" -C nestjs-module "${offline[@]}" \
            mocha --timeout 180000 --forbid-only --forbid-pending "${files[@]}"
        needs "nest/$name" nest/compile
    done
    waits nest/locks/unfinished "${offline[@]}" node --test-reporter=spec nestjs-module/smoke/unfinished.js
    needs nest/feed/shared node/install-queues
    early nest/jobs/{beside-plain,schedule,shared} nest/election/shared # they mostly wait, and would be the last to end
    waits nest/example "${offline[@]}" sh -c 'node --test --test-reporter=spec examples/bull-producer/dist/*.test.js'
    needs nest/example nest/compile-example
}

# ---- the rest of CI ----------------------------------------------------------------------------------

suite_api() { pytest_folder tests/api-trial; }

suite_recipes() {
    pytest_folder tests/recipes
    computes recipes/install-mosquitto scripts/bootstrap.sh mosquitto curl
    needs recipes/test_mqtt_gateway.py recipes/install-mosquitto
    install_queues
    heavy recipes/feed-trial "${offline[@]}" node --test --test-reporter=spec tests/feed-trial/{stalls,trial}.test.js
    needs recipes/feed-trial node/install-queues
    waits recipes/queue-trial "${offline[@]}" node --test --test-reporter=spec tests/queue-trial/{judge,trial}.test.js
    needs recipes/queue-trial node/install-queues
    waits recipes/outbox-trial "${offline[@]}" node --test --test-reporter=spec tests/outbox-trial/trial.test.js
    needs recipes/outbox-trial node/install-queues
    waits recipes/shutdown-trial "${offline[@]}" node --test --test-reporter=spec tests/shutdown-trial/trial.test.js
    node_file tests/planned-failover/recipe.test.js
    heavy recipes/faults -u NODE_EXTRA_CA_CERTS tests/recipes/run.py # it has limits of its own
    early recipes/{install-mosquitto,faults,feed-trial} recipes/test_{beside_plain,mqtt_gateway,tenant_events,call_faults}.py
    # Each of these can fill two cores, and starved members lose their leases.
    needs recipes/test_tenant_events.py recipes/test_mqtt_gateway.py
    needs recipes/test_call_faults.py recipes/test_mqtt_gateway.py
    needs recipes/faults recipes/test_{tenant_events,call_faults}.py
    needs recipes/feed-trial recipes/faults
}

smoke=$PWD/nestjs-module/smoke pack=$PWD/nestjs-module/.test/pack

# install_packed NEST...: packs the Nest module into $tarball, and installs it beside each of these versions.
install_packed() {
    local nest
    tarball=$pack/interrex-nestjs-$(node -p 'require("./nestjs-module/package.json").version').tgz
    mkdir -p "$pack"
    waits packed/pack -C nestjs-module npm pack --silent --ignore-scripts --pack-destination "$pack"
    early packed/pack
    for nest; do
        computes "packed/install-$nest" "$smoke/install.sh" "nest-$nest" "$tarball"
        needs "packed/install-$nest" packed/pack
    done
}

on_packed() { # CHECK NEST SCRIPT ARGUMENT...
    heavy "packed/$1-$2" "${offline[@]}" node "${@:3}"
    needs "packed/$1-$2" "packed/install-$2"
}

# The Nest module as a registry would get it, seen by module systems.
suite_packed() {
    local nest nests home check
    read -ra nests <<<"$(share 10 '10 11 12')"
    install_packed "${nests[@]}"
    computes packed/attw -C nestjs-module attw --no-color "$tarball"
    computes packed/publint -C nestjs-module publint --strict "$tarball"
    needs packed/attw packed/pack
    needs packed/publint packed/pack
    for nest in "${nests[@]}"; do
        home=$smoke/nest-$nest/node_modules
        on_packed linked "$nest" "$smoke/linked.js" "$home" "$nest"
        for check in internals optional unfinished; do on_packed "$check" "$nest" "$home/$check.js" "$nest"; done
    done
}

# These scripts of tests/package each compile the core again, or download a tool. They are the suite `install`.
installations=(add alpine bundler clean_clone cmake_alone deploy nest_git next npm_git npm_git_manual pip_git python_wheel recipe registry
    release stock_mac workspace)

suite_package() {
    local file
    for file in tests/package/*.sh; do
        [[ " lib published readme ${installations[*]} " = *" $(basename "$file" .sh) "* ]] || computes "${file#tests/}" "$file"
    done
    heavy package/readme.sh tests/package/readme.sh
    early package/readme.sh
}

# application_tests NAME...: they run in projects that the Nest CLI generates, with the packages that real applications have.
application_tests() {
    local name
    computes application/install nestjs-module/smoke/locked.sh ../../tests/application
    computes application/pack tests/application/pack.sh
    early application/{install,pack}
    for name; do
        node_file "tests/application/$name.test.js"
        needs "application/$name.test.js" application/{install,pack}
    done
}

suite_application() {
    application_tests deploy
    alone application/deploy.test.js # starved of CPU, its jobs fall behind by more than their grace
}

# Newer kernels randomise addresses more widely than the sanitizers' memory maps allow for.
fixed_addresses=()
if setarch -R true 2>/dev/null; then fixed_addresses=(setarch -R); fi

# configure_sanitized BUILD-DIRECTORY SANITIZERS
configure_sanitized() {
    configure "$1" "-DINTERREX_SANITIZE=$2" "$(quickly -O1)"
    compile "$1" build.ninja # which finds new test files
}

under_asan() { # LEFT-OUT-REGEX
    prepare configure_sanitized build/asan address,undefined
    c_tests asan/ build/asan "$1" "$(share INTERREX_SEEDS=10 env)" \
        ASAN_OPTIONS=detect_leaks=1:strict_string_checks=1:detect_stack_use_after_return=1 \
        UBSAN_OPTIONS=print_stacktrace=1 "${limited[@]}" "${fixed_addresses[@]}"
}

# The runtime's tests and the short simulations run the engine too, and each backend has its operations and faults here. The suite
# `sanitize` has the other C tests.
asan_media='etcd|kubernetes_lease|local_(death|messages)|peers$|(postgres|redis)_(operations|faults)|redis_(cluster|sentinel)|tls$'
not_in_asan="engine/|chaos/|sim/(several|preferences|partitions|changes|seeds|ticks)|medium/(?!$asan_media)"

suite_asan() {
    under_asan "^($not_in_asan)"
    early asan/runtime/{preference,job_takeover} asan/medium/peers # they mostly wait, and would be the last to end
    heavy valgrind "${offline[@]}" scripts/valgrind.sh
}

suite_compat() { heavy compat scripts/compat.sh && early compat; }

suite_new() { computes lint/new scripts/lint-new.sh && parallel lint/new; }

# ---- make test-all -----------------------------------------------------------------------------------

suite_install() {
    local name
    for name in "${installations[@]}"; do heavy "package/$name.sh" "tests/package/$name.sh"; done
}

# The packed Nest module, seen by TypeScript and test runners.
suite_runners() {
    local nest check
    install_packed 10 11 12
    computes packed/unbuilt "$smoke/unbuilt.sh" "$pack"
    computes packed/install-runners "$smoke/locked.sh" runners
    for nest in 10 11 12; do
        for check in page types; do on_packed "$check" "$nest" "$smoke/$check.js" "$smoke/nest-$nest/node_modules" "$nest"; done
        on_packed runners "$nest" "$smoke/runners/run.js" --nest "$nest"
        needs "packed/runners-$nest" packed/install-runners
    done
}

suite_tutorial() { application_tests tutorial watch && busy application/{tutorial,watch}.test.js; }
suite_incidents() { application_tests healthy problems; }

suite_migrations() {
    computes migrations/install tests/migrations/install.sh
    node_file tests/migrations/tools.test.js
    busy migrations/tools.test.js
    needs migrations/tools.test.js migrations/install
}

suite_releases() { heavy releases scripts/compat.sh all; }

suite_sanitize() {
    under_asan "^(?!$not_in_asan)"
    # The simulator has one thread: there is nothing in it for TSan to see.
    prepare configure_sanitized build/tsan thread
    c_tests tsan/ build/tsan '^sim/' \
        TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1 "${limited[@]}" "${fixed_addresses[@]}"
    alone tsan/runtime/many # its renewals take over a third of a core
    alone tsan/medium/postgres_operations
}

suite_tidy() { computes lint/tidy LINT_PASSED= INTERREX_TESTS=all scripts/lint-new.sh clang-tidy; }

# The macOS and Windows workflows' steps. They run several test files at a time, which fills the cores.
suite_workflows() { heavy workflows "${limited[@]}" tests/ports/rehearse.sh && alone workflows; }

suite_cross() { computes cross-check scripts/cross-check.sh && early cross-check; }

suite_site() {
    computes site/build "${limited[@]}" scripts/site/build.sh
    node_file tests/site/reference.test.js
    needs site/reference.test.js site/build
}

suite_servers() {
    prepare scripts/build.sh all
    waits servers scripts/servers.sh
    early servers
}

# over_build NAME FOLDER: the Node and Python tests over FOLDER/Release/interrex.node and the extension in FOLDER/python.
over_build() {
    local name=$1 job_prefix=$1/ build=$2 file installs=("$1/install-browser")
    local offline=(-u NODE_EXTRA_CA_CERTS "INTERREX_ADDON=$build/Release/interrex.node" "PYTHONPATH=$build/python" "${limited[@]}")
    computes "$name/install-browser" scripts/bootstrap.sh chromium-headless-shell
    for file in node/queues nest-apps/{10,11,12}; do
        computes "$name/install-${file#*/}" nestjs-module/smoke/locked.sh "../../tests/$file"
        installs+=("$name/install-${file#*/}")
    done
    early "${installs[@]}"
    for file in "${node_tests[@]}" "${python_tests[@]}" "${docs_tests[@]}"; do
        test_file "$file"
        needs "$name/${file#tests/}" "${installs[@]}"
    done
}

build_portable() {
    echo 'build: the portable POSIX implementation'
    configure build/portable -DINTERREX_PORTABLE=ON "$(quickly -O0)" -DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0 \
        "$(grep '^INTERREX_NODE_HEADERS' build/CMakeCache.txt | sed 's/^/-D/')" \
        "$(grep '^INTERREX_PYTHON_HEADERS' build/CMakeCache.txt | sed 's/^/-D/')"
    compile build/portable all
    find build/portable/python \( -name '*.py' -o -name '*.pyi' \) -delete
    tar -C bindings/python --exclude='*.so' --exclude=__pycache__ -c interrex | tar -C build/portable/python -x
}

# The C, Node and Python tests over the portable POSIX code, which macOS runs. The engine and the simulator use no OS layer.
suite_portable() {
    prepare build_portable
    c_tests portable/ build/portable '^(engine|sim)/' "${limited[@]}"
    over_build portable "$PWD/build/portable"
}

suite_fuzz() { computes fuzz scripts/fuzz.sh; }
suite_mutants() { computes mutants scripts/mutants.sh; }

build_published() {
    local build=$PWD/build/published target
    target=$(node -p process.arch)
    rm -rf "$build"
    DIST=$build/dist packaging/run --split "$target"
    mkdir "$build/Release"
    tar -C "$build/Release" --strip-components=1 -xf "$build/dist/interrex-linux-$target"-*.tgz
    python -m zipfile -e "$build"/dist/*-abi3-*.whl "$build/python"
}

# Another compiler builds what is published, with OpenSSL and libpq inside. So the Node and Python suites run over that too.
suite_published() {
    prepare build_published
    computes package/published.sh DIST="$PWD/build/published/dist" tests/package/published.sh
    over_build published "$PWD/build/published"
}

suite_binaries() {
    computes binaries/pack DIST="$PWD/build/binaries" packaging/run --split darwin-arm64 darwin-x64 win32-x64
    computes binaries/check DIST=build/binaries pytest -q -p no:cacheprovider tests/ports/test_binaries.py
    needs binaries/check binaries/pack
}

# After scripts/windows-packages.sh.
suite_windows() {
    waits windows/nest "${offline[@]}" node --test --test-reporter=spec tests/ports/nest/failover.test.js
    pytest_files tests/cli/under_wine.py
}

suite_model() { computes model scripts/model.sh; }
suite_kubernetes() { waits kubernetes pytest -q tests/kubernetes; }

suite_linearizability() {
    local file
    prepare scripts/go.sh tests/linearizability/check-history
    for file in tests/linearizability/*.test.js; do
        waits "${file#tests/}" "${offline[@]}" node --test --test-reporter=spec "$file"
    done
}
