// expect: TRUE
// run: --64 --link-as-goto-cc -std=gnu90
int main(void) { __CPROVER_assert(size() == 4, "converted"); return 0; }
