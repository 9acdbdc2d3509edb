// expect: FALSE
// glibc keeps its position in the last argument unless `optind` is set to 0.
#include <assert.h>
#include <string.h>
#include <unistd.h>

int main(void) {
  char word[8] = "-a", *words[] = {"command", word, 0};
  getopt(2, words, "abc");
  strcpy(word, "-bc");
  optind = 1;
  assert(getopt(2, words, "abc") == 'b');
  return 0;
}
