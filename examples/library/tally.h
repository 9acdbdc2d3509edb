/* SPDX-License-Identifier: Apache-2.0 */
/* Counts bytes in 16 bins. */
#ifndef TALLY_H
#define TALLY_H
#include <stddef.h>

typedef struct tally tally;

tally *tally_new(void);
/* Must precede the first use. Returns 0, or -1 without memory. */
int tally_begin(tally *t);
void tally_add(tally *t, const unsigned char *data, size_t size);
/* `bin` is below 16. */
unsigned tally_get(const tally *t, unsigned bin);
/* Writes one character for each bin, and a terminator. */
void tally_draw(const tally *t, char *picture);
void tally_free(tally *t);
#endif
