// expect: UNKNOWN
// output: [unbounded-stack]
int main(void) {
  char cells[9 << 20];
  return 0;
}
