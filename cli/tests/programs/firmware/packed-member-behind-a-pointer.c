// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt check
void reach_error(void);
static volatile struct __attribute__((packed)) report { unsigned short position; unsigned char kind; } reports[2] = {{0xff}, {0xff}};
void check(void) {
  unsigned position = reports[1].position;
  if (position != 0xff && position != 0x100) reach_error();
}
static void advance(volatile struct report *report) { report->position = 0x100; }
int main(void) { advance(&reports[1]); }
