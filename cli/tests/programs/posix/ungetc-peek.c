// expect: TRUE
// C17 7.21.7.10: ungetc changes only the stream; clean under ASan.
#include <stdio.h>
static int at_end(FILE *in) {
  int c = fgetc(in);
  if (c == EOF) return 1;
  ungetc(c, in);
  return 0;
}
int main(void) {
  unsigned char block[16];
  FILE *in = fopen("data", "rb");
  if (!in) return 1;
  while (!at_end(in) && fread(block, 1, sizeof block, in)) {}
  return fclose(in);
}
