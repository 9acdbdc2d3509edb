// expect: TRUE
// run: --enforce-contract share
int share(int parts)
  __CPROVER_requires(({ int is_valid = 0; if (parts > 0) is_valid = 1; is_valid; }))
  __CPROVER_assigns()
{ return 6 / parts; }
int main(void) { share(2); }
