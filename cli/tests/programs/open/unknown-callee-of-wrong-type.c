// expect: UNKNOWN
// run: --64 --spec ../unreach-call.prp --preset predicate
// run: --64 --spec ../unreach-call.prp --steplimit 100M
// output: invalid or incompatible function pointer
// The callee is a function of the program, so it must not count as one without a body.
void reach_error(void), *malloc(unsigned long);
union callback { void (*with_argument)(int); void (*without)(void); };
void fail(int code) { reach_error(); }
int main(void) {
  union callback *callback = malloc(sizeof *callback);
  callback->with_argument = fail;
  callback->without();
}
