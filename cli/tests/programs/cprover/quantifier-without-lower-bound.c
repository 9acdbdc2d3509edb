// expect: UNKNOWN
// output: does not start with bounds
int main(void) { __CPROVER_assert(__CPROVER_forall { int k; k < 3 ==> k >= 0 }, ""); }
