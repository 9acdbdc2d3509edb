// expect: TRUE
// run: --link-as-goto-cc
// Not ISO C, but goto-cc accepts it. A script that removes `static` from some lines leaves it.
int one(void);
static int one(void) { return 1; }
int main(void) { return 1 / one(); }
