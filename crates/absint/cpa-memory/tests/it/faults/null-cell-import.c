// The cells of an argument that may be null do not restrict the caller.
unsigned rounds; // The paths are joined at the loops that count them.
struct S { int len; } *g;
void f(struct S *p) { if (p && p->len < 5) exit(0); }
int main(void) {
  struct S *o = malloc(sizeof *o); if (!o) return 0;
  o->len = nondet_int(); f(o);
  if (nondet_int()) { g = malloc(sizeof *g); if (!g) return 0; g->len = 3; } else g = 0;
  int z = nondet_int();
  for (int i = 0; i < 3; i++) rounds++;
  f(g);
  return 10 / z; // FAULT
}
