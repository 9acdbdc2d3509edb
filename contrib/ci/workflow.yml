# SPDX-License-Identifier: Apache-2.0
# An example of a workflow. In another repository, `uses: ./` becomes `uses: OWNER/cpa-tools@REVISION`.
name: Verify

on: pull_request

permissions:
  contents: read
  security-events: write

jobs:
  verify:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - id: verify
        uses: ./
        with:
          arguments: examples/lock-loop.c --timelimit 60s
          since: ${{ github.event.pull_request.base.sha }}
      - if: ${{ !cancelled() }}
        uses: github/codeql-action/upload-sarif@v3
        with:
          sarif_file: ${{ steps.verify.outputs.sarif }}
