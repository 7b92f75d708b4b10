# `make build` and `make test` on a bare Debian 12 (root, with git and make) bring in all they need.
MAKEFLAGS += --no-print-directory
.DEFAULT_GOAL := build
.PHONY: add build demo demo-mqtt docs test test-all test-kubernetes test-portable test-windows coverage bench packages install-matrix lint format sanitize servers fuzz model mutants clean lock bootstrap help

# What is asked for by name runs in full.
test-all test-portable sanitize servers fuzz model mutants: export INTERREX_TESTS = all

help: ## what can be made
	@sed -nE 's/^([a-z-]+):.*## (.*)/  make \1\t\2/p' Makefile | expand -t 24

bootstrap: ## bring in the tools alone
	@scripts/bootstrap.sh

build: bootstrap ## the C library, the Node addon, the Python extension, the Nest module
	@scripts/build.sh

demo: ## leaders killed under a stream of events, watched from the outside
	@scripts/bootstrap.sh --demo
	@scripts/build.sh interrex_node interrex_python
	@scripts/with-env.sh examples/bull-producer/demo

demo-mqtt: ## three instances of a gateway that holds one MQTT connection per tenant, until Ctrl-C
	@scripts/bootstrap.sh --demo mosquitto
	@scripts/build.sh interrex_node
	@scripts/with-env.sh examples/mqtt-gateway/demo

docs: build ## the manual and the API references as a searchable site, in build/site
	@scripts/site/build.sh

CI_TOOLS = valgrind clang-tidy-22 shellcheck libfaketime
TOOLS = $(CI_TOOLS) spin clang-22 libclang-rt-22-dev

test: build ## linters and the quick tests of every language; FEATURE=locks runs the test files of one feature, and MORE=1 all of CI
	@$(if $(MORE),scripts/bootstrap.sh $(CI_TOOLS))
	@scripts/test.sh $(if $(FEATURE),feature,$(if $(MORE),ci,quick))

test-all: bootstrap ## every suite in full, except those that have passed on this code; ROWS names some
	@scripts/with-env.sh scripts/test_all.py $(ROWS)

# Any suite of scripts/suites.sh. Those below need more than these tools.
test-%: build
	@scripts/bootstrap.sh $(TOOLS)
	@scripts/test.sh $*

test-kubernetes: build ## elections on a real API server, beside client-go; needs micromamba or conda
	@scripts/kube-apiserver.sh
	@scripts/go.sh tests/kubernetes/programs
	@scripts/test.sh kubernetes

test-portable: build ## the C, Node and Python tests over the portable POSIX code that macOS runs
	@scripts/test.sh portable

test-windows: build ## the Windows packages under Wine, on real servers; needs micromamba or conda
	@scripts/wine.sh
	@scripts/windows-packages.sh
	@scripts/test.sh windows
	@scripts/with-env.sh tests/windows/run

coverage: build ## which lines of the bindings and the Nest module the tests reach, in build/coverage
	@scripts/coverage/run.sh

bench: build ## failover times and costs beside the rivals, written into docs/reference/figures.md and the README
	@bench/run

add: export INTERREX_PROJECT = $(value PROJECT)
add: export INTERREX_WITH = $(value WITH)
add: ## build, vendor and install the packages that a project needs: make add PROJECT=../shop
	@command -v python3 >/dev/null || { echo 'add: python3 is missing. Install Python 3.9 or newer.' >&2; exit 1; }
	@python3 packaging/add.py "$$INTERREX_PROJECT" "$$INTERREX_WITH"

packages: ## the npm, Nest and Python packages for this machine, in dist/; TARGETS=all makes a release
	@packaging/run $(TARGETS)

install-matrix: build ## what is published, installed as strangers do: managers, versions, machines
	@packaging/run all
	@scripts/bootstrap.sh qemu-user-static libc6-arm64-cross libstdc++6-arm64-cross libatomic1-arm64-cross debootstrap lintian
	@tests/package/matrix/run

lint: bootstrap ## formatting, linters and the rules of the architecture
	@scripts/bootstrap.sh clang-tidy-22 shellcheck
	@scripts/test.sh lint new

format: bootstrap ## rewrite sources as the formatters want them
	@scripts/format.sh

sanitize: ## the C tests under the sanitizers, the addon under valgrind
	@scripts/bootstrap.sh valgrind
	@scripts/build.sh
	@scripts/test.sh asan sanitize

servers: build ## the tests that talk to Redis or etcd on Valkey 8, Redis 8 and etcd 3.5; TESTS names others
	@scripts/build.sh all
	@scripts/servers.sh

fuzz: ## what reads foreign bytes under libFuzzer, FUZZ_SECONDS (20) for each target
	@scripts/bootstrap.sh clang-22 libclang-rt-22-dev
	@scripts/fuzz.sh

model: ## the models of the protocols, every state within their bounds
	@scripts/bootstrap.sh spin
	@scripts/model.sh

mutants: bootstrap ## leave each rule of the protocol out, and show what notices
	@scripts/mutants.sh

lock: bootstrap ## renew package-lock.json, requirements-dev.txt and the locks of the site and of coverage
	@scripts/lock.sh

clean: ## remove what was built; fetched tools and packages stay
	@rm -rf build dist nestjs-module/dist nestjs-module/src/embedded.ts *.egg-info bindings/python/*.egg-info
	@rm -f bindings/python/interrex/*.so
	@find . -name __pycache__ -not -path './node_modules/*' -not -path './.venv/*' -prune -exec rm -rf {} +
