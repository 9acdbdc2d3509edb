// expect: UNKNOWN
// output: value that 'start_screen' leaves in a variable that no file defines
// The array is in memory, and is declared only after the call.
#include <assert.h>
void start_screen(void);
static int *entry(int index);
int main(void) {
  *entry(2) = 0;
  start_screen();
  assert(*entry(2) == 0);
}
static int *entry(int index) {
  extern int colours[4];
  return &colours[index];
}
