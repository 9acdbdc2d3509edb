// expect: TRUE
// run: --32
// run: --64
static long length(char *from, char *to) { return to - from; }
int main(void) {
  char buffer[10] = {0}, *end = buffer + sizeof buffer;
  for (char *p = buffer; p + 4 <= end; p += 4) p[3] = 1;
  return length(0, 0) + length(buffer, end);
}
