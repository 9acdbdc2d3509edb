// expect: FALSE
// run: --checks termination
// output: non-termination
int main(void) {
  for (;;) {}
}
