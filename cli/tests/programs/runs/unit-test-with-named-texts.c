// expect: FALSE
// run: --vary count_names --vary count_words --vary count_lines
// output: 3 violations:
// The texts are in an array, in a constant array and behind a pointer. Each end belongs to its varied text.
#include <assert.h>
#include <string.h>

#define COUNTER(name, separator)                              \
  static int name(const char *text, const char *end) {        \
    const char *starts[2] = {text};                           \
    int count = 1;                                            \
    for (; text < end; text++)                                \
      if (*text == separator) starts[count++] = text + 1;     \
    return count;                                             \
  }
COUNTER(count_names, ',')
COUNTER(count_words, ' ')
COUNTER(count_lines, '\n')

static char names[] = "a,bc";
static const char words[] = "a " "bc";

int main(void) {
  const char *lines = "a\nbc", *end = names + 4;
  assert(count_names(names, end) == 2);
  assert(count_words(words, words + sizeof words - 1) == 2);
  assert(count_lines(lines, lines + strlen(lines)) == 2);
}
