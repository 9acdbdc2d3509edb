// SPDX-License-Identifier: Apache-2.0
//! Guesses how a function reports failure, from the values that it returns.
//!
//! A driver must not use an object whose initialiser has failed, and must itself free an item that
//! a container has refused. Trials test the guess for a constructor, and correct it.

use std::collections::{BTreeMap, BTreeSet};

use c_syntax::ast::{Binary, Expr, ExprRef, Stmt};
use cfa::types::Kind;

use super::effects::{Body, Definition};
use crate::unit::Unit;

/// The greatest error number that may be returned in a pointer, as in Linux.
const MAX_ERROR: i128 = 4095;

/// The results by which a function reports failure.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Failure {
    #[default]
    Unknown,
    Never,
    /// Zero, false or the null pointer.
    Zero,
    Negative,
    NotPositive,
    /// A null pointer, or a negative error number that is converted to a pointer.
    ErrorPointer,
    OtherThan(i128),
}

impl Failure {
    /// The C condition under which `result` reports failure, if the function can fail.
    pub(super) fn test(self, result: &str) -> Option<String> {
        match self {
            Self::Unknown | Self::Never => None,
            Self::Zero => Some(format!("!{result}")),
            Self::Negative => Some(format!("{result} < 0")),
            Self::NotPositive => Some(format!("{result} <= 0")),
            Self::ErrorPointer => {
                Some(format!("!{result} || (size_t){result} >= (size_t)-{MAX_ERROR}"))
            }
            Self::OtherThan(success) => Some(format!("{result} != {success}")),
        }
    }

    /// The comparison by which a protocol states success, such as ` == 0`; empty if there is none.
    pub(super) fn success(self) -> String {
        match self {
            Self::Unknown | Self::Never => String::new(),
            Self::Zero => " != 0".into(),
            Self::Negative => " >= 0".into(),
            Self::NotPositive | Self::ErrorPointer => " > 0".into(),
            Self::OtherThan(success) => format!(" == {success}"),
        }
    }

    /// The inverse of [`Failure::success`], for a result that may be a pointer.
    pub(super) fn parse(comparison: &str, is_pointer: bool) -> Option<Self> {
        Some(match comparison.replace(' ', "").as_str() {
            "!=0" => Self::Zero,
            ">=0" if !is_pointer => Self::Negative,
            ">0" if is_pointer => Self::ErrorPointer,
            ">0" => Self::NotPositive,
            other => Self::OtherThan(other.strip_prefix("==")?.parse().ok()?),
        })
    }

    /// Whether a `result` reports failure.
    pub(super) fn matches(self, result: i128) -> bool {
        match self {
            Self::Unknown | Self::Never => false,
            Self::Zero => result == 0,
            Self::Negative => result < 0,
            Self::NotPositive => result <= 0,
            Self::ErrorPointer => (-MAX_ERROR..=0).contains(&result),
            Self::OtherThan(success) => result != success,
        }
    }
}

/// How `function` reports failure, given the same for the `calls` in its body.
pub(super) fn guess<'a>(
    unit: &Unit<'a>,
    function: Definition<'a>,
    body: &Body,
    calls: &BTreeMap<ExprRef, Failure>,
) -> Failure {
    let Some(signature) = unit.signature(function.declarator) else { return Failure::Unknown };
    match signature.result.kind {
        Kind::Bool | Kind::Pointer(_) => return Failure::Zero,
        Kind::Integer(_) | Kind::Enum(..) => {}
        _ => return Failure::Never,
    }
    let results = Vec::from_iter(body.stmts.iter().filter_map(|&at| match unit.ast.stmt(at) {
        Stmt::Return(result) => *result,
        _ => None,
    }));
    let values = Vec::from_iter(results.iter().flat_map(|&at| alternatives(unit, body, at)));
    let constants =
        BTreeSet::from_iter(values.iter().filter_map(|&at| unit.model.constant_value(at)));
    let is_signed = signature.result.standard_integer().is_none_or(|integer| integer.ty.signed);
    if is_signed && constants.first().is_some_and(|&least| least < 0) {
        return Failure::Negative;
    }
    let mut inherited = values.iter().filter_map(|at| calls.get(at).copied());
    if let Some(failure) = inherited.rfind(|&it| it != Failure::Never && it != Failure::Unknown) {
        return failure;
    }
    let end = end_of_work(unit, body);
    let Some(&last) = results.iter().find(|&&at| unit.ast.expr_range(at).1 >= end) else {
        return Failure::Unknown;
    };
    match (unit.model.constant_value(last), unit.ast.expr(last)) {
        (Some(_), _) if results.len() == 1 => Failure::Never,
        (Some(success), _) => Failure::OtherThan(success),
        (None, Expr::Binary(Binary::Ne, ..)) => Failure::Zero,
        (None, _) if results.len() == 1 && calls.get(&last) == Some(&Failure::Never) => {
            Failure::Never
        }
        // Error codes are greater than a truth value.
        (None, _) if constants.contains(&0) && constants.last() > Some(&1) => Failure::OtherThan(0),
        (None, _) => Failure::Unknown,
    }
}

/// The expressions whose value `result` may have: the arms of `?:`, or what a variable is assigned.
fn alternatives(unit: &Unit<'_>, body: &Body, result: ExprRef) -> Vec<ExprRef> {
    if let Expr::Cond(_, Some(yes), no) = *unit.ast.expr(result) {
        return vec![yes, no];
    }
    let Some(variable) = unit.model.resolve(result) else { return vec![result] };
    let assigned = body.exprs.iter().filter_map(|&at| match *unit.ast.expr(at) {
        Expr::Assign(None, target, value) if unit.model.resolve(target) == Some(variable) => {
            Some(value)
        }
        _ => None,
    });
    assigned.chain(unit.model.declaration(variable).initialiser).chain([result]).collect()
}

/// The source offset after which a `return` reports success: the end of the last assignment before
/// any label, or of a later test that only returns or cleans up.
fn end_of_work(unit: &Unit<'_>, body: &Body) -> u32 {
    let ast = unit.ast;
    let label = body.stmts.iter().find(|&&at| matches!(ast.stmt(at), Stmt::Labeled(..)));
    let limit = label.map_or(u32::MAX, |&at| ast.stmt_range(at).0);
    // Resetting something to a constant, such as `errno`, is typical of a failure too.
    let is_work = |at: &&ExprRef| match *ast.expr(**at) {
        Expr::Assign(_, _, value) => {
            unit.model.constant_value(value).is_none()
                && unit.model.is_null_pointer(value) != Some(true)
        }
        _ => false,
    };
    let ends = body.exprs.iter().filter(is_work).map(|&at| ast.expr_range(at).1);
    let work = ends.filter(|&end| end < limit).max().unwrap_or(0);
    let later_tests = body.stmts.iter().filter_map(|&at| match ast.stmt(at) {
        Stmt::If(arms, _) => arms.last().map(|&(_, then)| ast.stmt_range(then)),
        _ => None,
    });
    let later_tests = later_tests.filter(|&(start, end)| work <= start && end <= limit);
    later_tests.map(|(_, end)| end + 1).max().unwrap_or(work)
}
