// A test behind a pointer that may be null says nothing about the other executions.
unsigned rounds; // The paths are joined at the loops that count them.
int x, *G[1];
struct P { int **x; } *g;
int main(void) {
  if (nondet_int()) G[0] = &x;
  if (nondet_int()) { g = malloc(sizeof *g); if (!g) return 0; g->x = G; if (!G[0]) return 0; } else g = 0;
  for (int i = 0; i < 3; i++) rounds++;
  g = 0;
  for (int i = 0; i < 3; i++) rounds++;
  return *G[0]; // FAULT
}
