// SPDX-License-Identifier: Apache-2.0
/* Builds the tree of a JSON text that has no terminator, and frees it. Recursive. */
#include <stdint.h>
#include "cJSON.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  cJSON *tree = cJSON_ParseWithLength((const char *)data, size);
  if (!tree) return 0;
  cJSON_Delete(tree);
  return 0;
}
