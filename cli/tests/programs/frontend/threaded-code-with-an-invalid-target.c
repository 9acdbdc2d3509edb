// expect: UNKNOWN
// run: --steplimit 50M
// output: threaded-code-with-an-invalid-target.c:16:3
// The gotos share their case splits, but a target that is no label is refused at its own goto.
#define FIVE(F, p) F(p##0) F(p##1) F(p##2) F(p##3) F(p##4)
#define ALL(F) FIVE(F, 1) FIVE(F, 2) FIVE(F, 3) FIVE(F, 4) FIVE(F, 5) FIVE(F, 6) FIVE(F, 7)
#define ADDRESS(n) &&op##n,
#define OPERATION(n) op##n: goto *next[at++];

int main(void) {
  static void *next[] = {ALL(ADDRESS) &&done};
  int at = 1;
  ALL(OPERATION)
done:;
  void *nowhere = 0;
  goto *nowhere;
}
