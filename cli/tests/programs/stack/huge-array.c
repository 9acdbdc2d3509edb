// expect: FALSE
// run:
// run: --32
// output: huge-array.c:8:
// output: error[stack-overflow]
static int last(char *cells) { return cells[0] = 0; }
int main(void) {
  char cells[9 << 20];
  return last(cells);
}
