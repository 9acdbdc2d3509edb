// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

struct parser { unsigned depth; };

static void reset(struct parser *parser) { parser->depth = 1; }

static void group(struct parser *parser) {
  if (parser->depth >= 20) return;
  parser->depth++;
  int c = getchar();
  if (c == '<') reset(parser);
  if (c == '(' || c == '<') group(parser);
  parser->depth--;
}

int main(void) {
  struct parser parser = {0};
  group(&parser);
}
