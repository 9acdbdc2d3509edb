// SPDX-License-Identifier: Apache-2.0
/* Splits JSON text into at most 16 tokens. */
#include <limits.h>
#include <stdint.h>
#include "jsmn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  jsmn_parser parser;
  jsmntok_t tokens[16];
  if (size > INT_MAX) return 0; /* tokens hold offsets as int */
  jsmn_init(&parser);
  jsmn_parse(&parser, (const char *)data, size, tokens, 16);
  return 0;
}
