// expect: FALSE
// run: --64
int weight[4] = {1, 1, 1, 1};
int main(void) {
  unsigned a = 0x10000;
  unsigned slot = a * a + 1;
  weight[slot] = 0;
  return 8 / weight[1];
}
