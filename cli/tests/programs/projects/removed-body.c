// expect: FALSE
// run: --confirm --remove-function-body f
// output: Confirmed:
static int f(void) { return 0; }
int main(void) { assert(f() != 7); }
