// expect: FALSE
// run: --64
// output: out-of-bounds-write
#include <string.h>
struct { char names[2][8]; long secret; } table;
int main(void) {
  strcpy(table.names[2], "guest");
  return 0;
}
