// expect: TRUE
// run: --link-as-goto-cc --function harness -std=gnu90
#include <stddef.h>
void harness(void) {
  size_t level;
  __CPROVER_assume(level <= 20);
  __CPROVER_file_local_undeclared_static_called_by_harness_part_c_classify(level);
}
