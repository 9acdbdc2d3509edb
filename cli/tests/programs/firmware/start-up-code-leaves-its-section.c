// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --function reset -DBEFORE= -DCOMPARED=<= --steplimit 400M
// output: outside of the section
extern unsigned _sidata, _sdata, _edata, _sbss, _ebss, _estack;
static unsigned char table[4];
static unsigned last = 3;
int main(void) { return table[last]; }
void reset(void) {
  BEFORE;
  unsigned *from = &_sidata, *to = &_sdata;
  while (to < &_edata) *to++ = *from++;
  while (to COMPARED &_ebss) *to++ = 0;
  main();
}
