// expect: UNKNOWN
// run: --64 --preset absint --steplimit 3G --explain-unknown
// output: none was found to close a line
// no-output: would close
// `index < 8` would close the line, but one input in 2^32 refutes it.
unsigned nondet_uint(void);
char table[8];
int main(void) {
  unsigned key = nondet_uint(), mixed = (key ^ key >> 7) + 0x12345678;
  unsigned index = 8 - ((mixed | -mixed) >> 31);
  table[index] = 1;
}
