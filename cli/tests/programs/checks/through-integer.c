// expect: TRUE
#include <stdint.h>
int main(void) {
  int a[2] = {0};
  return *(int *)((uintptr_t)a + sizeof(int));
}
