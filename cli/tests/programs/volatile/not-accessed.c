// expect: TRUE
// run: --64
// no-output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
volatile int v, a[2];
struct { volatile int a; int b; } s;
int unused(void) { return v; }
int main(void) {
  volatile int *p = &v, *q = a;
  if (0) v++;
  __asm__ __volatile__("");
  check(p != q && sizeof(v + 1) == 4 && s.b == 0);
  { int v = 0; check(v == 0); }
}
