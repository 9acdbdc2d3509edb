// expect: FALSE
// run: --function load --preset bmc-sat
// output: error[null-dereference]
int load(int *_Nullable cell) { return *cell; }
