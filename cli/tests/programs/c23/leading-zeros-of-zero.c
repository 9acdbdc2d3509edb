// expect: FALSE
// run: --64
// output: precondition
unsigned char input(void);
int main(void) { return __builtin_clzg(input()); }
