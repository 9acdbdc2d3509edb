// expect: FALSE
// run: --function closing_brace
// run: --function return_statement
// run: --function attribute
// run: --function builtin
// output: error[unreachable-reached]
static _Noreturn void falls(int level) { while (level) {} }
[[noreturn]] static void leaves(void);
static void leaves(void) { return; }

void closing_brace(void) { falls(0); }
void return_statement(void) { leaves(); }
void attribute(int n) { if (n) __attribute__((assume(n > 5))); }
void builtin(int n) { __builtin_assume(n > 5); }
