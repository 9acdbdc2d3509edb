name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal --component clippy,rustfmt
      - run: .ci/run
      - run: contrib/benchexec/test target/release
      - run: contrib/smt-solvers/test target/release

  archive:
    # The oldest supported system, since the archive needs the C library that it was built with.
    runs-on: ubuntu-22.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal
      - run: scripts/setup && cargo xtask dist && cargo xtask sv-comp
      - name: Install the archive and verify an example without the checkout's solver
        run: |
          rm -r third_party
          tar -xzf target/dist/*.tar.gz -C "$RUNNER_TEMP"
          "$RUNNER_TEMP"/cpa-tools-*/install "$RUNNER_TEMP/prefix"
          "$RUNNER_TEMP/prefix/bin/cpa-verify" --exit-code-verdict examples/lock-loop.c
      - run: contrib/ci/test target/dist/*.whl
      - uses: actions/upload-artifact@v4
        with:
          name: archive
          path: target/dist/*
