// A dirty cell behind a pointer that may be null is no strong update.
unsigned rounds; // The paths are joined at the loops that count them.
struct X { int f; } G;
struct P { struct X *x; } *g;
int main(void) {
  if (nondet_int()) { g = malloc(sizeof *g); if (!g) return 0; g->x = &G; G.f = 5; } else g = 0;
  for (int i = 0; i < 3; i++) rounds++;
  return 10 / G.f; // FAULT
}
