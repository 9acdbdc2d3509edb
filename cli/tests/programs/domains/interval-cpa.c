// expect: TRUE
// run: --preset value-nocegar --option CompositeCPA.cpas=interval
#include <assert.h>
int more(void);
int main(void) {
  int level = 0;
  while (more())
    if (level < 100) level++;
  assert(level <= 100);
}
