// expect: UNKNOWN
// run: --checks termination --timelimit 3s
// output: a loop waits for input
// no-output: ends, as
extern volatile int is_ready;
int main(void) {
  while (!is_ready) {}
}
