# SPDX-License-Identifier: Apache-2.0
- id: cpa-verify
  name: cpa-verify
  description: Fails if the change since HEAD has broken a C program. Its `args` name the program, unless cpa.toml does.
  entry: cpa-verify --since HEAD
  language: system
  types_or: [c, header]
  pass_filenames: false
  require_serial: true
