// SPDX-License-Identifier: Apache-2.0
#include <assert.h>
#include <string.h>

#include "query.h"

int main(void) {
  char key[8];
  struct query *query = query_parse("a=1&b=2", 7);
  if (!query) return 1;
  assert(query_first_key(query, key, sizeof key) == 0);
  assert(strcmp(key, "a") == 0);
  query_free(query);
  return 0;
}
