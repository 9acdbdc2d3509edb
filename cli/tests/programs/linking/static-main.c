// expect: FALSE
// run: --64
static int main(void) { return 0; }
