// expect: TRUE
#include <assert.h>
long static unsigned const long int wide;
char static signed negative = -1;
unsigned typedef char byte;
long _Alignas(16) unsigned aligned;
unsigned static _BitInt(3) seven = 7;
long inline static int widen(short register unsigned x) { return x; }
int main(void) {
  unsigned static int calls;
  double static long precise;
  assert(calls - 1 > 0 && aligned - 1 > 0 && negative < 0 && (byte)-1 == 255 && seven == 7);
  assert(widen(-1) == 65535 && sizeof precise == sizeof(long double));
  assert(_Generic(&wide, const unsigned long long *: 1, default: 0));
}
