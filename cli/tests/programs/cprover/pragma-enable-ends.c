// expect: TRUE
unsigned nondet_unsigned(void);
int main(void) {
  unsigned tick = nondet_unsigned();
#pragma CPROVER check push
#pragma CPROVER check enable "unsigned-overflow"
  tick += tick < 5;
#pragma CPROVER check pop
  tick++;
}
