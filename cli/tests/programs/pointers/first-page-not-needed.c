// expect: TRUE
// run: --64 --spec ../unreach-call.prp
// run: --64 --spec ../unreach-call.prp --preset predicate
// None of these comparisons depends on whether an object lies in the first page.
void reach_error(void);
int __VERIFIER_nondet_int(void);
int main(void) {
  int array[4];
  unsigned long begin = (unsigned long)array, end = (unsigned long)(array + 3);
  void *number = __VERIFIER_nondet_int() ? (void *)16 : 0;
  if (begin < 1 || begin >= -4095UL || end - begin > 100 || (unsigned long)number > 2012) reach_error();
}
