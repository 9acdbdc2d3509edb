// expect: FALSE
// run: --64 --checks all
int main(void) {
  char in[4] = { 0 }, out[4] = { 0 };
  char *from = in, *to = out;
  return from < to ? in[0] : out[0];
}
