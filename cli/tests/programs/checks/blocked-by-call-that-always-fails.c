// expect: FALSE
// run: --list-open
// output: blocked [division-by-zero] `1 / input()`
// The first call returns, and the second one cannot.
int input(void);
char text[2];
void clear(int index) { text[index] = 0; }
int main(void) {
  clear(1);
  clear(2);
  return 1 / input();
}
