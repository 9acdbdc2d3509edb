// expect: FALSE
// run: --checks default,uninitialized
// output: uninitialized value in `copy`
// output: uninitialized value in `bytes[2]`
// output: uninitialized value in `never_assigned`
int choice(void);
int main(void) {
  unsigned char bytes[3], never_assigned;
  unsigned char copy = bytes[1];
  if (choice()) return copy;
  if (choice() && (bytes[0] = bytes[2])) return 1;
  copy = never_assigned;
}
