// expect: FALSE
// run: --checks default,uninitialized
// output: uninitialized value in `kept`
// output: uninitialized value in `bytes[0]`
int choice(void);
int main(void) {
  unsigned char bytes[2];
  int kept = bytes[1];
  bytes[0] = kept;
  if (choice()) return kept;
  return bytes[0];
}
