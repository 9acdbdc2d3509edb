// expect: FALSE
// run: --64
#include <stdint.h>
int main(void) {
  uintptr_t page = 0;
  *(int *)(page * 4096) = 1;
}
