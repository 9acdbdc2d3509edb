// expect: FALSE
// output: error[use-after-scope]
static int load(int *cell) {
  return *cell;
}
static int forward(int *cell) {
  int copy = *cell, *address = &copy;
  __attribute__((musttail)) return load(address);
}
int main(void) { int zero = 0; return forward(&zero); }
