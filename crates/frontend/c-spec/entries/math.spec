# SPDX-License-Identifier: Apache-2.0
# <math.h>, <complex.h> and <fenv.h>, and the builtins that count bits.

# Real functions
acos, acosf, acosl, acosh, acoshf, acoshl, asin, asinf, asinl, asinh, asinhf, asinhl, atan, atanf,
    atanl, atanh, atanhf, atanhl, cbrt, cbrtf, cbrtl, cos, cosf, cosl, cosh, coshf, coshl, erf,
    erff, erfl, erfc, erfcf, erfcl, exp, expf, expl, exp10, exp10f, exp10l, exp2, exp2f, exp2l,
    expm1, expm1f, expm1l, j0, j0f, j0l, j1, j1f, j1l, log, logf, logl, log10, log10f, log10l,
    log1p, log1pf, log1pl, log2, log2f, log2l, logb, logbf, logbl, significand, significandf,
    significandl, sin, sinf, sinl, sinh, sinhf, sinhl, sqrt, sqrtf, sqrtl, tan, tanf, tanl, tanh,
    tanhf, tanhl, tgamma, tgammaf, tgammal, y0, y0f, y0l, y1, y1f, y1l, ilogb, ilogbf, ilogbl,
    llogb, llogbf, llogbl, llrint, llrintf, llrintl, llround, llroundf, llroundl, lrint, lrintf,
    lrintl, lround, lroundf, lroundl, nextdown, nextdownf, nextdownl, nextup, nextupf, nextupl(x):
ceil, ceilf, ceill, fabs, fabsf, fabsl, floor, floorf, floorl, nearbyint, nearbyintf, nearbyintl,
    rint, rintf, rintl, round, roundf, roundl, roundeven, roundevenf, roundevenl, trunc, truncf,
    truncl(x): keeps errno
atan2, atan2f, atan2l, drem, dremf, dreml, fdim, fdimf, fdiml, fmod, fmodf, fmodl, hypot, hypotf,
    hypotl, jn, jnf, jnl, ldexp, ldexpf, ldexpl, nextafter, nextafterf, nextafterl, nexttoward,
    nexttowardf, nexttowardl, pow, powf, powl, remainder, remainderf, remainderl, scalb, scalbf,
    scalbl, scalbln, scalblnf, scalblnl, scalbn, scalbnf, scalbnl, yn, ynf, ynl(x, y):
copysign, copysignf, copysignl, fmax, fmaxf, fmaxl, fmin, fminf, fminl(x, y): keeps errno
fma, fmaf, fmal(x, y, z):
gamma, gammaf, gammal, lgamma, lgammaf, lgammal(x): sets signgam
lgamma_r, lgammaf_r, lgammal_r(x, sign): writes *sign
frexp, frexpf, frexpl, modf, modff, modfl(x, part): writes *part
remquo, remquof, remquol(x, y, quotient): writes *quotient
sincos, sincosf, sincosl(x, sine, cosine): writes *sine; writes *cosine
nan, nanf, nanl(payload): reads string payload

# Classification, to which the macros may expand
finite, finitef, finitel, isinf, isinff, isinfl, isnan, isnanf, isnanl, __finite, __finitef,
    __finitel, __fpclassify, __fpclassifyf, __fpclassifyl, __isinf, __isinff, __isinfl, __isnan,
    __isnanf, __isnanl, __issignaling, __issignalingf, __issignalingl, __signbit, __signbitf,
    __signbitl(x): keeps errno

# Complex functions
cabs, cabsf, cabsl, cacos, cacosf, cacosl, cacosh, cacoshf, cacoshl, carg, cargf, cargl, casin,
    casinf, casinl, casinh, casinhf, casinhl, catan, catanf, catanl, catanh, catanhf, catanhl, ccos,
    ccosf, ccosl, ccosh, ccoshf, ccoshl, cexp, cexpf, cexpl, clog, clogf, clogl, clog10, clog10f,
    clog10l, cproj, cprojf, cprojl, csin, csinf, csinl, csinh, csinhf, csinhl, csqrt, csqrtf,
    csqrtl, ctan, ctanf, ctanl, ctanh, ctanhf, ctanhl(z):
cimag, cimagf, cimagl, conj, conjf, conjl, creal, crealf, creall(z): keeps errno
cpow, cpowf, cpowl(z, exponent):

# The floating-point environment. FE_DFL_ENV is -1, and glibc has -2 for an environment with traps.
feclearexcept, feraiseexcept, fetestexcept, fesetexcept, fedisableexcept(exceptions):
feenableexcept(exceptions): changes rounding
fegetround, fegetexcept():
fesetround(mode): changes rounding
fegetexceptflag(flags, exceptions): writes *flags
fesetexceptflag(flags, exceptions): reads *flags
fegetenv, fegetmode, feholdexcept(state): writes *state
fesetenv, fesetmode, feupdateenv(state): changes rounding;
    when state != -1 && state != -2 { reads *state }

# GCC's builtins, without their prefix
clz, clzl, clzll, ctz, ctzl, ctzll(value): requires value != 0; returns 0..63; keeps errno
