// expect: FALSE
// output: shift count out of range
int main(void) {
  return 1 >> (1LL << 32);
}
