// expect: UNKNOWN
// run: --64
// output: '__builtin_missing'
void assert(int);
int main(void) {
  assert(sizeof(__builtin_missing + 1) == 4);
}
