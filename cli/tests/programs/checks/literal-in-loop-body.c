// expect: FALSE
// output: out of scope
int main(void) {
  int *p = 0;
  for (int i = 0; i < 1 || !*p; i++)
    p = &(int){1};
  return 0;
}
