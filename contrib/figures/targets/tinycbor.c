// SPDX-License-Identifier: Apache-2.0
/* Checks that one CBOR item is well formed. Recursive. */
#include "cbor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  CborParser parser;
  CborValue value;
  if (cbor_parser_init(data, size, 0, &parser, &value) != CborNoError) return 0;
  cbor_value_validate_basic(&value);
  return 0;
}
