// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
// output: the call does not fit `static void set(double value)`
// output: `table` is declared here
static void set(double value) {}
void (*table[])(long) = {(void (*)(long))set};
int main(void) { table[0](3); }
