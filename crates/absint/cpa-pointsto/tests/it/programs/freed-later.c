// Code that may run at any time may free a block between any two accesses.
int clone(int (*)(void *), void *, int, void *, ...);
static char stack[65536];
static int work(void *block) { free(block); return 0; } // ALARM
int main(void) {
  char *block = malloc(8);
  if (!block) return 0;
  clone(work, stack + sizeof stack, 0x100, block);
  block[0] = 1; // ALARM
  block[1] = 2; // ALARM
}
