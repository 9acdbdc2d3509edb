// expect: FALSE
// run: -funsigned-char --confirm
// output: Confirmed:
#include <cpa.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
_Static_assert((char)-1 > 0, "");
struct { char bits : 2; } field = {3};
int main(void) {
  const char text[] = "a\xff";
  if ('\xff' == 255 && "\xfe"[0] == 254 && text[1] == CHAR_MAX && (int8_t)text[1] == -1 &&
      *strchr(text, -1) == 255 && field.bits == 3 && (__typeof__(*""))-1 > 0)
    cpa_assert(cpa_nondet_char() != 200);
}
