// expect: UNKNOWN
// run: --64 --checks assertions
// output: the memory around 'table'
// No file tells the length or the contents of the array, so the copy may read a 5.
#include <string.h>
void reach_error(void);
extern const char table[];
int main(void) {
  char copy[4];
  memcpy(copy, table, 4);
  if (copy[2] == 5) reach_error();
}
