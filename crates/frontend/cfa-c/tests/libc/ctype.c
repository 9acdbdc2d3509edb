// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <ctype.h>

#define CHARACTERS for (int c = -128; c < 256; c++)

static void cases(void) {
  CASE CHARACTERS SEE(isalnum, c), see(isalnum(c));
  CASE CHARACTERS SEE(isalpha, c), see(isalpha(c));
  CASE CHARACTERS SEE(isblank, c), see(isblank(c));
  CASE CHARACTERS SEE(iscntrl, c), see(iscntrl(c));
  CASE CHARACTERS SEE(isdigit, c), see(isdigit(c));
  CASE CHARACTERS SEE(isgraph, c), see(isgraph(c));
  CASE CHARACTERS SEE(islower, c), see(islower(c));
  CASE CHARACTERS SEE(isprint, c), see(isprint(c));
  CASE CHARACTERS SEE(ispunct, c), see(ispunct(c));
  CASE CHARACTERS SEE(isspace, c), see(isspace(c));
  CASE CHARACTERS SEE(isupper, c), see(isupper(c));
  CASE CHARACTERS SEE(isxdigit, c), see(isxdigit(c));
  CASE CHARACTERS SEE(isascii, c), see(isascii(c));
  CASE CHARACTERS SEE(toascii, c), see(toascii(c));
  CASE CHARACTERS SEE(tolower, c), see(tolower(c));
  CASE CHARACTERS SEE(toupper, c), see(toupper(c));
  CASE CHARACTERS see(_tolower(c)), see(_toupper(c));
}
