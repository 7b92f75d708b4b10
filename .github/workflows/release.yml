# A tag v1.2.3 publishes that version. npm and PyPI trust this workflow by its identity (trusted publishing): there are no
# secrets, and each package gets a provenance that names this repository and commit. RELEASING.md has the set-up.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: packaging/release --check-tag
      - run: make build
      - run: make packages TARGETS=all && mv dist /tmp/first && rm -r build/packages && make packages TARGETS=all && diff -r /tmp/first dist
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          overwrite: true # when all jobs are rerun
  test-all:
    uses: ./.github/workflows/test-all.yml
  macos:
    needs: build
    uses: ./.github/workflows/macos.yml
  windows:
    needs: build
    uses: ./.github/workflows/windows.yml
  docs:
    uses: ./.github/workflows/docs.yml
  github: # needs no registry account
    needs: [build, test-all, docs, macos, windows]
    runs-on: ubuntu-latest
    permissions:
      contents: write # the release of the tag
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/download-artifact@v8
        with:
          name: docs
          path: dist
      - run: cd dist && sha256sum interrex-docs-*.tar.gz >>SHA256SUMS
      - name: GitHub release # a draft until it is complete, because a published one may be immutable
        run: |
          draft=$(gh release view "$GITHUB_REF_NAME" --json isDraft --jq .isDraft) ||
            gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md
          if [ "$draft" != false ]; then
            gh release upload "$GITHUB_REF_NAME" --clobber dist/*
            gh release edit "$GITHUB_REF_NAME" --draft=false
          fi
        env:
          GH_TOKEN: ${{ github.token }}
  publish:
    needs: github
    runs-on: ubuntu-latest
    environment: release # where a person has to agree
    permissions:
      contents: read
      id-token: write # the identity that npm and PyPI trust
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: packaging/release --for-real
      - run: mkdir python && cp dist/*.whl dist/interrex-[0-9]*.tar.gz python
      - uses: pypa/gh-action-pypi-publish@release/v1 # with attestations
        with:
          packages-dir: python
          skip-existing: true # what an earlier attempt uploaded
