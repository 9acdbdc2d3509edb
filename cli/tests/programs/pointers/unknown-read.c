// expect: UNKNOWN
// run: --bmc-incremental
// output: pointer from outside the program
#include <assert.h>
int x;
extern int *cursor;
int main(void) {
  int before = *cursor;
  x++;
  assert(*cursor == before);
}
