// expect: FALSE
unsigned nondet_unsigned(void);
int main(void) {
  unsigned tick = nondet_unsigned();
#pragma CPROVER check push
#pragma CPROVER check enable "unsigned-overflow"
  tick++;
#pragma CPROVER check pop
  tick /= 2;
}
