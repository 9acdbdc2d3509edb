// SPDX-License-Identifier: Apache-2.0
// Models of the exact functions of <complex.h>.

float crealf(float _Complex z) { return __real__ z; }

float cimagf(float _Complex z) { return __imag__ z; }

float _Complex conjf(float _Complex z) { return ~z; }

double creal(double _Complex z) { return __real__ z; }

double cimag(double _Complex z) { return __imag__ z; }

double _Complex conj(double _Complex z) { return ~z; }

long double creall(long double _Complex z) { return __real__ z; }

long double cimagl(long double _Complex z) { return __imag__ z; }

long double _Complex conjl(long double _Complex z) { return ~z; }
