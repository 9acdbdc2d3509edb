// expect: TRUE
// no-output: vacuous
int nondet_int(void);
int main(void) {
  int a[4], b[4], c[6] = { 0 }, v = nondet_int();
  char text[3];
  __CPROVER_array_set(a, v);
  __CPROVER_array_set(text, 'x');
  __CPROVER_assert(a[0] == v && a[3] == v && text[2] == 'x', "set");
  __CPROVER_array_copy(b, a);
  __CPROVER_assert(__CPROVER_array_equal(a, b), "copy");
  __CPROVER_array_replace(c, a);
  __CPROVER_assert(c[3] == v && c[4] == 0 && !__CPROVER_array_equal(a, c), "replace");
  __CPROVER_array_set(b + 2, 0);
  __CPROVER_assert(b[1] == v && b[2] == 0 && __CPROVER_array_equal(a, b) == (v == 0), "part");
}
