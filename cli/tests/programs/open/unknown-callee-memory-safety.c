// expect: UNKNOWN
// run: --64 --spec ../../../../examples/valid-memsafety.prp --preset predicate
// output: invalid or incompatible function pointer
// If memory is checked, an invalid pointer does not count as that of a function without a body.
int main(void) {
  void (*volatile callee)(void) = (void (*)(void))0x12345678;
  callee();
}
