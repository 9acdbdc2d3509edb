// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
static int mix(int a, int b) { return a ^ b; }
int main(void) { return ((int (*)(int))mix)(1); }
