// The first zero may lie before the known one, and the write to `b[0]` may remove it.
char *g[2];
int main(void) {
  char *b = malloc(16); if (!b) return 0;
  for (int i = 0; i < 8; i++) b[i] = nondet_int();
  b[15] = 0;
  g[nondet_int() & 1] = b;
  char *p = g[nondet_int() & 1];
  if (!p) return 0;
  char *c = malloc(strlen(p) + 1); if (!c) return 0;
  b[0] = 'x';
  strcpy(c, p); // FAULT
}
