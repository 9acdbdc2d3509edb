// expect: UNKNOWN
// run: --target arm-none-eabi
// output: not supported
static unsigned char index, counts[2];
__attribute__((naked)) void set(unsigned char *to) { __asm("adds r1, #1\n strb r1, [r0]\n bx lr" ::: "memory"); }
int main(void) {
  set(&index);
  counts[index] = 1;
}
