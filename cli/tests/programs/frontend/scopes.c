// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
enum { A = 1, n = 2 };
struct s { int a; };
void prototype(enum { A = 2 } x, struct s { char c; } *y);
int definition(enum { A = 3 } x) { return A; }
int row(int n, int a[][n]) { return sizeof *a; }
int main(void) {
  if (sizeof(enum { A = 4 })) check(A == 4);
  while (!sizeof(enum { A = 5 })) {}
  check(A == 1 && sizeof(struct s) == 4 && definition(0) == 3);
  check(row(5, 0) == 20);
  struct s;
  struct s *p;
  struct s { char c[9]; };
  check(sizeof *p == 9);
}
