// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
// output: the call does not fit `double half(double x)`
// output: `half` is defined here
int half(int);
int main(void) { return half(8); }
