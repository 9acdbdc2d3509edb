// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop waits for input
// no-output: ends, as
extern volatile int is_ready;
int main(void) {
  while (!is_ready) {}
}
