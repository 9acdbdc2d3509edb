// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: result of inline assembly
void reach_error(void);
int main(void) {
  register unsigned first __asm("r0") = 0;
  __asm volatile("mov r0, #1" : "+r"(first));
  if (first) reach_error();
}
