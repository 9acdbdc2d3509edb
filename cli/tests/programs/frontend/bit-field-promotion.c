// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct { unsigned a : 3; unsigned long long b : 32; long long c : 32; } s;
int main(void) {
  check((s.a = 1) - 2 < 0);
  check(++s.a - 3 < 0);
  check(s.b - 1 == 4294967295 && sizeof(s.c + 0) == 4);
}
