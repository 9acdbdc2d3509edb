// expect: FALSE
// run: --64 --steplimit 2G --stop-on-fail --sample tool --confirm
// output: as with -lz
// output: with sanitizers
// The library is found by its symbols. It reads the input of the test case, and the native build links it.
#include <zlib.h>

int main(void) {
  int counts[128] = {0};
  gzFile input = gzdopen(0, "r");
  int byte = input ? gzgetc(input) : -1;
  return byte < 0 ? 0 : counts[byte];
}
