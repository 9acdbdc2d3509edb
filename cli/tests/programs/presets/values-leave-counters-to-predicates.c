// expect: TRUE
// run: --checks assertions --preset value-predicate
// run: --checks assertions --preset value-predicate-bam --option cpa.bam.minBlockSize=0
// The values of the counters would unroll the loop without end.
void reach_error(void);
int __VERIFIER_nondet_int(void);
int main(void) {
  unsigned sent = 0, received = 0;
  while (__VERIFIER_nondet_int()) sent++, received++;
  if (sent != received) reach_error();
}
