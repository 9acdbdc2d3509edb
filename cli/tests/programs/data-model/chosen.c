// expect: TRUE
// run: --32
// output: Data model: ILP32
int main(void) {
  assert(sizeof(long) == 4);
}
