// SPDX-License-Identifier: Apache-2.0
/* Parses JSON text and decodes its strings. The library requires an allocator that does not return null. */
#include <stdint.h>
#include <stdlib.h>
#include "api/yajl_parse.h"

static void *granted(void *block) { if (!block) exit(0); return block; }
static void *allocate(void *context, size_t size) { return granted(malloc(size)); }
static void *resize(void *context, void *block, size_t size) { return granted(realloc(block, size)); }
static void release(void *context, void *block) { free(block); }
static int on_text(void *context, const unsigned char *text, size_t size) { return 1; }

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  yajl_alloc_funcs allocator = {allocate, resize, release, NULL};
  yajl_callbacks callbacks = {.yajl_string = on_text, .yajl_map_key = on_text};
  yajl_handle parser = yajl_alloc(&callbacks, &allocator, NULL);
  if (yajl_parse(parser, data, size) == yajl_status_ok) yajl_complete_parse(parser);
  yajl_free(parser);
  return 0;
}
