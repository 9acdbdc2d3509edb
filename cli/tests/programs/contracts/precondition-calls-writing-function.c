// expect: UNKNOWN
// run: --enforce-contract share
// output: clause that calls a function which may have side effects
int ready;
static int prepare(void) { ready = 1; return 1; }
int share(int amount)
  __CPROVER_requires(prepare())
  __CPROVER_assigns()
{ return amount / ready; }
int main(void) { share(6); }
