// expect: FALSE
// run: --target arm-none-eabi
// output: index 2 is outside
static unsigned char index, counts[2];
void advance(void) { index = 2; }
int main(void) {
  __asm volatile("bl advance" ::: "r0", "r1", "r2", "r3", "lr", "memory");
  counts[index] = 1;
}
