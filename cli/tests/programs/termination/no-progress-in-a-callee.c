// expect: FALSE
// run: --checks termination
// output: non-termination
int __VERIFIER_nondet_int(void);
struct reader { unsigned left; };
static int take(struct reader *reader, unsigned count) {
  if (count > reader->left) return 0;
  reader->left -= count;
  return 1;
}
int main(void) {
  struct reader reader = {__VERIFIER_nondet_int()};
  unsigned count = __VERIFIER_nondet_int();
  while (take(&reader, count)) {}
}
