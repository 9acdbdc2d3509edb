// expect: TRUE
// run: --64 --enforce-contract scan --replace-call-with-contract step --apply-loop-contracts --function harness
// CBMC 6.6 with --dfcc proves it in 6 s. The contracts of coreJSON have this shape.
#include <stdbool.h>
#include <stddef.h>
bool is_cursor(const char *text, size_t *at, size_t end) {
  return end > 0 && __CPROVER_is_fresh(text, end) && __CPROVER_is_fresh(at, sizeof *at);
}
bool has_advanced(size_t now, size_t before, size_t end) { return now >= before && (before < end ? now <= end : now == before); }
bool step(const char *text, size_t *at, size_t end)
  __CPROVER_requires(is_cursor(text, at, end))
  __CPROVER_assigns(*at)
  __CPROVER_ensures(has_advanced(*at, __CPROVER_old(*at), end))
  __CPROVER_ensures(!__CPROVER_return_value || *at > __CPROVER_old(*at));
void scan(const char *text, size_t *at, size_t end)
  __CPROVER_requires(is_cursor(text, at, end))
  __CPROVER_assigns(*at)
  __CPROVER_ensures(has_advanced(*at, __CPROVER_old(*at), end))
{
  size_t i = *at;
  if (i >= end) return;
  while (i < end)
    __CPROVER_assigns(i)
    __CPROVER_loop_invariant(*at <= i && i <= end)
    __CPROVER_decreases(end - i)
  {
    if (text[i] == ';' || !step(text, &i, end)) break;
  }
  *at = i;
}
void harness(void) { const char *text; size_t *at, end; scan(text, at, end); }
