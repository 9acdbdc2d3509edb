// expect: TRUE
// run: --checks default,leaks --stop-on-fail
// run: --checks default,leaks --no-malloc-may-fail --preset execution
#include <stdlib.h>
static void *stop(void) { exit(1); }
static void release(void *one, void *other) {
  free(one);
  free(other);
}
int main(void) { release(malloc(1), stop()); }
