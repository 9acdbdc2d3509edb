// SPDX-License-Identifier: Apache-2.0
// The moving pointer is a member of a structure.
#include <assert.h>
struct writer {
  char *at;
};
static void put(struct writer *writer) { *writer->at++ = 1; }

int main(void) {
  char bytes[4] = {0};
  struct writer writer = {bytes};
  for (int i = 0; i < 4; i++) put(&writer);
  assert(bytes[1] == 0);
  return 0;
}
