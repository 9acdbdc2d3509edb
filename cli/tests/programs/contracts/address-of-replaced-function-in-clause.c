// expect: FALSE
// run: --replace-all-calls
// A replaced function has the same address in a clause as in the code.
void f(void) __CPROVER_ensures(1);
void g(void (*p)(void)) __CPROVER_requires(p != f);
int main(void) { g(f); }
