// expect: TRUE
// run: --checks termination
// output: `bit` decreases
unsigned input(void);
int main(void) {
  unsigned mask = input(), bit = input();
  while (mask & bit) bit >>= 1;
}
