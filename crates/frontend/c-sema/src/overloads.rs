// SPDX-License-Identifier: Apache-2.0
//! The choice of a function by the types of its arguments, as in `<tgmath.h>` (C23 7.27): gcc's
//! `__builtin_tgmath`, and clang's attribute `overloadable`.

use std::rc::Rc;

use c_syntax::ast::ExprRef;
use cfa::{FloatTy, MachineModel};
use itertools::Itertools;

use crate::model::UnitModel;
use crate::types::{FunctionType, Type, common_arithmetic, promote};

fn function_type(cx: UnitModel<'_>, at: ExprRef) -> Option<Rc<FunctionType>> {
    if let Type::Function(ty) = cx.type_of(at) { Some(ty) } else { None }
}

/// The function that `__builtin_tgmath` selects from its first operands, and the operands that are
/// its arguments; `None` if the choice is unknown.
pub fn type_generic<'a>(
    cx: UnitModel<'_>,
    operands: &'a [ExprRef],
) -> Option<(ExprRef, &'a [ExprRef])> {
    let arity = function_type(cx, *operands.first()?)?.params.len();
    let (functions, args) = operands.split_at(operands.len().checked_sub(arity)?);
    let types: Vec<_> = functions.iter().map(|at| function_type(cx, *at)).collect::<Option<_>>()?;
    if types.iter().any(|ty| ty.params.len() != arity) {
        return None;
    }
    let generic =
        Vec::from_iter((0..arity).filter(|&at| !types.iter().map(|ty| &ty.params[at]).all_equal()));
    let (first, machine) = (*generic.first()?, cx.machine());
    let mut wanted = Type::of_format(FloatTy::F32, machine);
    for &at in &generic {
        let ty = match cx.type_of(args[at]) {
            ty if ty.integer().is_some() => Type::double(machine),
            Type::Complex(part) if !part.is_float() => Type::Complex(Type::double(machine).into()),
            ty => ty,
        };
        wanted = common_arithmetic(&wanted, &ty, machine)?;
    }
    let taking = |wanted: &Type| types.iter().position(|ty| ty.params[first] == *wanted);
    // `creal` has no real function, and `fadd`, which narrows its result, none for `float`.
    let position = taking(&wanted).or_else(|| taking(&Type::Complex(wanted.clone().into())));
    let position = position.or_else(|| {
        let holds = |ty: &Type| common_arithmetic(ty, &wanted, machine).as_ref() == Some(ty);
        types.iter().position(|ty| holds(&ty.params[first]))
    })?;
    Some((functions[position], args))
}

/// How well an argument matches a parameter, from best to worst (C++17 16.3.3.1).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Exact,
    Promotion,
    Conversion,
    Ellipsis,
}

struct Candidate {
    callee: ExprRef,
    ty: Rc<FunctionType>,
    matches: Vec<Match>,
}

/// The overloads that are best for the arguments, with their result types. Several are left if they
/// are declared repeatedly or their parameters have one representation; none if the choice is
/// unknown, because it depends on other than arithmetic types or on the kind of `char`.
pub fn best_overloads(
    cx: UnitModel<'_>,
    callees: &[ExprRef],
    args: &[ExprRef],
) -> Vec<(ExprRef, Type)> {
    let args = Vec::from_iter(args.iter().map(|arg| cx.type_of(*arg).decayed()));
    let mut viable = Vec::new();
    for &callee in callees {
        let Some(ty) = function_type(cx, callee) else { return Vec::new() };
        if ty.params.len() == args.len() || (ty.variadic && ty.params.len() < args.len()) {
            viable.push(Candidate { callee, ty, matches: Vec::new() });
        }
    }
    for (at, arg) in args.iter().enumerate() {
        if viable.iter().map(|candidate| candidate.ty.params.get(at)).all_equal() {
            continue;
        }
        for candidate in &mut viable {
            match compare(arg, candidate.ty.params.get(at), cx.machine()) {
                Some(found) => candidate.matches.push(found),
                None => return Vec::new(),
            }
        }
    }
    let is_best = |candidate: &&Candidate| {
        viable.iter().all(|other| candidate.matches.iter().zip(&other.matches).all(|(a, b)| a <= b))
    };
    viable.iter().filter(is_best).map(|best| (best.callee, best.ty.ret.clone())).collect()
}

fn compare(arg: &Type, param: Option<&Type>, machine: MachineModel) -> Option<Match> {
    let Some(param) = param else { return Some(Match::Ellipsis) };
    let is_arithmetic = |ty: &Type| ty.is_real() || matches!(ty, Type::Complex(_));
    let promoted = match arg {
        Type::Bool => Type::int(machine),
        Type::Int(ty) => Type::Int(promote(*ty, machine)),
        Type::Float(4, _) => Type::double(machine),
        _ => arg.clone(),
    };
    match arg {
        _ if !is_arithmetic(arg) || !is_arithmetic(param) => None,
        Type::Int(ty) if ty.bits == 8 && arg == param => None,
        _ if arg == param => Some(Match::Exact),
        _ if promoted == *param => Some(Match::Promotion),
        _ => Some(Match::Conversion),
    }
}
