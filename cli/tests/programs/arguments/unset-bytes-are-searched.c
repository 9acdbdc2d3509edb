// expect: FALSE
// run: --checks default,uninitialized
// output: uninitialized-read
#include <string.h>
int main(void) {
  char line[4];
  line[0] = 'a';
  return memchr(line, '\n', sizeof line) != 0;
}
