// SPDX-License-Identifier: Apache-2.0
// Models of the functions of <math.h> that need a loop or have a second result. The others are in
// the lowering.

// Subtracts the largest power-of-two multiples of the modulus that fit; every step is exact.
double fmod(double x, double y) {
  if ((__builtin_isinf(x) || y == 0) && !__builtin_isunordered(x, y)) __set_errno(33); // EDOM
  if (!(__builtin_isfinite(x)) || __builtin_isnan(y) || y == 0) return (x * y) / (x * y);
  double rest = __builtin_fabs(x), modulus = __builtin_fabs(y);
  if (__builtin_isinf(y)) return x;
  while (rest >= modulus) {
    double multiple = modulus;
    while (multiple + multiple <= rest) multiple = multiple + multiple;
    rest = rest - multiple;
  }
  return __builtin_copysign(rest, x);
}

float fmodf(float x, float y) { return fmod(x, y); }

double modf(double x, double *integral) {
  *integral = __builtin_trunc(x);
  return __builtin_copysign(__builtin_isinf(x) ? 0 : x - *integral, x);
}

float modff(float x, float *integral) {
  *integral = __builtin_truncf(x);
  return __builtin_copysignf(__builtin_isinf(x) ? 0 : x - *integral, x);
}

// The sign of the gamma function: negative at -0 and in (-1, 0), (-3, -2), ...
static int __gamma_sign(double x) {
  if (x == 0) return __builtin_signbit(x) ? -1 : 1;
  double below = __builtin_floor(x);
  return x < 0 && x != below && __builtin_floor(below / 2) != below / 2 ? -1 : 1;
}

double lgamma(double x) {
  __set_global("signgam", __gamma_sign(x));
  __clobber_errno();
  return __unmodelled_double();
}

double lgamma_r(double x, int *sign) {
  *sign = __gamma_sign(x);
  __clobber_errno();
  return __unmodelled_double();
}

double gamma(double x) { return lgamma(x); }

float lgammaf(float x) {
  __set_global("signgam", __gamma_sign(x));
  __clobber_errno();
  return __unmodelled_float();
}

float lgammaf_r(float x, int *sign) {
  *sign = __gamma_sign(x);
  __clobber_errno();
  return __unmodelled_float();
}

float gammaf(float x) { return lgammaf(x); }

long double fabsl(long double x) { return __builtin_signbit(x) ? -x : x; }

long double copysignl(long double x, long double y) { return !__builtin_signbit(x) == !__builtin_signbit(y) ? x : -x; }
