// expect: TRUE
// A function without a body keeps constants, the program's variables and the range of a Boolean.
#include <assert.h>
extern const int version;
extern _Bool is_started;
int own = 1;
void start_screen(void);
int main(void) {
  int before = version, pair[2] = {0, 0};
  start_screen();
  assert(version == before && own == 1);
  return pair[is_started];
}
