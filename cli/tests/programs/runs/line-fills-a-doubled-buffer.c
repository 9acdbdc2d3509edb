// expect: FALSE
// run: --steplimit 600M
// output: line[length]
// Only a line that fills the buffer exactly leaves no room for the terminator.
#include <stdio.h>
#include <stdlib.h>

int main(void) {
  size_t capacity = 0, length = 0;
  char *line = NULL;
  for (int next; (next = getchar()) != EOF && next != '\n'; line[length++] = next) {
    if (length == capacity && !(line = realloc(line, capacity = capacity ? 2 * capacity : 2048))) return 1;
  }
  if (line) line[length] = 0;
  return 0;
}
