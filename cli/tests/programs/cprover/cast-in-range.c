// expect: TRUE
// run: --checks default,cast
unsigned nondet_unsigned(void);
int main(void) {
  unsigned n = nondet_unsigned();
  short implicit = n;
#pragma CPROVER check push
#pragma CPROVER check disable "conversion"
  implicit = (short)n;
#pragma CPROVER check pop
  return (unsigned char)(n & 255) + (_Bool)n;
}
