// expect: FALSE
// run: --64
// output: signed-overflow
int main(void) {
  _BitInt(4) x = 7;
  x++;
  return x;
}
