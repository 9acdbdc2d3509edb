/* SPDX-License-Identifier: Apache-2.0 */
#include "tally.h"

int main(void) {
  char picture[17];
  tally *t = tally_new();
  if (!t || tally_begin(t) != 0) return 1;
  tally_add(t, (const unsigned char *)"abc", 3);
  tally_draw(t, picture);
  tally_free(t);
  return picture[6] != '#';
}
