// expect: ERROR
// run: --replace-call-with-contract f
// output: the name '__contract_f', which contracts reserve
int f(void) __CPROVER_ensures(__CPROVER_return_value == 1);
int __contract_f(void);
int main(void) { __CPROVER_assert(__contract_f() == f(), "equal"); }
