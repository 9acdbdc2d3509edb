// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff
// output: out-of-bounds write
unsigned __VERIFIER_nondet_uint(void);

char buffer[4];
static void clear(volatile char *at, unsigned offset) { at[offset] = 0; }

int main(void) {
  unsigned offset = __VERIFIER_nondet_uint();
  clear((char *)0x40000000, 0);
  if (offset >> 24 == 0x28) clear(buffer, offset);
}
