// expect: FALSE
// run: --32
int table[4];
int main(void) {
  table[0] = 1;
  *(int *)0x20000000u = 2;
  return table[0];
}
