// expect: FALSE
// run: --nondet-static
static int table[2];
int main(void) { __CPROVER_assert(table[1] == 0, ""); }
