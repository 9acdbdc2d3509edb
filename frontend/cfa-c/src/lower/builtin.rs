// SPDX-License-Identifier: Apache-2.0
//! Builtins and operators that depend on the types of their operands.

use crate::ast::{Expr, ExprRef, Query, Range, TypeSpec};
use crate::types::Type;
use c_expand::Emitter;
use c_sema::declarations::Declarations;
use c_sema::overloads::{best_overloads, type_generic};
use c_sema::selection::Selection;
use itertools::Itertools;

use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Evaluates a compile-time builtin; `None` for other functions.
    pub(super) fn compile_time(
        &mut self,
        name: &str,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        Some(match (name, args) {
            ("__builtin_choose_expr", [cond, yes, no]) => match self.constant_value(*cond) {
                Some(0) => self.value(*no),
                Some(_) => self.value(*yes),
                None => self.unsupported_value(format!("call of '{name}'"), range),
            },
            ("__builtin_constant_p", [arg]) => {
                let known = i128::from(
                    self.constant_value(*arg).is_some()
                        && !self.has_effects(|lower| lower.discard(*arg)),
                );
                self.constant(known, Type::int(self.machine))
            }
            ("__builtin_types_compatible_p", [left, right]) => {
                self.compatible(*left, *right, range)
            }
            // The values of GCC's `enum type_class`, after the default argument promotions.
            ("__builtin_classify_type", [arg]) => {
                let class = match self.type_of(*arg).decayed() {
                    Type::Bool | Type::Int(_) | Type::Int128 { .. } => 1,
                    Type::Pointer(_) => 5,
                    Type::BitInt(_) => 18,
                    Type::Float(..) => 8,
                    Type::Complex(_) => 9,
                    Type::Record(index) => 12 + i128::from(self.records[index].union),
                    _ => return Some(self.unsupported_value(format!("call of '{name}'"), range)),
                };
                self.constant(class, Type::int(self.machine))
            }
            // The result depends on the optimisation level.
            ("__builtin_object_size" | "__builtin_dynamic_object_size", [_, _]) => {
                let ty = Type::Int(self.machine.size_type());
                self.unmodelled(name, &ty, range)
            }
            _ => return None,
        })
    }

    /// `_Countof`, `_Maxof` or `_Minof`.
    pub(super) fn query_type(&mut self, query: Query, spec: &'a TypeSpec<'a>, range: Range) -> Val {
        let (ty, size_type) = (self.spec_type(spec), Type::Int(self.machine.size_type()));
        match (query, &ty, self.limit_of(query, &ty)) {
            (Query::Count, Type::Array(_, Some(length)), _) => {
                self.constant((*length).into(), size_type)
            }
            (Query::Count, Type::Vla(_, length), _) => Val::Int(*length, size_type),
            (Query::Max | Query::Min, _, Some(limit)) => self.constant(limit, ty),
            _ => self.unsupported_value(format!("_{query:?}of of a {}", ty.describe()), range),
        }
    }

    /// A call of `__builtin_tgmath` or of an overloaded function; `None` for other calls.
    pub(super) fn overloaded_call(
        &mut self,
        callee: ExprRef,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        let Expr::Ident(name) = *self.ast().expr(callee) else { return None };
        let chosen = if name == "__builtin_tgmath" {
            type_generic(self, args)
        } else {
            let overloads = self.ast().overloads.get(&callee.0)?;
            let best = match self.lookup(name) {
                None => best_overloads(self, overloads, args),
                Some(Binding::Func(_)) => Vec::new(),
                Some(_) => return None,
            };
            // An overload that only computes a type has no body.
            if self.unevaluated_at.is_some()
                && let Ok(ty) = best.iter().map(|(_, ty)| ty).all_equal_value()
                && (ty.is_real() || ty.is_multiword())
            {
                return Some(self.emitter(range).unmodelled(name, ty));
            }
            let defined = |&(at, _): &(ExprRef, Type)| match *self.ast().expr(at) {
                Expr::Ident(name) => self.symbols.definition(self.file, name).map(|_| (name, at)),
                _ => None,
            };
            let defined = best.iter().filter_map(defined).unique_by(|(name, _)| *name);
            defined.exactly_one().ok().map(|(_, at)| (at, args))
        };
        Some(match chosen {
            Some((function, args)) => self.call(function, args, range),
            None => self.unsupported_value(format!("the choice of a function for '{name}'"), range),
        })
    }

    /// `__builtin_types_compatible_p`, whose operands the pre-pass wraps in `sizeof`.
    fn compatible(&mut self, left: ExprRef, right: ExprRef, range: Range) -> Val {
        let mut of = |at| match self.ast().expr(at) {
            Expr::SizeofType(name) => Some(self.full_type(name)),
            _ => None,
        };
        let answer = of(left).zip(of(right)).and_then(|(left, right)| {
            c_sema::compatibility::are_compatible(
                (&left.0, &left.1),
                (&right.0, &right.1),
                self.machine,
            )
        });
        match answer {
            Some(answer) => self.constant(i128::from(answer), Type::int(self.machine)),
            None => self.unsupported_value("call of '__builtin_types_compatible_p'", range),
        }
    }
}
