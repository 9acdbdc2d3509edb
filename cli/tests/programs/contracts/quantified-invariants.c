// expect: TRUE
// run: --enforce-contract add --apply-loop-contracts --checks default
#include <cpa.h>
typedef struct { unsigned at[256]; } vector;
void add(vector *r, const vector *b)
  cpa_requires(cpa_is_fresh(r, sizeof *r) && cpa_is_fresh(b, sizeof *b))
  cpa_assigns(*r)
  cpa_ensures(cpa_forall(k, 0, 256, r->at[k] == cpa_old(*r).at[k] + b->at[k]))
{
  for (unsigned i = 0; i < 256; i++)
    cpa_invariant(i <= 256)
    cpa_invariant(cpa_forall(k, i, 256, r->at[k] == cpa_loop_entry(*r).at[k]))
    cpa_invariant(cpa_forall(k, 0, i, r->at[k] == cpa_loop_entry(*r).at[k] + b->at[k]))
    r->at[i] += b->at[i];
}
