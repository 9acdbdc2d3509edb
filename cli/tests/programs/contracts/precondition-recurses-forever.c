// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: checked clause that may not terminate
static int valid(int x) { return x >= 0 || valid(x); }
void f(int x) __CPROVER_requires(valid(x)) __CPROVER_assigns();
int main(void) { f(-1); }
