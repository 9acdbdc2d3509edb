// expect: UNKNOWN
// run: --64
// output: _BitInt of more than 64 bits
int main(void) {
  _BitInt(65) x = 1;
  __VERIFIER_assert(x == 1);
}
