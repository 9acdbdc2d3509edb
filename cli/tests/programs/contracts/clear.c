// expect: TRUE
// run: --enforce-contract clear --apply-loop-contracts
// no-output: nothing checks it
#include <cpa.h>
#include <stddef.h>
void clear(char *data, size_t size)
  cpa_requires(size <= 32 && cpa_is_fresh(data, size))
  cpa_assigns(cpa_bytes(data, size))
  cpa_ensures(cpa_forall(k, 0, size, data[k] == 0))
{
  for (size_t i = 0; i < size; i++)
    cpa_invariant(i <= size && cpa_forall(k, 0, i, data[k] == 0))
    cpa_decreases(size - i)
  {
    data[i] = 0;
  }
}
