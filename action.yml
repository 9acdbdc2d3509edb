# SPDX-License-Identifier: Apache-2.0
name: cpa-verify
description: Verify a C program, and report what a change has made worse
branding:
  icon: check-circle
  color: green

inputs:
  arguments:
    description: The arguments of cpa-verify, with the quoting of a shell, such as `-p build src/main.c --timelimit 60s`
    required: true
  since:
    description: A git revision, which must have been fetched. Only the checks that are new or worse since then fail the step
    default: ""
  wheel:
    description: The path or URL of a wheel of cpa-tools. Without it the programs are built from source, which takes about a quarter of an hour
    default: ""

outputs:
  sarif:
    description: The path of the findings in SARIF, for github/codeql-action/upload-sarif
    value: ${{ steps.verify.outputs.sarif }}

runs:
  using: composite
  steps:
    - id: verify
      shell: bash
      # The inputs are variables, so that no shell expands their text.
      env:
        CPA_ARGUMENTS: ${{ inputs.arguments }}
        CPA_SINCE: ${{ inputs.since }}
        CPA_WHEEL: ${{ inputs.wheel }}
      run: '"$GITHUB_ACTION_PATH/contrib/ci/action"'
