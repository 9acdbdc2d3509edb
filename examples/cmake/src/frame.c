// SPDX-License-Identifier: Apache-2.0
#include "frame.h"

static int fits(size_t length, size_t size) {
  return length <= FRAME_CAPACITY && length <= size;
}

int frame_parse(struct frame *frame, const char *data, size_t size) {
  if (size == 0 || !fits(data[0], size)) {
    frame_log("malformed frame");
    return -1;
  }
  frame->length = data[0];
  for (size_t i = 0; i < frame->length; i++) frame->payload[i] = data[i + 1];
  return 0;
}
