// expect: FALSE
// run: --checks default,leaks
// output: memory-leak
#include <stdlib.h>
void show(const char *text, size_t length);
static void greet(const char *text, size_t length) { show(text, length); }
int main(void) {
  char *lost = malloc(4);
  greet("hello", 5);
}
