// SPDX-License-Identifier: Apache-2.0
/* Reads the events of a YAML stream up to its end or its first error. */
#include <stdint.h>
#include "yaml.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  yaml_parser_t parser;
  yaml_event_t event;
  if (!yaml_parser_initialize(&parser)) return 0;
  yaml_parser_set_input_string(&parser, data, size);
  for (int done = 0; !done && yaml_parser_parse(&parser, &event); yaml_event_delete(&event))
    done = event.type == YAML_STREAM_END_EVENT;
  yaml_parser_delete(&parser);
  return 0;
}
