// SPDX-License-Identifier: Apache-2.0
/* Parses the input as one XML document, with handlers that read what they are given. */
#include <stddef.h>
#include <stdint.h>

#include "expat.h"

static void XMLCALL start(void *sum, const XML_Char *name, const XML_Char **attributes) {
  *(unsigned *)sum += (unsigned char)name[0] + (attributes[0] != NULL);
}

static void XMLCALL end(void *sum, const XML_Char *name) { *(unsigned *)sum += (unsigned char)name[0]; }

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  unsigned sum = 0;
  if (size > 1 << 20) return 0;
  XML_Parser parser = XML_ParserCreate(NULL);
  if (!parser) return 0;
  XML_SetHashSalt(parser, 1);
  XML_SetUserData(parser, &sum);
  XML_SetElementHandler(parser, start, end);
  XML_Parse(parser, (const char *)data, (int)size, XML_TRUE);
  XML_ParserFree(parser);
  return 0;
}
