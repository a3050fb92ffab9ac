name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

jobs:
  linux:
    name: ${{ matrix.tier || 'gate' }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The tests need Debian 12's packages, root, mounts and namespaces.
    container:
      image: python:3.11-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        tier: ["", full faults, full clusters, full platforms, full integrations]
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0} # the upgrade test builds the newest release
      - uses: actions/setup-go@v6
        with: {go-version: "1.26.8"} # the step gpu compares a committed binary
      - uses: actions/setup-node@v5
        with: {node-version: 20}
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --system --add safe.directory '*' && .ci/run ${{ matrix.tier }}

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: {go-version: "1.26.8"}
      - run: go test ./test/smoke

  wheels:
    if: github.ref_type == 'tag'
    needs: [linux, macos]
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: {go-version: "1.26.8"}
      - run: packaging/release.sh "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with: {name: dist, path: dist}
