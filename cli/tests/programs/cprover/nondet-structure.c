// expect: FALSE
struct point { int x, y; } nondet_point(void);
int main(void) {
  struct point p = nondet_point();
  __CPROVER_assert(p.x != 5, "");
}
