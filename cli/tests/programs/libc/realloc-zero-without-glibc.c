// expect: UNKNOWN
// run: --target arm-none-eabi
// output: resized to 0 bytes
void *malloc(unsigned), *realloc(void *, unsigned);
void reach_error(void);
int main(void) {
  void *block = malloc(8);
  if (block && realloc(block, 0)) reach_error();
}
