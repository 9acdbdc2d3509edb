// expect: FALSE
// run: --target arm-none-eabi --register 0x40000000,keeps=0xff
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
int main(void) {
  REG(0x40000000) = 0x1234;
  if (REG(0x40000000) != 0x1234) reach_error();
}
