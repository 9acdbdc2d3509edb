// SPDX-License-Identifier: Apache-2.0
#include <cpa.h>

#include "frame.h"

void log_stub(const char *message) { cpa_assert(message != NULL); }

void prove_parse(void) {
  size_t size = cpa_nondet_size_t();
  cpa_assume(size >= 1 && size <= 6);
  char *data = cpa_nondet_buffer(size);
  struct frame frame;
  if (frame_parse(&frame, data, size) == 0) cpa_assert(frame.length <= FRAME_CAPACITY);
}
