# SPDX-License-Identifier: Apache-2.0
- id: cpa-verify
  name: cpa-verify
  description: Fails if a check of a C program is new or worse than in HEAD. Its `args` name the program.
  entry: cpa-verify --since HEAD
  language: system
  types_or: [c, header]
  pass_filenames: false
  require_serial: true
