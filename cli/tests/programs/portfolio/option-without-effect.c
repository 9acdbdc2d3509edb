// expect: ERROR
// run: --option cpa.predicate.blk.threshold=10
// run: --preset value --option cpa.predicate.blk.threshold=10
// output: 'cpa.predicate.blk.threshold' has no effect
// output: --preset predicate
int main(void) { return 0; }
