// expect: TRUE
// run: --checks termination
// output: `rows` decreases, or else `columns` decreases
int __VERIFIER_nondet_int(void);
int main(void) {
  int rows = __VERIFIER_nondet_int(), columns = __VERIFIER_nondet_int();
  while (rows > 0) {
    if (columns > 0) columns--;
    else rows--, columns = __VERIFIER_nondet_int();
  }
}
