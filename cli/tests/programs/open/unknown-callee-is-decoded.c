// expect: UNKNOWN
// run: --64 --spec ../unreach-call.prp --steplimit 100M
// output: invalid or incompatible function pointer
// The points-to sets lose the address at the shifts, but the callee is a function of the program.
void reach_error(void);
void fail(int code) { reach_error(); }
unsigned long tagged;
int main(void) {
  tagged = (unsigned long)fail << 1 | 1;
  ((void (*)(void))(tagged >> 1))();
}
