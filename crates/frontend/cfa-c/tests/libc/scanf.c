// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdio.h>

static void cases(void) {
  int x = 1, y = 1;
  char c = 1, word[4] = "###";
  double real = 0;
  CASE_READING("-5,7") SEE(scanf, "%d,%d", &x, &y), see(x), see(y);
  CASE_READING("5 x") SEE(scanf, "%d%d", &x, &y), see(x), see(y), SEE(scanf, "%d", &x), see(x);
  CASE_READING("") SEE(scanf, "%d", &x), see(x), SEE(scanf, " "), SEE(scanf, "x"), SEE(scanf, "%c", &c);
  CASE_READING("99999999999999999999") SEE(fscanf, stdin, "%d", &x), see(x);
  CASE_READING(" a\n") SEE(scanf, " %c", &c), see(c), SEE(scanf, "%c", &c), see(c);
  CASE_READING("a") SEE(scanf, "%*c%c", &c), see(c);
  CASE_READING(" abc") SEE(scanf, "%2s", word), see_bytes(word, 4);
  CASE_READING("a1") SEE(scanf, "%[a-z]", word), see_bytes(word, 4), SEE(scanf, "%[a-z]", word);
  CASE_READING("-inf") SEE(scanf, "%lf", &real), see_double(real);
  CASE SEE(sscanf, "12", "%d%d", &x, &y), see(x), see(y);
}
