// expect: FALSE
// output: signed integer overflow
int main(void) {
  return 2147483647 + 1;
}
