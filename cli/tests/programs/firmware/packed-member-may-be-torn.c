// expect: FALSE
// run: --target arm-none-eabi --interrupt tick --steplimit 400M
// output: tick() interrupts
void reach_error(void);
volatile struct __attribute__((packed)) { char kind; short position; } report;
void tick(void) {
  short position = report.position;
  if (position != 0 && position != 0x101) reach_error();
}
int main(void) { report.position = 0x101; }
