// SPDX-License-Identifier: Apache-2.0
// A copy sets one field of a relation while the other is still pending.
static unsigned sink;
struct hdr { int len, x, y[200]; };
struct v { int *items; struct hdr h; };
struct v *a, *b;
struct hdr one = {1};
int stage;
void clear(struct v *v) {
  for (int k = 0; k < 3; k++) for (int j = 0; j < 3; j++) for (int i = 0; i < 3; i++) sink += i;
  for (int i = 0; i < v->h.len; i++)
    v->items[i] = 0; // FAULT
}
int late(int k) { for (int k = 0; k < 3; k++) for (int j = 0; j < 3; j++) for (int i = 0; i < 3; i++) sink += i; return k; }
int main(void) {
  struct v *o;
  for (;;) {
    int n = nondet_int();
    if (b) sink += b->h.x;
    if (n < 0 || n > 100) return 0;
    int *p = malloc(n * sizeof(int) + 4); if (!p) return 0;
    o = calloc(1, sizeof *o);
    if (!o) return 0;
    if (n == 0) break;
    o->items = p; o->h.len = n;
    b = a; a = o;
  }
  if (!b) return 0;
  // This only delays the rest by some rounds of the analysis.
  if (late(0) != 0) return 0;
  if (late(1) != 1) return 0;
  if (late(2) != 2) return 0;
  memmove(&o->h, &one, 8);
  clear(o);
  return 0;
}
