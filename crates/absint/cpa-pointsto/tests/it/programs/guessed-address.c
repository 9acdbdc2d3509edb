// A comparison with a number exposes an object.
unsigned long __VERIFIER_nondet_ulong(void);
int x, y, table[2];
int main(void) {
  int *p = nondet_int() ? &y : (int *)(__VERIFIER_nondet_ulong() * 4);
  if (p == &x) *p = 9; // ALARM
  return table[x]; // ALARM
}
