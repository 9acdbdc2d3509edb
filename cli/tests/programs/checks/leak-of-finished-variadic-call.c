// expect: FALSE
// run: --checks default,leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
#include <stdarg.h>
static void trace(int level, ...) {
  va_list list;
  va_start(list, level);
  va_arg(list, void *);
  va_end(list);
}
int main(void) {
  trace(1, malloc(1));
  exit(0);
}
