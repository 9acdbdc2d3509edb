// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: [unknown-pointer] `free(block)`
// The program has no load or store.
void free(void *), *get(void);
int main(void) {
  void *block = get();
  free(block);
  free(block);
}
