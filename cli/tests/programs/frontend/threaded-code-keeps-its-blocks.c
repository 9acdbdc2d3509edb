// expect: TRUE
// The gotos share their case splits. An object lives on while they stay in its block.
#include <assert.h>
#define FIVE(F, p) F(p##0) F(p##1) F(p##2) F(p##3) F(p##4)
#define ALL(F) FIVE(F, 1) FIVE(F, 2) FIVE(F, 3) FIVE(F, 4) FIVE(F, 5) FIVE(F, 6) FIVE(F, 7)
#define ADDRESS(n) &&op##n,
#define OPERATION(n) op##n: { int step[1] = {n}; *sum += step[0]; goto *next[at++]; }

int main(void) {
  static void *next[] = {ALL(ADDRESS) &&done};
  int at = 1, total = 0;
  {
    int local = 0, *sum = &local;
    goto *next[0];
    ALL(OPERATION)
  done:
    total = *sum;
  }
  assert(total == 1470);
}
