// expect: FALSE
// run: --function pick
// output: error[out-of-bounds-read]
__attribute__((access(read_only, 1, 3))) int pick(const int *values, unsigned count, unsigned room) {
  return count ? values[count - 1] : 0;
}
