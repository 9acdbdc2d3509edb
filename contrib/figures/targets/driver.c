// SPDX-License-Identifier: Apache-2.0
/* Calls a fuzz target once, on a heap object of exactly SIZE bytes with any values. */
#include <stdint.h>
#include <stdlib.h>

#ifdef __FRAMAC__
#include <__fc_builtin.h>
static void any_bytes(uint8_t *data, size_t size) { Frama_C_make_unknown((char *)data, size); }
#else
unsigned char __VERIFIER_nondet_uchar(void);
static void any_bytes(uint8_t *data, size_t size) {
  for (size_t i = 0; i < size; i++) data[i] = __VERIFIER_nondet_uchar();
}
#endif

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int main(void) {
  size_t size = SIZE;
  uint8_t *data = malloc(size);
  if (!data) return 0;
  any_bytes(data, size);
  LLVMFuzzerTestOneInput(data, size);
  free(data);
  return 0;
}
