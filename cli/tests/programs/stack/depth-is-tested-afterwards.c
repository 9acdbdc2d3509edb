// expect: TRUE
#include <stdio.h>

struct parser { unsigned depth; };

static void group(struct parser *parser) {
  if (++parser->depth <= 64)
    while (getchar() == '(') group(parser);
  parser->depth--;
}

int main(void) {
  struct parser parser = {0};
  group(&parser);
}
