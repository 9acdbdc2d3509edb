// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
int half(int);
int main(void) { return half(8); }
