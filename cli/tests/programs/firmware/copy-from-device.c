// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff
// run: --target arm-none-eabi --device-memory 0x20000000-0x5fffffff
void __VERIFIER_assert(int);
void *memcpy(void *, const void *, unsigned);
int main(void) {
  char packet[8], copy[8];
  memcpy(packet, (void *)0x40006000, 8);
  memcpy(copy, packet, 8);
  memcpy((void *)0x40006100, copy, 8);
  __VERIFIER_assert(copy[3] == packet[3]);
}
