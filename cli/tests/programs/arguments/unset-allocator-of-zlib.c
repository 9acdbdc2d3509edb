// expect: UNKNOWN
// run: --checks default,uninitialized --steplimit 100M
// output: [uninitialized-read]
#include <zlib.h>
int main(void) {
  z_stream stream;
  stream.zalloc = 0;
  return inflateInit(&stream);
}
