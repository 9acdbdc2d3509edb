// expect: FALSE
// output: error[incompatible-call]
// output: the call does not fit `static void reset(void)`
// output: error[division-by-zero]
static int divisor = 1;
static void reset(void) { divisor = 0; }
int main(void) {
  int (*callback)(void *) = (int (*)(void *))reset;
  int ignored = callback(0);
  return 10 / divisor;
}
