// SPDX-License-Identifier: Apache-2.0
//! The functions of `<math.h>` that the lowering does not expand, and the builtins that count bits.

use c_spec::Fact;
use libc::{EDOM, ERANGE};

use crate::call::{Call, Errno, Outcome};
use crate::host;
use crate::library::{Definition, Parameters, function};

/// The work of one call of a mathematical function, in instructions.
const WORK: u64 = 15;

/// Builds the table of the mathematical functions, each for `double` and for `float`, followed by
/// further definitions.
macro_rules! table {
    (unary { $($unary:literal => $f:expr,)* } binary { $($binary:literal => $g:expr,)* } $($other:expr,)*) => {
        &[
            $(function($unary, |call| double(call, $unary, 1, $f(call.double(0)))),
              function(concat!($unary, "f"), |call| float(call, $unary, 1, $f(call.double(0)))),)*
            $(function($binary, |call| double(call, $binary, 2, $g(call.double(0), call.double(1)))),
              function(concat!($binary, "f"), |call| float(call, $binary, 2, $g(call.double(0), call.double(1)))),)*
            $($other,)*
        ]
    };
}

pub(crate) const FUNCTIONS: &[Definition] = table! {
    unary {
        "sin" => f64::sin, "cos" => f64::cos, "tan" => f64::tan,
        "asin" => f64::asin, "acos" => f64::acos, "atan" => f64::atan,
        "sinh" => f64::sinh, "cosh" => f64::cosh, "tanh" => f64::tanh,
        "asinh" => host::asinh, "acosh" => host::acosh, "atanh" => host::atanh,
        "sqrt" => f64::sqrt, "exp" => f64::exp, "exp2" => f64::exp2, "expm1" => f64::exp_m1, "cbrt" => f64::cbrt,
        "exp10" => host::exp10,
        "log" => f64::ln, "log2" => f64::log2, "log10" => f64::log10, "log1p" => f64::ln_1p,
        "logb" => host::logb, "erf" => host::erf, "erfc" => host::erfc, "tgamma" => host::tgamma,
    }
    binary {
        "pow" => f64::powf, "atan2" => f64::atan2, "hypot" => f64::hypot,
        "fmod" => std::ops::Rem::rem, "remainder" => host::remainder, "drem" => host::remainder,
    }
    function("nextafter", |call| Ok(host::nextafter(call.double(0), call.double(1)).to_bits())),
    function("nextafterf", |call| Ok(host::nextafterf(call.double(0) as f32, call.double(1) as f32).to_bits().into())),
    function("fma", |call| Ok(call.double(0).mul_add(call.double(1), call.double(2)).to_bits())),
    function("fmaf", |call| {
        let [x, y, z] = [0, 1, 2].map(|position| call.double(position) as f32);
        Ok(x.mul_add(y, z).to_bits().into())
    }),
    function("lgamma", |call| log_gamma(call).and_then(|result| double(call, "lgamma", 1, result))),
    function("lgammaf", |call| log_gamma(call).and_then(|result| float(call, "lgamma", 1, result))),
    function("scalbln", |call| double(call, "ldexp", 1, scale_by_long(call))),
    function("scalblnf", |call| float(call, "ldexp", 1, scale_by_long(call))),
    function("ldexp scalbn", |call| double(call, "ldexp", 1, host::ldexp(call.double(0), call.int(1)))),
    function("ldexpf scalbnf", |call| float(call, "ldexp", 1, host::ldexp(call.double(0), call.int(1)))),
    function("frexp", |call| {
        let (fraction, exponent) = host::split_exponent(call.double(0));
        call.store(call.argument(1), 4, exponent as u64)?;
        Ok(fraction.to_bits())
    }),
    function("modf", |call| {
        let value = call.double(0);
        call.store(call.argument(1), 8, value.trunc().to_bits())?;
        Ok(if value.is_infinite() { 0.0 } else { value.fract() }.copysign(value).to_bits())
    }),
    function("bswap16", |call| Ok((call.argument(0) as u16).swap_bytes().into())),
    function("bswap32", |call| Ok((call.argument(0) as u32).swap_bytes().into())),
    function("bswap64", |call| Ok(call.argument(0).swap_bytes())),
    function("htons ntohs", |call| Ok((call.argument(0) as u16).swap_bytes().into())),
    function("htonl ntohl", |call| Ok((call.argument(0) as u32).swap_bytes().into())),
    function("popcount", |call| Ok((call.argument(0) as u32).count_ones().into())),
    function("popcountl popcountll", |call| Ok(call.argument(0).count_ones().into())),
    function("parity", |call| Ok(((call.argument(0) as u32).count_ones() % 2).into())),
    function("parityl parityll", |call| Ok((call.argument(0).count_ones() % 2).into())),
    function("ffs", |call| Ok(first_set((call.argument(0) as u32).into()))),
    function("ffsl ffsll", |call| Ok(first_set(call.argument(0)))),
    function("clz", |call| Ok(call.int(0).leading_zeros().into())).taking(Parameters::Int),
    function("clzl clzll", |call| Ok(call.argument(0).leading_zeros().into())),
    function("clrsb", |call| Ok(redundant_sign_bits(call.int(0).into()) - 32)),
    function("clrsbl clrsbll", |call| Ok(redundant_sign_bits(call.argument(0) as i64))),
    function("ctz", |call| Ok(call.int(0).trailing_zeros().into())).taking(Parameters::Int),
    function("ctzl ctzll", |call| Ok(call.argument(0).trailing_zeros().into())),
};

/// Finishes a call of the mathematical function `name`, which has `count` floating-point arguments.
/// Sets `errno` if `result` indicates a domain or range error (C17 7.12.1), and returns the bits of
/// `result`.
fn double(call: &mut Call<'_>, name: &str, count: usize, result: f64) -> Outcome {
    call.machine.charge(WORK);
    let underflows = result == 0.0 && call.double(0) != 0.0 && Fact::NeverZero.holds_for(name);
    let is_error = !result.is_finite() && name != "logb" || underflows;
    if is_error && (0..count).all(|position| call.double(position).is_finite()) {
        call.set_errno(Errno(if result.is_nan() { EDOM } else { ERANGE }))?;
    }
    Ok(result.to_bits())
}

fn float(call: &mut Call<'_>, name: &str, count: usize, result: f64) -> Outcome {
    double(call, name, count, (result as f32).into())?;
    Ok((result as f32).to_bits().into())
}

/// The value of `lgamma`, which leaves the sign in `signgam`.
fn log_gamma(call: &mut Call<'_>) -> Outcome<f64> {
    let mut sign = 0;
    let result = host::lgamma_r(call.double(0), &mut sign);
    if call.is_left_to_library("signgam") {
        call.set_variable("signgam", 4, sign as u64)?;
    }
    Ok(result)
}

fn scale_by_long(call: &Call<'_>) -> f64 {
    let exponent = (call.argument(1) as i64).clamp(i32::MIN.into(), i32::MAX.into());
    host::ldexp(call.double(0), exponent as i32)
}

fn redundant_sign_bits(value: i64) -> u64 {
    (value.leading_zeros() + value.leading_ones() - 1).into()
}

fn first_set(bits: u64) -> u64 {
    if bits == 0 { 0 } else { u64::from(bits.trailing_zeros()) + 1 }
}
