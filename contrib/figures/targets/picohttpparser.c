// SPDX-License-Identifier: Apache-2.0
/* Parses at most 4 HTTP headers, then decodes the rest as a chunked body, in a copy.
   The target leaves out phr_parse_request, which is not free of errors in this version. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include "picohttpparser.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct phr_header headers[4];
  struct phr_chunked_decoder decoder = {.consume_trailer = 1};
  size_t count = 4;
  int taken = phr_parse_headers((const char *)data, size, headers, &count, 0);
  if (taken < 0 || (size_t)taken >= size) return 0;
  size_t left = size - taken;
  char *body = malloc(left);
  if (body) phr_decode_chunked(&decoder, memcpy(body, data + taken, left), &left);
  free(body);
  return 0;
}
