// expect: FALSE
// run: --64 --checks memory,division
// output: incompatible-call
// output: division by zero
// A function that is passed as one without a prototype may be called with any parameters.
static int visit(char *key) { return key != 0; }
static int each(int (*function)(unsigned long)) { return function(0); }
static int (*const start)(int (*)()) = each;
int main(void) { return 1 / start(visit); }
