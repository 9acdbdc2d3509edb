// expect: TRUE
// run: --checks termination
// output: `reader->left` decreases
int __VERIFIER_nondet_int(void);
struct reader { unsigned left; };
static int take(struct reader *reader, unsigned count) {
  if (count > reader->left || count == 0) return 0;
  reader->left -= count;
  return 1;
}
int main(void) {
  struct reader reader = {__VERIFIER_nondet_int()};
  unsigned count = __VERIFIER_nondet_int();
  while (take(&reader, count)) {}
}
