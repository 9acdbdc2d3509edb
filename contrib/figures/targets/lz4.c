// SPDX-License-Identifier: Apache-2.0
/* Decompresses one block into 256 bytes. */
#include <limits.h>
#include <stdint.h>
#include "lz4.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  char out[256];
  if (size > INT_MAX) return 0;
  LZ4_decompress_safe((const char *)data, out, (int)size, sizeof out);
  return 0;
}
