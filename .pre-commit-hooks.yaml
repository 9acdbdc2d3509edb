# SPDX-License-Identifier: Apache-2.0
- id: cpa-verify
  name: cpa-verify
  description: Fails if a commit or a push breaks a C program. Its `args` name the program, unless cpa.toml does.
  entry: contrib/ci/hook
  language: script
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  minimum_pre_commit_version: 3.2.0
  # Any file may be included or set a flag, and pre-commit lists no deleted files.
  always_run: true
  pass_filenames: false
  require_serial: true
