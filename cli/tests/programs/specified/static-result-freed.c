// expect: UNKNOWN
// output: static-result-freed.c:10
// glibc frees a message of `dlerror` in the next call.
#include <dlfcn.h>

int main(void) {
  const char *first = dlerror();
  if (!first) return 0;
  dlerror();
  return first[0];
}
