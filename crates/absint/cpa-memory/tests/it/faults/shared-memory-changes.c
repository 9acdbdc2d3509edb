// Another process may write between the test and the use.
void *shmat(int, const void *, int);
int *segments[2];
int main(void) {
  segments[0] = segments[1] = shmat(1, 0, 0);
  int *divisor = segments[nondet_int() & 1];
  if (*divisor < 1) return 0;
  int value = *divisor;
  return 8 / value; // FAULT
}
