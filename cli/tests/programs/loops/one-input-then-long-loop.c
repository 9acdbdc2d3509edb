// expect: FALSE
// run: --checks assertions --preset bmc-la
// The error needs one input among 2^32, and then a loop that is too long to unroll.
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);

int main(void) {
  unsigned length = __VERIFIER_nondet_int(), position = 5;
  for (unsigned i = 0; i < length; i++) position += 7;
  if (position == 7000026) reach_error();
}
