// expect: FALSE
// output: use-after-scope
int main(void) {
  int *kept = 0;
  if (int value = 1) kept = &value;
  return *kept;
}
