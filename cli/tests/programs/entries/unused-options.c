// expect: ERROR
// run: --max-len 4
// run: --max-depth 2 --function half
// run: --write-harness unused.c
// run: --crash-file unused --function first
// output: needs
int half(int number) { return number / 2; }
int first(const int *number) { return *number; }
int main(void) {}
