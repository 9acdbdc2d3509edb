// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

struct parser { unsigned depth; };

static void group(struct parser *parser) {
  if (parser->depth >= 20) return;
  parser->depth++;
  struct parser inner = {0};
  if (getchar() == '(') group(&inner);
  parser->depth--;
}

int main(void) {
  struct parser parser = {0};
  group(&parser);
}
