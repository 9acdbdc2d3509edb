// SPDX-License-Identifier: Apache-2.0
// A call of generated code returns.
void *mmap(void *, size_t, int, int, int, long);
int divisor;
int main(void) {
  unsigned char *code = mmap(0, 4096, 7, 0x22, -1, 0);
  if (code == (void *)-1) return 0;
  code[0] = 0xc3;
  if (nondet_int()) ((void (*)(void))code)();
  else divisor = 1;
  return 1 / divisor; // FAULT
}
