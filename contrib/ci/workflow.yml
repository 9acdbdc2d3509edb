# SPDX-License-Identifier: Apache-2.0
# An example of a workflow. In another repository, `uses: ./` becomes `uses: OWNER/cpa-tools@REVISION`.
name: Verify

# A run on the default branch caches the build of the verifier for all pull requests.
on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read
  security-events: write

jobs:
  verify:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          submodules: recursive
      - id: verify
        uses: ./
        with:
          arguments: examples/lock-loop.c --timelimit 60s
          since: auto
      - if: ${{ !cancelled() && steps.verify.outputs.sarif != '' }}
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: ${{ steps.verify.outputs.sarif }}
