// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdio.h>
#include <stdlib.h>

static const char *const reals[] = {"",   " -0", "1.5x", ".",     "-.25e2", "1e",    "1e+",  "3.e-3", "+",
                                    "0e999", "0.1", "1e10", "-7.125", "1.2.3",  "12e-1x", "in", "e5"};
static const char *const texts[] = {"",     " ",     "12",  "-7 8", "+",   "0x1f,3", "0xg", "017", "ab c",
                                    "1,ab", "% 5",   "-0x", "99999999999999999999 1",    "-4294967297"};
static char *end, word[24];
static int x, y, n;
static long wide;
static short narrow;
static float single;
static double real;

#define SCAN(...)                                                                                      \
  EACH(i, texts) x = y = n = wide = narrow = word[0] = word[1] = word[2] = 1,                          \
                 SEE(sscanf, texts[i], __VA_ARGS__), see(x), see(y), see(n), see(wide), see(narrow), \
                 see_bytes(word, 4)

static void cases(void) {
  CASE EACH(i, reals) SEE_AS(see_double, strtod, reals[i], &end), see_offset(reals[i], end);
  CASE EACH(i, reals) SEE_AS(see_float, strtof, reals[i], &end), see_offset(reals[i], end);
  CASE SEE_AS(see_double, strtod, "9007199254740992e22", 0), SEE_AS(see_double, strtod, "1e400", 0);
  CASE EACH(i, reals) SEE(sscanf, reals[i], "%lf%n", &real, &n), see_double(real), see(n);
  CASE EACH(i, reals) SEE(sscanf, reals[i], "%3f%n", &single, &n), see_float(single), see(n);
  CASE SCAN("%d%d%n", &x, &y, &n);
  CASE SCAN("%i,%hu%n", &x, &narrow, &n);
  CASE SCAN("%lx%n", &wide, &n);
  CASE SCAN("%1o%2i%n", &x, &y, &n);
  CASE SCAN("%*d%ld %n", &wide, &n);
  CASE SCAN("%2s%n%*s", word, &n);
  CASE SCAN("%3c%n", word, &n);
  CASE SCAN("%%%d", &x);
  CASE SCAN("%3[0-9a-]%*[^ ]%n", word, &n);
  CASE SCAN("");
}
