// expect: FALSE
int main(void) { __CPROVER_assert(nondet_uchar() < 256, "an undeclared function returns int"); }
