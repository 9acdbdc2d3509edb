// expect: UNKNOWN
// run: --steplimit 100M
// output: [out-of-bounds-write]
// output: [use-after-free]
#include <zlib.h>
int main(int argc, char **argv) {
  gzFile file = gzopen("log.gz", "r");
  if (!file) return 1;
  char text[8];
  if (argc > 1) return !gzgets(file, text, 9);
  gzclose(file);
  return gzeof(file);
}
