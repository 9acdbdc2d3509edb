// SPDX-License-Identifier: Apache-2.0
/* Walks one MessagePack object. */
#include <stdint.h>
#include "object.h"

static void visit(mpack_parser_t *parser, mpack_node_t *node) {}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  const char *cursor = (const char *)data;
  mpack_parser_t parser;
  mpack_parser_init(&parser, 0);
  mpack_parse(&parser, &cursor, &size, visit, visit);
  return 0;
}
