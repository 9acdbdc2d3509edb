// expect: FALSE
// run: --checks default,float-overflow
// output: float-overflow
double nondet_double(void);
int main(void) { float x = nondet_double(); }
