// expect: UNKNOWN
// output: does `reversed` restrict what `compare` may read, write or return?
int reversed(int (*compare)(int, int)) { return -compare(1, 2); }
