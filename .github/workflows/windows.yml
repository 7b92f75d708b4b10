# Tests the packages in the artifact `dist` on Windows. ports.yml and release.yml call it.
name: windows
on:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: windows-2025
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - run: git config --global core.autocrlf false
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
      # The runner's image has PostgreSQL. Redis has no Windows build.
      - run: PATH="$(cygpath "$PGBIN"):$PATH" tests/ports/native.sh elect postgres
