// Duplicates a string of any length without undefined behaviour.
#include <stdlib.h>

size_t nondet_size_t(void);
char nondet_char(void);

static size_t length(const char *text) {
  const char *end = text;
  while (*end) end++;
  return end - text;
}

static char *duplicate(const char *text) {
  char *copy = malloc(length(text) + 1);
  if (!copy) return NULL;
  char *next = copy;
  while ((*next++ = *text++)) {}
  return copy;
}

int main(void) {
  size_t size = nondet_size_t();
  char *text = size ? malloc(size) : NULL;
  if (!text) return 1;
  for (size_t i = 0; i < size - 1; i++) text[i] = nondet_char();
  text[size - 1] = 0;

  free(duplicate(text));
  free(text);
}
