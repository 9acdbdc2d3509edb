// expect: FALSE
// run: --64 --steplimit 2G --stop-on-fail --sample tool
// output: out-of-bounds-read
// The reads of the installed glibc are not seen, so its strings are read before the call.
#include <regex.h>

int main(void) {
  regex_t pattern;
  char text[3] = "abc";
  if (regcomp(&pattern, "c+$", REG_EXTENDED)) return 1;
  return regexec(&pattern, text, 0, 0, 0);
}
