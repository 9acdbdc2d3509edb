/* SPDX-License-Identifier: Apache-2.0 */
#include "tally.h"
#include <stdlib.h>

enum { BINS = 16 };
struct tally { unsigned *bins; };

tally *tally_new(void) { return calloc(1, sizeof(tally)); }

int tally_begin(tally *t) {
  t->bins = calloc(BINS, sizeof *t->bins);
  return t->bins ? 0 : -1;
}

void tally_add(tally *t, const unsigned char *data, size_t size) {
  for (size_t i = 0; i < size; i++) t->bins[data[i] / 16]++;
}

unsigned tally_get(const tally *t, unsigned bin) { return t->bins[bin]; }

void tally_draw(const tally *t, char *picture) {
  for (int i = 0; i < BINS; i++) picture[i] = t->bins[i] ? '#' : '.';
  picture[BINS] = 0;
}

void tally_free(tally *t) {
  free(t->bins);
  free(t);
}
