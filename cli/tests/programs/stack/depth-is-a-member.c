// expect: TRUE
#include <stdio.h>

struct parser { int last; unsigned long depth; };
static int value(struct parser *parser);

static int list(struct parser *parser) {
  if (parser->depth >= 1000) return 0;
  parser->depth++;
  while (getchar() == ',')
    if (!value(parser)) return 0;
  parser->depth--;
  return 1;
}

static int value(struct parser *parser) {
  parser->last = getchar();
  return parser->last == '[' ? list(parser) : 1;
}

int main(void) {
  struct parser parser = {0, 0};
  return value(&parser);
}
