// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16 clang
enum { BITS = 12 };
typedef unsigned _BitInt(BITS) sample;
struct packet { char tag; _BitInt(17) wide; unsigned _BitInt(12) field : 5; };
static _BitInt(4) halved(_BitInt(4) x) { return x / 2wb; }

int main(void) {
  sample s = 4095;
  __VERIFIER_assert(s + 1 == 4096 && s + 1uwb == 0 && ++s == 0 && --s == 4095 && ~s == 0 && -s == 1);
  __VERIFIER_assert(sizeof(s + s) == 2 && s << 4 == 0xff0 && s >> 11 == 1 && s > -1 && !(s > -1wb));
  __VERIFIER_assert(sizeof 255uwb == 1 && sizeof 255wb == 2 && sizeof(_BitInt(33)) == 8);
  __VERIFIER_assert((_BitInt(4))9 == -7 && halved(-7) == -3 && (_BitInt(5))-3.9 == -3 && (double)s == 4095);
  __VERIFIER_assert(_Generic((_BitInt(32))1 + 1, int: 1, default: 0) && _Generic(1 ? s : 1wb, sample: 1, default: 0));
  unsigned _BitInt(40) big = 0xffffffffffuwb;
  __VERIFIER_assert(big + 1 == 0 && big + 1LL == 1LL << 40 && big * big == 1 && (__int128)big == big);
  struct packet packet = { 1, -65536, 31 };
  packet.field++;
  __VERIFIER_assert(sizeof packet == 12 && packet.wide == -65536 && packet.field == 0);
  union { unsigned short bytes; sample value; } overlay = { 0x0fff };
  int table[8uwb] = { [7] = 1 };
  __VERIFIER_assert(overlay.value == 4095 && table[(unsigned _BitInt(3))15] && *(table + 7wb));
  __VERIFIER_assert((sample)(unsigned __int128)0x1001 == 1);
  _BitInt(6) sum;
  __VERIFIER_assert(__builtin_add_overflow(31, 1, &sum) && sum == -32);
  switch (s) {
  case 4095uwb: return 0;
  }
  __VERIFIER_assert(0);
}
