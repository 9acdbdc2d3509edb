// expect: TRUE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char room[16];
  char *p = (char *)(((uintptr_t)room + 7) & ~(uintptr_t)7);
  assert(p >= room && p < room + 8);
}
