// expect: FALSE
// run: --enforce-contract f
int done;
int finish(void) { return done = 1; }
void f(void) __CPROVER_assigns(done) __CPROVER_ensures(finish()) __CPROVER_ensures(done) {}
