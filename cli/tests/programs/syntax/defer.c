// expect: TRUE
#include <assert.h>
#include <stdlib.h>
static int trace;
static void note(int digit) { trace = 10 * trace + digit; }
static int seven(void) {
  int *cell = malloc(sizeof *cell);
  if (!cell) return 7;
  _Defer free(cell);
  *cell = 7;
  return *cell;
}
int main(void) {
  for (int i = 0;; i++) {
    _Defer { int digits[1] = {1}; _Defer note(digits[0]); for (;;) break; note(2); }
    if (i == 0) continue;
    { _Defer note(3); goto end; }
  }
end:
  assert(trace == 21321 && seven() == 7);
}
