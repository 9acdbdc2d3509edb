// expect: UNKNOWN
// run: --target arm-none-eabi --stack-size 4K --interrupt tick
// output: [unbounded-stack]
volatile char last;

void tick(void) {
  volatile char cells[2200];
  last = cells[0] = 1;
}

int main(void) {
  volatile char cells[2200];
  for (;;) cells[0] = last;
}
