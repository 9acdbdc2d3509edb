// SPDX-License-Identifier: Apache-2.0
//! Results that C specifies only in part.

use c_expand::Assumption;
use c_sema::types::Type;
use c_spec::Fact;
use cfa::{Architecture, CmpOp, ExprId, HavocOrigin};

use crate::{Call, Caller, Usage};

/// How much of the result of a function C specifies.
fn specified_result(name: &str) -> Usage {
    if Fact::ClassifiesCharacter.holds_for(name) {
        Usage::Truth
    } else if Fact::Compares.holds_for(name) || Fact::ReturnsAnyOnSuccess.holds_for(name) {
        Usage::Sign
    } else {
        Usage::Value
    }
}

/// Whether GCC has a builtin for a function that returns only the sign of glibc's result.
fn may_return_sign(name: &str) -> bool {
    name == "isdigit" || Fact::Compares.holds_for(name)
}

/// 0 if `result` is 0, and otherwise an unmodelled number that agrees with `result` as far as C
/// specifies the result of the function `name`.
fn with_any_magnitude(out: &mut impl Caller, name: &str, result: ExprId) -> ExprId {
    let ty = out.exprs().ty(result);
    let (zero, non_zero) = (out.exprs().constant(ty, 0), out.exprs().truth(result));
    let origin = HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() };
    let any = out.havoc_if(non_zero, result, origin);
    let mut fits = out.exprs().truth(any);
    if specified_result(name) == Usage::Sign {
        let [one, other] = [any, result].map(|value| out.exprs().cmp(CmpOp::Lt, value, zero));
        let has_same_sign = out.exprs().cmp(CmpOp::Eq, one, other);
        fits = out.exprs().and(fits, has_same_sign);
    }
    out.exprs().ite(fits, any, result)
}

/// Adjusts `glibc`, the result that a model has computed, where C specifies only its sign or truth,
/// as for `strcmp`. If the program observes more than that, relying on glibc's value is reported as
/// an assumption. GCC's builtins for `isdigit` and the comparisons return only the sign.
pub(crate) fn unspecified_result(out: &mut impl Caller, call: &Call<'_>, glibc: ExprId) -> ExprId {
    let name = call.name;
    if !out.machine().has_glibc() && Fact::ReturnsAnyOnSuccess.holds_for(name) {
        // Success is any number that is not negative.
        let succeeds = out.exprs().outside(glibc, -1, -1);
        let origin = HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() };
        return out.havoc_if(succeeds, glibc, origin);
    }
    if call.usage <= specified_result(name) {
        return glibc;
    }
    // glibc's results depend on the byte order and on its assembly code for the processor.
    if !out.machine().has_glibc() || out.machine().architecture != Architecture::X86 {
        return with_any_magnitude(out, name, glibc);
    }
    out.rely_on(Assumption::GlibcResult(name.into()));
    if call.usage < Usage::Value || !may_return_sign(name) {
        return glibc;
    }
    let ty = out.exprs().ty(glibc);
    let [zero, minus_one] = [0, -1].map(|value| out.exprs().constant(ty, value));
    let (negative, non_zero) = (out.exprs().cmp(CmpOp::Lt, glibc, zero), out.exprs().truth(glibc));
    let non_zero = out.exprs().cast(non_zero, ty);
    let sign = out.exprs().ite(negative, minus_one, non_zero);
    let is_builtin = out.implementation_choice(name, &Type::Bool);
    let is_builtin = out.exprs().truth(is_builtin);
    out.exprs().ite(is_builtin, sign, glibc)
}
