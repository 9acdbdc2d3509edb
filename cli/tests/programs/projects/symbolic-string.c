// expect: TRUE
#include <cpa.h>
#include <string.h>
int main(void) { cpa_assert(strlen(cpa_nondet_string(3)) <= 3); }
