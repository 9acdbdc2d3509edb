// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16
float fabsf(float);
double fabs(double);
long double fabsl(long double);
struct wide { unsigned long long count : 40; };

int main(void) {
  __VERIFIER_assert(__builtin_ffsg((short)-32768) == 16 && __builtin_clrsbg((signed char)-3) == 5);
  __VERIFIER_assert(__builtin_parityg(7u) == 1 && __builtin_clrsbg(0LL) == 63);
  __VERIFIER_assert(sizeof __builtin_tgmath(fabsf, fabs, fabsl, 1.f) == 4);
  __VERIFIER_assert(__builtin_tgmath(fabsf, fabs, fabsl, -16777217) == 16777217);
  enum flag : bool { OFF, ON } flag = 2;
  __VERIFIER_assert(flag == ON);
  struct wide wide = { 0xffffffffff };
  __VERIFIER_assert(wide.count + 1 == 0 && wide.count + 1ULL == 1ULL << 40);
}
