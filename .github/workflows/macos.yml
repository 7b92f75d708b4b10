# Tests the packages in the artifact `dist` on macOS. ports.yml and release.yml call it.
name: macos
on:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - run: tests/ports/native.sh install
      - run: python tests/windows/run --native build/native
      - run: brew install redis postgresql@17
      - run: PATH="$(brew --prefix postgresql@17)/bin:$PATH" tests/ports/native.sh elect postgres redis
      - run: tests/ports/native.sh compile
      - run: brew install libpq
      - run: PATH="$(brew --prefix postgresql@17)/bin:$PATH" tests/ports/native.sh packages
  readme: # with Apple's Python, bash and make
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - run: brew install redis
      - run: PATH="/usr/bin:/bin:$PATH" tests/ports/readme-job.sh
      - run: PATH="/usr/bin:/bin:$PATH" make packages
