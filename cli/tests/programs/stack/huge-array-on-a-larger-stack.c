// expect: TRUE
// run: --stack-size 16M
// run: --checks memory
static int last(char *cells) { return cells[0] = 0; }
int main(void) {
  char cells[9 << 20];
  return last(cells);
}
