// expect: ERROR
// run: --enforce-contract f
// output: the name '__cpa_is_active', which contracts reserve
int __cpa_is_active;
void f(void) __CPROVER_assigns() { __cpa_is_active = 1; }
