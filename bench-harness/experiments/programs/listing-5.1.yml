format_version: '2.0'
input_files: 'listing-5.1.c'
properties:
  - property_file: unreach-call.prp
    expected_verdict: true
options:
  language: C
  data_model: ILP32
