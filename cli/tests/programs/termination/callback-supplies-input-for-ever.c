// expect: UNKNOWN
// run: --checks termination --preset memory
// output: unknown [non-termination] `return inflateBack(&stream, supply, 0, consume, 0)`: the analysis gave up
// `inflateBack` goes on for as long as the callback supplies input.
#include <zlib.h>
static unsigned char packed[64], window[1 << 15];
static unsigned supply(void *context, unsigned char **bytes) {
  *bytes = packed;
  return sizeof packed;
}
static int consume(void *context, unsigned char *bytes, unsigned count) { return 0; }
int main(void) {
  z_stream stream = {0};
  if (inflateBackInit(&stream, 15, window) != Z_OK) return 1;
  return inflateBack(&stream, supply, 0, consume, 0);
}
