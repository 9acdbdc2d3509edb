// expect: TRUE
// run: --32 --preset kinduction --checks assertions --steplimit=2G
// Every loop has four iterations, so the forward condition proves it once k is raised.
#include <assert.h>
int __VERIFIER_nondet_int(void);
static int largest(const int *v) {
  int best = v[0];
  for (int i = 1; i < 4; i++) if (v[i] > best) best = v[i];
  return best;
}
int main(void) {
  int v[4], w[4], u[4];
  for (int i = 0; i < 4; i++) v[i] = __VERIFIER_nondet_int() & 7;
  for (int i = 0; i < 4; i++) w[i] = v[(i * 3 + 1) % 4];
  for (int i = 0; i < 4; i++) u[i] = w[3 - i] * w[3 - i];
  assert(largest(v) * largest(w) == largest(u));
  return 0;
}
