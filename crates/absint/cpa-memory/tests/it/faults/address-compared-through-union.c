// SPDX-License-Identifier: Apache-2.0
// A comparison reveals an address that is read as the other member of a union.
unsigned long __VERIFIER_nondet_ulong(void);
int x = 1;
int main(void) {
  union { int *pointer; uintptr_t number; } both = {&x};
  uintptr_t guess = __VERIFIER_nondet_ulong();
  if (guess != both.number) return 0;
  *(int *)guess = 0;
  return 1 / x; // FAULT
}
