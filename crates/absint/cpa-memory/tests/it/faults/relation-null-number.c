// SPDX-License-Identifier: Apache-2.0
// A null pointer is stored in the number of a relation.
static unsigned sink;
extern int X; struct v { int *items; size_t len; };
struct v G = {&X, 1}; int X; int *T[2] = {0, &X};
void setup(int n) { for (int k = 0; k < 3; k++) for (int j = 0; j < 3; j++) for (int i = 0; i < 3; i++) sink += i; int *p = malloc(n * sizeof(int)); if (!p) exit(0); G.items = p; G.len = n; }
void tag(int k) { for (int k = 0; k < 3; k++) for (int j = 0; j < 3; j++) for (int i = 0; i < 3; i++) sink += i; G.len = (size_t)T[k & 1]; G.items = 0; }
int main(void) {
  int n = nondet_int(); if (n < 1 || n > 100) return 0;
  G.items = &X; G.len = 1;
  setup(n);
  tag(nondet_int());
  if (G.len == 0 && G.items == 0) {
    size_t l = G.len;
    return 10 / (int)l; // FAULT
  }
  return 0;
}
