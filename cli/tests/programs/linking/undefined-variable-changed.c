// expect: UNKNOWN
// output: value that 'start_screen' leaves in a variable that no file defines
// A function without a body may set a variable of its own library.
#include <assert.h>
extern int columns;
void start_screen(void);
int main(void) {
  if (columns) return 0;
  start_screen();
  assert(!columns);
}
