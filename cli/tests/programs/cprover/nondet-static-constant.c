// expect: TRUE
// run: --nondet-static
static const int table[2] = {1, 2};
int main(void) { __CPROVER_assert(table[1] == 2, ""); }
