// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --confirm
// output: device read in `*reg` yields 77 (0x4d)
// output: Not confirmed by execution: it depends on a read of device memory
void __VERIFIER_assert(int);

int main(void) {
  volatile unsigned *reg = (unsigned *)0x40000000;
  *reg = 1;
  __VERIFIER_assert(*reg != 77);
}
