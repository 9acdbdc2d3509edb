// expect: TRUE
// run: --checks stack
int __VERIFIER_nondet_int(void);

static void sort(int low, int high) {
  if (high - low < 2) return;
  int middle = low + (high - low) / 2;
  sort(low, middle);
  sort(middle, high);
}

int main(void) {
  int count = __VERIFIER_nondet_int();
  if (0 <= count && count <= 1000) sort(0, count);
}
