// expect: FALSE
// run: --volatile-inputs
// output: signed integer overflow
int main(void) { volatile int count = 0; count++; }
