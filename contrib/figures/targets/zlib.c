// SPDX-License-Identifier: Apache-2.0
/* Inflates a zlib stream into 512 bytes, which is enough for inflate_fast to be used. */
#include <stddef.h>
#include <stdint.h>
#include "zlib.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  Bytef out[512];
  uLongf made = sizeof out;
  uncompress(out, &made, data, size);
  return 0;
}
