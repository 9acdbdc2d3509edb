// expect: TRUE
// run: --64 --enforce-contract last --function harness
// CBMC 6.6 with --dfcc proves it. All contracts of coreJSON join their predicates with &.
#include <stdbool.h>
#include <stddef.h>
bool is_text(const char *text, size_t length) {
  return (length > 0) & (length <= 64) & __CPROVER_is_fresh(text, length);
}
char last(const char *text, size_t length)
  __CPROVER_requires(is_text(text, length))
  __CPROVER_assigns()
{
  return text[length - 1];
}
void harness(void) { const char *text; size_t length; last(text, length); }
