// expect: TRUE
#include <assert.h>
#include <limits.h>
#include <stdlib.h>

void free_sized(void *, size_t);
unsigned uabs(int);
unsigned long long ullabs(long long);
int main(void) {
  free_sized(malloc(8), 8);
  assert(uabs(INT_MIN) == 1u << 31 && uabs(-3) == 3 && ullabs(LLONG_MIN) == 1ull << 63);
}
