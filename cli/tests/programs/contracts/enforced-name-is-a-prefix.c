// expect: ERROR
// run: --enforce-contract f --replace-call-with-contract foo
// output: never calls 'f'
int f(void) __CPROVER_ensures(0) { return 1; }
int foo(void) __CPROVER_ensures(1);
int main(void) { return foo(); }
