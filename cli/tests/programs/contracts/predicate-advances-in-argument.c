// expect: UNKNOWN
// run: --replace-call-with-contract use --steplimit 600M
// output: pointer predicate with an assignment in an argument
_Bool are_fresh(int **all, int count) {
  int at = 0;
  while (at < count) if (!__CPROVER_is_fresh(all[at++], 4)) return 0;
  return 1;
}
void use(int **all) __CPROVER_requires(are_fresh(all, 2));
int main(void) { int one = 0, *all[8] = {&one}; use(all); }
