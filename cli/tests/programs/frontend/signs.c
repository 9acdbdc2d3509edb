// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct s { int x; } s[2] = {{4}, {5}};
int seven(void) { return 7; }
int main(void) {
  int a[3] = {1, 2, 3}, *p = a + 1, (*f[2])(void) = {0, seven}, x = 3;
  char c[2] = {0};
  double d[2] = {0, 1.5};
  check(-1[p] == -3 && (-1)[p] == 1 && - -1[p] == 3 && x-1[p] == 0 && (x)-1[p] == 0);
  check((long)-0x1[p] == -3 && -1[s].x == -5 && -1[d] == -1.5 && 1e+1-1e-0 == +9.);
  check(sizeof +1[c] == 4 && sizeof -1[c] == 4 && sizeof(int)-1[p] == 1 && sizeof(x)-1 == 3);
  check(-1[f]() == -7);
  check(-1[p]++ == -3);
  check(--1[p] == 3);
  check(x---1 == 2);
}
