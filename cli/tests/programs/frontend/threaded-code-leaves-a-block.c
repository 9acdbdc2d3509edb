// expect: FALSE
// output: 1 violation:
// output: `*kept`
// The gotos share their case splits. One of them leaves a block that has labels too.
#define FIVE(F, p) F(p##0) F(p##1) F(p##2) F(p##3) F(p##4)
#define ALL(F) FIVE(F, 1) FIVE(F, 2) FIVE(F, 3) FIVE(F, 4) FIVE(F, 5) FIVE(F, 6) FIVE(F, 7)
#define ADDRESS(n) &&op##n,
#define OPERATION(n) op##n: goto *next[at++];

int main(void) {
  static void *next[] = {ALL(ADDRESS) &&done};
  int at = 1, *kept;
  {
    int local = 0;
    kept = &local;
    ALL(OPERATION)
  }
done:
  return *kept;
}
