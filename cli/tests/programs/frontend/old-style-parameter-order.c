// expect: TRUE
// Parameters come into scope in the order of their declarations.
#include <assert.h>
long n = 2;
int inner(a, n) int n, a[][n]; { return a[1][0]; }
int outer(n, a) char (*a)[sizeof n]; char n; { return sizeof *a; }
int implicit(n, a) char (*a)[sizeof n]; { return sizeof *a; }
int main(void) {
  int x[2][3] = {{1, 2, 3}, {4, 5, 6}};
  assert(inner(x, 3) == 4);
  assert(outer(3, (void *)0) == sizeof(long));
  assert(implicit(3, (void *)0) == sizeof(long));
}
