// expect: UNKNOWN
// run: --checks leaks --verbose --steplimit 300M
// output: memory-leak
#include <regex.h>

int main(void) {
  regex_t pattern;
  return regcomp(&pattern, "a", 0);
}
