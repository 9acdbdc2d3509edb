// expect: UNKNOWN
// run: --checks termination --timelimit 3s
// output: a loop or recursion is not shown to end
// no-output: ends, as
extern volatile int is_ready;
int main(void) {
  while (!is_ready) {}
}
