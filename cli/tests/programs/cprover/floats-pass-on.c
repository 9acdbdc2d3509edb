// expect: TRUE
// run: --checks default,float-overflow,nan
float nondet_float(void);
int main(void) {
  float infinite = __builtin_inff(), nan = __builtin_nanf(""), any = nondet_float();
  float results[] = { infinite + 1, nan * 2, any / 2, (double)infinite };
}
