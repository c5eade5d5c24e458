name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      # The tests create namespaces and mounts. --init reaps the servers that they leave to the first process.
      options: --privileged --init --sysctl net.ipv6.conf.lo.disable_ipv6=0
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # clang-tidy checks the files that differ from the previous release
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/install-toolchain --ci
      - run: .ci/run
      - if: startsWith(github.ref, 'refs/tags/')
        run: PADDOCK_SITE=ON scripts/package
      - if: startsWith(github.ref, 'refs/tags/')
        uses: actions/upload-artifact@v6
        with:
          name: packages
          path: |
            build/packages/*.deb
            build/packages/*.ddeb
            build/packages/*.tar.gz
            build/packages/*.whl
