// SPDX-License-Identifier: Apache-2.0
/* Decodes an image of at most 4096 bytes, with the number of channels that it declares. */
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#define QOI_IMPLEMENTATION
#define QOI_MALLOC(size) ((size) <= 4096 ? malloc(size) : NULL)
#define QOI_FREE(pixels) free(pixels)
#include "qoi.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  qoi_desc description;
  if (size > INT_MAX) return 0;
  free(qoi_decode(data, (int)size, &description, 0));
  return 0;
}
