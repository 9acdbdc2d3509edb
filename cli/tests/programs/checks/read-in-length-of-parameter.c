// expect: FALSE
// output: out-of-bounds-read
static int first(int *lengths, int values[lengths[3]]) { return 0; }
int main(void) {
  int one[1] = {1};
  return first(one, one);
}
