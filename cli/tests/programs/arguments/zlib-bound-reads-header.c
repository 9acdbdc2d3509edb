// expect: UNKNOWN
// run: --preset absint
// output: use-after-free
#include <stdlib.h>
#include <zlib.h>
int main(void) {
  z_stream stream = {0};
  gz_header header = {.name = calloc(1, 1)};
  if (deflateInit2(&stream, 6, Z_DEFLATED, 31, 8, 0) || deflateSetHeader(&stream, &header)) return 0;
  free(header.name);
  return deflateBound(&stream, 10) == 0;
}
