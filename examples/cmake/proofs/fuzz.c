// SPDX-License-Identifier: Apache-2.0
#include <stddef.h>
#include <stdint.h>

#include "frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct frame frame;
  frame_parse(&frame, (const char *)data, size);
  return 0;
}
