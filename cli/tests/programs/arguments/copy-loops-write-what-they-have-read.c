// expect: TRUE
// run: --checks default,uninitialized --preset absint
#include <stdio.h>
#include <zlib.h>

int main(void) {
  char block[512], line[80];
  for (size_t count; (count = fread(block, 1, sizeof block, stdin)) > 0;) fwrite(block, 1, count, stdout);
  gzFile file = gzopen("text.gz", "r");
  while (gzgets(file, line, sizeof line)) puts(line);
}
