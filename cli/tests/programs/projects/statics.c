// expect: FALSE
// run: --confirm --remove-function-body __CPROVER_file_local_statics_part_c_inner --remove-function-body statics.part.c:old
// output: Confirmed:
#include <cpa.h>
int CPA_STATIC(statics_part_c, outer)(void);
int CPA_STATIC(statics_part_c, inner)(int x) { return x + 10; }
int outer(void) { return 100; }
int old(int x) { return x; }
int main(void) { cpa_assert(CPA_STATIC(statics_part_c, outer)() + outer() != 113); }
