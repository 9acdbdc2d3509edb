// expect: UNKNOWN
// run: --64 --preset absint --steplimit 3G --explain-unknown
// output: `square < 2` here would close 2 lines (11, 12)
// output: 2 open
// A square is 0 or 1 modulo 4, which abstract interpretation does not know.
unsigned char nondet_uchar(void);
char first[2], second[2];
int main(void) {
  unsigned root = nondet_uchar(), square = root * root % 4;
  while (nondet_uchar()) {
    if (nondet_uchar()) first[square] = 1;
    if (nondet_uchar()) second[square] = 1;
  }
}
