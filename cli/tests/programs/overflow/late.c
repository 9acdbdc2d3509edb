// expect: FALSE
// run: -fwrapv
int main(void) {
  int sum = 0;
  for (int i = 0; i < 70000; i++) sum += i;
  assert(sum >= 0);
}
