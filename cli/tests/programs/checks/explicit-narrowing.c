// expect: TRUE
// run: --checks conversion
int input(void);
int main(void) {
  int x = input();
  char c = (char)x;
  unsigned u = x > 0 ? x : 0u;
}
