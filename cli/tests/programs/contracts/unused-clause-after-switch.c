// expect: FALSE
// Unused clauses are removed without the statements that follow them, also where braces are missing.
int main(void) {
  int x = 0;
  switch (x) __CPROVER_assigns(x) { case 0: x++; }
  switch (x) while (x < 3) __CPROVER_loop_invariant(x <= 3) case 1: x++;
  __CPROVER_assert(x != 3, "");
}
