// expect: TRUE
#include <assert.h>
int main(void) {
  const char text[] = "\x{41}B\o{103}\u{e9}\\x{";
  int caf\U000000e9 = '\x{41}', caf = 0;
  assert(sizeof text == 9 && text[2] == 'C' && text[6] == 'x' && caf\U000000e9 == 'A');
}
