// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M --interrupt reader,irq=0,priority=1 --interrupt writer,irq=1
// output: a change of interrupt priorities
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile unsigned next;
void reader(void) { if (next >= 4) reach_error(); }
void writer(void) { if (++next == 4) next = 0; }
static void write8(unsigned address, unsigned char value) { *(volatile unsigned char *)address = value; }
int main(void) {
  write8(0xe000e400, 0x40);
  write8(0xe000e401, 0x80);
  REG(0xe000e100) = 3;
}
