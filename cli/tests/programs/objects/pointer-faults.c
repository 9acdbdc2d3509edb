// expect: FALSE
// run: --64 --checks all
// output: order or difference of pointers that do not point into one object
// output: comparison of a pointer that may have wrapped around
// output: pointer arithmetic that leaves its object
// output: access through a misaligned pointer
int __VERIFIER_nondet_int(void);
unsigned long __VERIFIER_nondet_ulong(void);
long a[2], b[2];
int main(void) {
  char *start = (char *)a;
  switch (__VERIFIER_nondet_int()) {
  case 0: return a - b == 2;
  case 1: return start + __VERIFIER_nondet_ulong() > start + sizeof a;
  default: return *(int *)(start + 1);
  }
}
