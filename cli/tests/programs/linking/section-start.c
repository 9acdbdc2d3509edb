// expect: UNKNOWN
// output: are also used by their names
#include <assert.h>
int level __attribute__((section("settings"), used)) = 1;
extern int __start_settings;
int main(void) {
  int *volatile first = &__start_settings;
  *first = 2;
  assert(level == 1);
}
