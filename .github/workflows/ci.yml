name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # Tests create network namespaces and FUSE mounts, and expect orphaned processes to be reaped.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests and the checks of new files read earlier commits
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/run
        env:
          LANG: C.UTF-8
