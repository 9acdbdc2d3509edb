// expect: TRUE
void reach_error(void);
int main(void) {
  struct { int a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r; } s = {1};
  if (s.r) reach_error();
}
