// A test in a callee does not hide its caller's write.
int g[1];
void leaf(void) { if (g[0] != 0) exit(0); }
void mid(void) { memset(g, 0, 1); leaf(); }
int main(void) {
  int n = nondet_int(); if (n < 0 || n > 5) return 0;
  g[0] = n;
  mid();
  return 10 / (n - 3); // FAULT
}
