// expect: TRUE
// run: --checks unsigned-overflow
// output: where a pragma disables it
unsigned nondet_unsigned(void);
int main(void) {
  unsigned tick = nondet_unsigned();
#pragma CPROVER check push
#pragma CPROVER check disable "unsigned-overflow"
  tick++;
#pragma CPROVER check pop
  tick /= 2;
}
