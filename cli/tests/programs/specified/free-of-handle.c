// expect: UNKNOWN
// run: --no-test-cases
// output: free-of-handle.c:9
// Only `freelocale` releases a locale.
#include <locale.h>
#include <stdlib.h>

int main(void) {
  locale_t locale = newlocale(LC_ALL_MASK, "C", 0);
  free(locale);
}
