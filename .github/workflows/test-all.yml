# Runs `make test-all` every week, and for a release. Each row has a job of its own, because GitHub ends a job after six hours.
name: test-all
on:
  schedule:
    - cron: '17 2 * * 1'
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      rows: ${{ steps.list.outputs.rows }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: |
          rows=$(scripts/test_all.py --list)
          echo "rows=$rows" >>"$GITHUB_OUTPUT"
  row:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        row: ${{ fromJSON(needs.list.outputs.rows) }}
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init # as in ci.yml
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests read earlier commits
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@00710c78351b6ed4c3468ea1dbd4c233ac3125ff # for the Kubernetes API server
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - run: make test-all ROWS="$ROW"
        timeout-minutes: 340 # leaves time to keep the logs
        env:
          LANG: C.UTF-8
          ROW: ${{ matrix.row }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.row }}
          path: |
            build/test-all/*.log
            build/test-logs
          overwrite: true # when the job is rerun
