// expect: UNKNOWN
// run: --enforce-contract share
// output: clause with an assignment
int ready;
int share(int amount)
  __CPROVER_requires(({ ready = 1; 1; }))
  __CPROVER_assigns()
{ return amount / ready; }
int main(void) { share(6); }
