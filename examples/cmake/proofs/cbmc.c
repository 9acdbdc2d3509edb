// SPDX-License-Identifier: Apache-2.0
// Harnesses in the style of CBMC.
#include "frame.h"

size_t nondet_size_t(void);
int __CPROVER_file_local_frame_c_fits(size_t length, size_t size);

// Takes the place of the definition in log.c.
void frame_log(const char *message) { __CPROVER_assert(message != NULL, "there is a message"); }

void fits_harness(void) {
  size_t length = nondet_size_t(), size = nondet_size_t();
  __CPROVER_assume(length > FRAME_CAPACITY);
  __CPROVER_assert(!__CPROVER_file_local_frame_c_fits(length, size), "long frames are rejected");
}
