// expect: TRUE
#include <assert.h>
typedef int number;
int main(void) {
  int value = 1;
  if (int value = 4; value < 2) assert(0);
  else if (number *none = 0) assert(0);
  else assert(value == 4 && !none);
  for (;;) if (int stop = value) break;
  switch (int twice = 2 * value) { case 2: return 0; }
  assert(0);
}
