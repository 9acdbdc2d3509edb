// expect: FALSE
// run: --64 --checks memory
// output: incompatible-call
static void set(double value) {}
void (*table[])(long) = {(void (*)(long))set};
int main(void) { table[0](3); }
