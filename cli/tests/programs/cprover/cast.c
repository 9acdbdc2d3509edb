// expect: FALSE
// run: --checks default,cast
// output: lossy-cast
// output: outside the range 0 to 65535
unsigned nondet_unsigned(void);
int main(void) { return (unsigned short)nondet_unsigned() > 0; }
