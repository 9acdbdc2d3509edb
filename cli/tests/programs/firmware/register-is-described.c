// expect: TRUE
// run: --target arm-none-eabi --register 0x40000000,keeps=0xff,reset=3 --register 0x40000004+1,values=1-6
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static int faces[7];
int main(void) {
  volatile unsigned *registers = &REG(0x40000000);
  if ((*registers & 0xff) != 3) reach_error();
  *registers = 0x1234;
  if (*(volatile unsigned char *)registers != 0x34) reach_error();
  unsigned char face = *(volatile unsigned char *)0x40000004;
  return faces[face] / face;
}
