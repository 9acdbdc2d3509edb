// expect: UNKNOWN
// output: _Generic with these types
// Within main the length of the array is not yet known, so the first association matches.
int table[];
int main(void) {
  extern int table[];
  return _Generic(&table, int(*)[5]: 0, default: 1 / 0);
}
int table[3];
