#include <math.h>
#include <stdio.h>

static double folded = 0.0 / 0.0;

static void show(double value) {
  union { double real; unsigned long bits; } wide = {value};
  union { float real; unsigned bits; } narrow = {value};
  printf("%f %lx %f %x\n", value, wide.bits, narrow.real, narrow.bits);
}

int main(void) {
  double zero = 0, infinity = INFINITY;
  float small_zero = 0;
  union { unsigned long bits; double real; } payload = {0xfff123456789abcd};
  double values[] = {zero / zero, -(zero / zero), infinity - infinity, zero * infinity, NAN, folded,
                     0.0 / 0.0, -(0.0f / 0.0f), 0.0L / 0.0L, fma(zero, infinity, 1),
                     small_zero / small_zero, payload.real, sqrt(zero - 1), log(zero - 1),
                     acosh(zero), atanh(zero + 2), asin(zero + 2), fmod(1, zero)};
  for (int i = 0; i < sizeof values / sizeof *values; i++) {
    show(values[i]);
    show(values[i] + 1);
    show(1 - values[i]);
    show(values[i] / values[1]);
    show(floor(values[i]));
  }
  show(fma(0.1, 10, -1) + fmaf(0.1f, 10, -1));
  show(exp10(3) + drem(7, 2) + scalbln(1, 5) + scalblnf(1, -(1L << 40)) + nextafterf(1, 2));
  show(lgamma(-0.5) + lgammaf(1));
  show((lgamma(-0.5), signgam));
}
