// expect: TRUE
// no-output: without a body
#include <string.h>
#include <zlib.h>
int main(void) {
  gzFile file = gzopen("log.gz", "r");
  char text[32];
  int length = gzread(file, text, sizeof text - 1);
  if (length >= 0) text[length] = 0;
  while (gzgets(file, text, sizeof text)) text[strlen(text)] = '.';
  return gzclose(file);
}
