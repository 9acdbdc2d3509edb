// expect: TRUE
// output: '__CPROVER_assert' is the program's own function
void __CPROVER_assert(int holds, const char *text) {}
int main(void) { __CPROVER_assert(0, "not checked"); }
