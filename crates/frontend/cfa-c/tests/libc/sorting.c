// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdlib.h>

static int compare(const void *a, const void *b) { return *(char *)a - *(char *)b; }
#define SORT(size) { char a[4][size] = {"cz", "ay", "cx", "b"}; CALL(qsort, a, 4, size, compare), see_bytes(a, sizeof a); }

static void cases(void) {
  CASE SORT(1)
  CASE SORT(2)
  CASE SORT(3)
  CASE SORT(4)
  CASE SORT(8)
  static const char sorted[] = "bbbdff";
  CASE for (char key = 'a'; key < 'h'; key++) SEE_IN(sorted, bsearch, &key, sorted, 6, 1, compare);
}
