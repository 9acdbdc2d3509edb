// expect: FALSE
// run: --target arm-none-eabi
// output: out-of-bounds
int main(void) {
  unsigned words[2] = {0, 0}, loaded;
  __asm__ volatile("ldr %0, [%1, #8]" : "=r"(loaded) : "r"(words));
  return loaded;
}
