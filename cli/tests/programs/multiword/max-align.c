// expect: TRUE
// run: --64
#include <stddef.h>
void reach_error(void);
int main(void) { if (_Alignof(max_align_t) < 8) reach_error(); return 0; }
