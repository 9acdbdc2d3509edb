// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+4
static void (*program)(unsigned *, unsigned *) = (void *)0x1fff1ff1;
int main(void) {
  unsigned command[5] = {54}, result[5] = {0};
  program(command, result);
  return result[0] & 1;
}
