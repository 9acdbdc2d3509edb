// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdlib.h>
#include <string.h>

static char definition[] = "B=xy", *first;
static unsigned seed;

static void see_value(const char *value) { see(value ? value[0] : -1); }

static void cases(void) {
  CASE SEE_AS(see_truth, getenv, "TZ"), SEE_AS(see_truth, getenv, "UNSET");
  CASE first = getenv("TZ"), see(first == secure_getenv("TZ"));
  CASE SEE(setenv, "A", "1", 1), SEE(setenv, "A", "2", 0), SEE_AS(see_value, getenv, "A"), SEE_AS(see_value, getenv, "");
  CASE SEE(setenv, "AB", "1", 0), SEE(setenv, "A", "2", 1), SEE_AS(see_value, getenv, "AB");
  CASE SEE(setenv, "", "1", 1), SEE(setenv, "A=", "1", 1), SEE(unsetenv, "TZ"), SEE_AS(see_value, getenv, "TZ");
  CASE SEE(putenv, definition), SEE_IN(definition, getenv, "B"), SEE(putenv, "B"), SEE_AS(see_value, getenv, "B");
  CASE see(strlen(strerror(0))), first = strerror(0), see(first == strerror(0));
  CASE SEE(rand_r, &seed);
}
