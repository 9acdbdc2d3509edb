// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
double half();
int main(void) { return half(8) > 1; }
double half(double x) { return x / 2; }
