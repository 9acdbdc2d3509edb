// expect: TRUE
// run: --checks termination
// output: ends, as `high - low` decreases
int nondet_int(void);
unsigned nondet_unsigned(void);

int main(void) {
  unsigned long low = 0, high = nondet_unsigned();
  while (low < high) {
    unsigned long middle = low + (high - low) / 2;
    if (nondet_int()) low = middle + 1;
    else high = middle;
  }
}
