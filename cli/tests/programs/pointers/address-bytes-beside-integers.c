// expect: UNKNOWN
// output: bits of an address
#include <assert.h>
#include <string.h>
int target;
int main(void) {
  unsigned char record[16] = {1, 2, 3};
  int *p = &target;
  memcpy(record + 8, &p, sizeof p);
  assert(record[13] < 0x50);
}
