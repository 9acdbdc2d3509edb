// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <stddef.h>

struct frame {
  size_t length;
  char payload[FRAME_CAPACITY];
};

// Reads a length byte and that many bytes of payload. Returns 0 on success.
int frame_parse(struct frame *frame, const char *data, size_t size);

void frame_log(const char *message);
