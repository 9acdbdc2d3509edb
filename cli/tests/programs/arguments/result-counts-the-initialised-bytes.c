// expect: TRUE
// run: --checks default,uninitialized --preset absint
#include <zlib.h>

int main(void) {
  char bytes[64];
  int count = gzread(gzopen("data.gz", "r"), bytes, sizeof bytes);
  return count > 0 && count < 64 && bytes[count - 1];
}
