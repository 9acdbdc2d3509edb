// expect: FALSE
int nondet_bool(void);
int main(void) { __CPROVER_assert(nondet_bool() < 2, ""); }
