// SPDX-License-Identifier: Apache-2.0
//! Compile-time builtins, whose arguments are not evaluated.

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;
use c_sema::selection::Selection;

use super::{Lower, Val};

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
