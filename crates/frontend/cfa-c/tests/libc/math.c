// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <math.h>

static const double values[] = {
    0, -0.0, 0.5, -0.5, 1.5, -1.5, 2.5, -3, 0.49999999999999994, 1e-310, 1e-40, 0x1p63, -0x1p63, INFINITY, -INFINITY, NAN};
// For the functions that take many steps or choices.
static const double few[] = {0, -2.5, 1000, INFINITY};

#define X values[i]
#define Y values[j]
#define VALUES EACH(i, values)
#define PAIRS VALUES EACH(j, values)
#define BOTH(name, ...) SEE_AS(see_double, name, __VA_ARGS__), SEE_AS(see_float, name##f, __VA_ARGS__)

static void cases(void) {
  CASE VALUES BOTH(fabs, X);
  CASE VALUES BOTH(sqrt, X);
  CASE VALUES BOTH(floor, X);
  CASE VALUES BOTH(ceil, X);
  CASE VALUES BOTH(trunc, X);
  CASE VALUES BOTH(round, X);
  CASE VALUES BOTH(rint, X);
  CASE VALUES BOTH(nearbyint, X);
  CASE VALUES BOTH(roundeven, X);
  CASE PAIRS BOTH(copysign, X, Y);
  CASE PAIRS BOTH(fmin, X, Y);
  CASE PAIRS BOTH(fmax, X, Y);
  CASE VALUES EACH(j, few) BOTH(fmod, X, few[j]);
  CASE EACH(i, few) EACH(j, few) BOTH(fdim, few[i], few[j]);
  CASE VALUES SEE(lround, X), SEE(lroundf, X);
  CASE VALUES SEE(llround, X), SEE(llroundf, X);
  CASE VALUES SEE(lrint, X), SEE(lrintf, X);
  CASE VALUES SEE(llrint, X), SEE(llrintf, X);
  CASE VALUES SEE(isnan, X), SEE(isnanf, X);
  CASE VALUES SEE(isinf, X), SEE(isinff, X);
  CASE VALUES SEE(finite, X), SEE(finitef, X);
  CASE EACH(i, few) BOTH(sin, few[i]);
  CASE EACH(i, few) BOTH(cos, few[i]);
  CASE EACH(i, few) BOTH(tan, few[i]);
  CASE EACH(i, few) BOTH(asin, few[i]);
  CASE EACH(i, few) BOTH(acos, few[i]);
  CASE EACH(i, few) BOTH(atan, few[i]);
  CASE EACH(i, few) BOTH(sinh, few[i]);
  CASE EACH(i, few) BOTH(cosh, few[i]);
  CASE EACH(i, few) BOTH(tanh, few[i]);
  CASE EACH(i, few) BOTH(asinh, few[i]);
  CASE EACH(i, few) BOTH(acosh, few[i]);
  CASE EACH(i, few) BOTH(atanh, few[i]);
  CASE EACH(i, few) BOTH(exp, few[i]);
  CASE EACH(i, few) BOTH(exp2, few[i]);
  CASE EACH(i, few) BOTH(exp10, few[i]);
  CASE EACH(i, few) BOTH(expm1, few[i]);
  CASE EACH(i, few) BOTH(log, few[i]);
  CASE EACH(i, few) BOTH(log2, few[i]);
  CASE EACH(i, few) BOTH(log10, few[i]);
  CASE EACH(i, few) BOTH(log1p, few[i]);
  CASE EACH(i, few) BOTH(logb, few[i]);
  CASE EACH(i, few) BOTH(cbrt, few[i]);
  CASE EACH(i, few) BOTH(erf, few[i]);
  CASE EACH(i, few) BOTH(erfc, few[i]);
  CASE EACH(i, few) BOTH(tgamma, few[i]);
  CASE EACH(i, few) BOTH(atan2, few[i], -2);
  CASE EACH(i, few) BOTH(pow, few[i], -2);
  CASE EACH(i, few) BOTH(hypot, few[i], -2);
  CASE EACH(i, few) BOTH(remainder, few[i], -2);
  CASE EACH(i, few) BOTH(drem, few[i], -2);
  CASE EACH(i, few) BOTH(ldexp, few[i], -2);
  CASE EACH(i, few) BOTH(scalbn, few[i], -2);
  CASE EACH(i, few) BOTH(scalbln, few[i], -2);
  CASE EACH(i, few) BOTH(nextafter, few[i], -2);
  CASE PAIRS see(isgreater(X, Y));
  CASE PAIRS see(isgreaterequal(X, Y));
  CASE PAIRS see(isless(X, Y));
  CASE PAIRS see(islessequal(X, Y));
  CASE PAIRS see(islessgreater(X, Y));
  CASE PAIRS see(isunordered(X, Y));
  CASE VALUES see(isnan(X)), see(isnan((float)X));
  CASE VALUES see(isinf(X)), see(isinf((float)X));
  CASE VALUES see(isfinite(X)), see(isfinite((float)X));
  CASE VALUES see(isnormal(X)), see(isnormal((float)X));
  CASE VALUES see(fpclassify(X)), see(fpclassify((float)X));
  CASE VALUES SEE_AS(see_double, lgamma, X), see(signgam), SEE_AS(see_float, lgammaf, X), see(signgam);
  CASE VALUES SEE_AS(see_double, gamma, X), see(signgam), SEE_AS(see_float, gammaf, X), see(signgam);
  CASE VALUES see(!signbit(X)), see(!signbit((float)X)), see(__fpclassify(X)), see(__isinf(X));
  CASE EACH(i, few) BOTH(fma, few[i], 2, 1);
  CASE BOTH(nan, ""), BOTH(nan, "5");
  CASE see_double(__builtin_inf()), see_double(HUGE_VAL), see_double(__builtin_nans(""));
  CASE see_float(__builtin_inff()), see_float(HUGE_VALF), see_float(__builtin_nansf(""));
  int sign;
  double integral;
  float single;
  CASE VALUES SEE_AS(see_double, lgamma_r, X, &sign), see(sign), SEE_AS(see_float, lgammaf_r, X, &sign), see(sign);
  CASE VALUES SEE_AS(see_double, modf, X, &integral), see_double(integral);
  CASE VALUES SEE_AS(see_float, modff, X, &single), see_float(single);
}
