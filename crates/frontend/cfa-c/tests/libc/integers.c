// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdlib.h>
#include <strings.h>
#include <inttypes.h>

uint32_t htonl(uint32_t), ntohl(uint32_t);
uint16_t htons(uint16_t), ntohs(uint16_t);

static const long values[] = {0, 1, -1, 48, -7, 0x1234, INT_MAX, INT_MIN, 1L << 32, LONG_MAX, LONG_MIN};
#define X values[i]
#define VALUES EACH(i, values)
#define DIVIDE(f) for (int d = -5; d < 4; d += 2) if (d != -1) see(CALL(f, X, d).quot), see(CALL(f, X, d).rem)

static void cases(void) {
  CASE VALUES SEE(ffs, X);
  CASE VALUES SEE(ffsl, X);
  CASE VALUES SEE(ffsll, X);
  CASE VALUES SEE(htonl, X);
  CASE VALUES SEE(ntohl, X);
  CASE VALUES SEE(htons, X);
  CASE VALUES SEE(ntohs, X);
  CASE VALUES if (X != INT_MIN) SEE(abs, X);
  CASE VALUES if (X != LONG_MIN) SEE(labs, X);
  CASE VALUES if (X != LONG_MIN) SEE(llabs, X);
  CASE VALUES if (X != LONG_MIN) SEE(imaxabs, X);
  CASE VALUES DIVIDE(div);
  CASE VALUES DIVIDE(ldiv);
  CASE VALUES DIVIDE(lldiv);
  CASE VALUES DIVIDE(imaxdiv);
  CASE VALUES see(__builtin_popcount(X)), see(__builtin_popcountl(X)), see(__builtin_popcountll(X));
  CASE VALUES see(__builtin_parity(X)), see(__builtin_parityl(X)), see(__builtin_parityll(X));
  CASE VALUES see(__builtin_ffs(X)), see(__builtin_ffsl(X)), see(__builtin_ffsll(X));
  CASE VALUES see(__builtin_clrsb(X)), see(__builtin_clrsbl(X)), see(__builtin_clrsbll(X));
  CASE VALUES if ((int)X) see(__builtin_clz(X));
  CASE VALUES if (X) see(__builtin_clzl(X)), see(__builtin_clzll(X));
  CASE VALUES if ((int)X) see(__builtin_ctz(X));
  CASE VALUES if (X) see(__builtin_ctzl(X)), see(__builtin_ctzll(X));
  CASE VALUES see(__builtin_bswap16(X)), see(__builtin_bswap32(X)), see(__builtin_bswap64(X));
}
