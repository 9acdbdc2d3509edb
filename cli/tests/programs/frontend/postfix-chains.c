// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct s { int x, *p; };
int main(void) {
  int a[4] = {1, 2, 3, 4}, *p = a + 1, i = 1, *rows[2] = {a, a + 2}, **r = rows;
  struct s s[3] = {{5, a}, {6, a + 1}}, *q = s;
  check(-i++[p] == -3);
  check(*r++[1] == 3);
  check(-q++->x == -5);
  check(*q--->p == 2);
  check(++*p++ == 3);
  check((char)i++ == 2);
  check(sizeof i++ == 4);
  check(-p--[0]++ == -3);
  check(++p++[0] == 4);
  check((char)-i++ == -3);
  check(p == a + 2 && i == 4);
}
