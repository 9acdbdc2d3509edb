// SPDX-License-Identifier: Apache-2.0
// `__int128`, `long double`, rounding modes, complex numbers and vectors on pseudo-random operands.
#include "observe.h"
#include <complex.h>
#include <fenv.h>
#include <float.h>
#include <math.h>

typedef unsigned __int128 u128;
typedef __int128 i128;
typedef int ints __attribute__((vector_size(16)));
typedef unsigned char bytes __attribute__((vector_size(16)));
typedef float floats __attribute__((vector_size(16)));

static unsigned long state = 88172645463325252, hash;
static unsigned long next(void) { return state ^= state << 13, state ^= state >> 7, state ^= state << 17; }

// Long runs of equal bits provoke carries and ties.
static unsigned long word(void) {
  unsigned long r = next(), s = next();
  unsigned long kinds[] = {0, -1, s, s, s >> r % 64, s << r % 64, 1ul << r % 64, -1ul << r % 64};
  return kinds[r >> 61];
}
static u128 integer(void) {
  u128 high = word();
  return high << 64 | word();
}
static long double real(void) {
  static const short centres[] = {0, 0x7fff, 0x3fff, 0x3fff, 0x403e, 0x407e, 0x3c00, 0x43fe, 0x3f80};
  unsigned long r = next();
  int exponent = centres[r % 9] + (r & 16 ? 0 : (r >> 8) % 140 - 70) & 0x7fff;
  union { long double number; unsigned long words[2]; } u;
  u.words[0] = exponent ? word() | 1ul << 63 : word() >> 1;
  u.words[1] = exponent | r >> 63 << 15;
  return u.number;
}

static void mix(u128 x) {
  hash = (hash ^ hash >> 29) * 1099511628211 + (unsigned long)x;
  hash = (hash ^ hash >> 29) * 1099511628211 + (unsigned long)(x >> 64);
}
static void mix_real(long double x) {
  union { u128 bits; long double number; } u = {0};
  u.number = x == x ? x : 42;
  mix(u.bits << 48);
}
static void mix_complex(long double complex z) { mix_real(__real__ z), mix_real(__imag__ z); }

static int turn, mode;
#define REPEAT for (turn = 0; turn < 500 || (see(hash), 0); turn++)
#define MODES for (mode = 0; mode < 4 && !fesetround(mode << 10); mode++) REPEAT
#define COMPARE mix(a < b), mix(a <= b), mix(a > b), mix(a >= b), mix(a == b), mix(a != b), mix(!a)
#define INTEGERS(T) REPEAT { T a = integer(), b = integer(); int n = next() % 128; COMPARE; \
  mix(a + b), mix(a - b), mix(a * b), mix(a & b), mix(a | b), mix(a ^ b), mix(~a), mix(-a); \
  mix(a << n), mix(a >> n), mix(a ?: n), mix(n & 1 ? a : -n), mix(a++), mix(--a), mix((short)a); \
  if (b && b != -1) mix(a / b), mix(a %= b); }
#define REALS(T) MODES { T a = real(), b = real(); COMPARE; \
  mix_real(a + b), mix_real(a - b), mix_real(a * b), mix_real(a / b), mix_real(-a); }
#define CONVERT(T) MODES { u128 n = integer(); T a = real(); \
  mix_real((T)n), mix_real((T)(i128)n), mix_real((T)(long)n), mix_real((T)(int)n), mix_real((float)a); \
  if (a > -1e38 && a < 1e38) mix((i128)a); \
  if (a > -1 && a < 1e19) mix((unsigned long)a); }
#define CHECKED(f) mix(f(a, b, &r)), mix(r), mix(f##_p(a, b, r)), mix(f##_p(a, b, field.bits))
#define OVERFLOW(A, B, R) REPEAT { A a = integer(); B b = integer(); R r; struct { int bits : 5; } field = {0}; \
  CHECKED(__builtin_add_overflow), CHECKED(__builtin_sub_overflow), CHECKED(__builtin_mul_overflow); }
#define PARTS(s) mix_real(CALL(creal##s, 1 + 2 * I)), mix_real(CALL(cimag##s, 3.5 - I)), mix_complex(CALL(conj##s, I)), see(hash)

static const long double constants[] = {0.1L, 1 / 3.0L, LDBL_MAX, LDBL_TRUE_MIN, DBL_MAX, -0.0L, HUGE_VALL, 1 ? 2 : 3.0L};

static void cases(void) {
  CASE INTEGERS(u128)
  CASE INTEGERS(i128)
  CASE REALS(long double)
  CASE REALS(double)
  CASE REALS(float)
  CASE CONVERT(long double)
  CASE CONVERT(double)
  CASE CONVERT(float)
  CASE OVERFLOW(long, unsigned long, int)
  CASE OVERFLOW(long, long, long)
  CASE OVERFLOW(unsigned long, unsigned, unsigned long)
  CASE OVERFLOW(int, short, int)
  CASE OVERFLOW(i128, u128, i128)
  CASE OVERFLOW(i128, long, u128)
  CASE EACH(i, constants) mix_real(constants[i]), see(hash);
  CASE SEE(fegetround), SEE(fesetround, FE_UPWARD), SEE(fesetround, 1), SEE(fegetround);
  CASE MODES { double a = real(); mix_real(rint(a)), mix_real(nearbyintf(a)); }
  CASE REPEAT mix(__builtin_bswap128(integer()));
  CASE REPEAT {
    long double a = real(), b = real();
    mix(fpclassify(a)), mix(isinf(a)), mix(!signbit(a)), mix(isless(a, b)), mix(isunordered(a, b));
    mix_real(CALL(fabsl, a)), mix_real(CALL(copysignl, a, b));
  }
  CASE PARTS(f), PARTS(), PARTS(l);
  CASE REPEAT {
    double x = (long)word(), y = (int)word();
    double complex a = CMPLX(x, y), b = y - x * I;
    mix_complex(a + b), mix_complex(x - b), mix_complex(a * b), mix_complex(a / 3), mix(a == ~b), mix(!a);
  }
  CASE REPEAT {
    ints a = (ints)integer(), b = {turn, 2, -3};
    mix((u128)(a + b * 3)), mix((u128)(a < b)), mix((u128)(~(bytes)a >> 3)), mix(a[turn & 3]);
    mix((u128)__builtin_shuffle(a, b, a)), mix((u128)-((floats){turn, 1} / 3));
  }
}
