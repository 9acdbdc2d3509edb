// SPDX-License-Identifier: Apache-2.0
//! Builtins and operators that depend on the types of their operands.

use crate::ast::{Expr, ExprRef, Query, Range};
use crate::types::Type;
use c_sema::{ObjectSize, TypeSite, best_overloads, object_size, type_generic};
use itertools::Itertools;

use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Evaluates a call of a builtin that the compiler evaluates; `None` for other functions.
    pub(super) fn compile_time(&mut self, at: ExprRef, callee: ExprRef) -> Option<Val> {
        let (unit, range) = (self.unit(), self.expr_range(at));
        let Expr::Ident(name) = *self.ast().expr(callee) else { return None };
        Some(match name.strip_prefix("__builtin_")? {
            "assume"
                if let Expr::Call(_, args) = self.ast().expr(at)
                    && let [condition] = args[..] =>
            {
                self.check_assumption(condition, range);
                Val::Void
            }
            "counted_by_ref"
                if let Expr::Call(_, args) = self.ast().expr(at)
                    && let [member] = args[..] =>
            {
                self.counter_address(member, range)
            }
            "choose_expr" if unit.chosen(at) != at => self.value(unit.chosen(at)),
            "choose_expr" | "constant_p" | "types_compatible_p" | "classify_type" => {
                self.known_constant(at, || format!("call of '{name}'"))
            }
            _ if self.before_start && unit.constant_value(at).is_some() => {
                self.known_constant(at, String::new)
            }
            "object_size" | "dynamic_object_size"
                if self.symbols.definition(self.file, name).is_none() =>
            {
                self.object_size(at, name, range)
            }
            _ => return None,
        })
    }

    /// The call `at` of `__builtin_object_size` or its dynamic variant.
    fn object_size(&mut self, at: ExprRef, name: &str, range: Range) -> Val {
        let word = self.machine.size_type();
        let least = match object_size(self.unit(), at) {
            Some(ObjectSize::Exactly(bytes)) => {
                return self.constant(bytes.into(), Type::Int(word));
            }
            Some(ObjectSize::AtLeast(bytes)) => self.exprs.constant(word, bytes.into()),
            None => return self.unmodelled(name, &Type::Int(word), range),
        };
        let any = self.unmodelled(name, &Type::Int(word), range);
        let any = self.promoted(any, range);
        let is_too_small = self.exprs.cmp(cfa::CmpOp::Lt, any, least);
        Val::Int(self.exprs.ite(is_too_small, least, any), Type::Int(word))
    }

    /// The value of the integer constant expression `at`. If the value is not known, emits an
    /// unsupported edge with the message from `describe`.
    pub(super) fn known_constant(&mut self, at: ExprRef, describe: impl FnOnce() -> String) -> Val {
        let ty = self.unit().type_of(at);
        match self.unit().constant_value(at) {
            Some(value) if ty.storage(self.machine).is_some() => self.constant(value, ty),
            _ => self.unsupported_value(describe(), self.expr_range(at)),
        }
    }

    /// `_Countof`, `_Maxof` or `_Minof`.
    pub(super) fn query_type(&mut self, at: ExprRef, query: Query) -> Val {
        let ty = &self.unit().written_type(at).expect("the model covers all expressions").ty;
        // The operand is evaluated only if its outermost length is variable.
        if let (Query::Count, Type::Vla(_, length)) = (query, ty) {
            self.evaluate_type(TypeSite::TypeName(at));
            if let Some(&length) = self.cx.lengths.get(length) {
                return Val::Int(length, Type::Int(self.machine.size_type()));
            }
        }
        self.known_constant(at, || format!("_{query:?}of of a {}", ty.describe()))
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
            type_generic(self.unit(), args)
        } else {
            let overloads = self.ast().overloads.get(&callee.0)?;
            let best = match self.binding(callee) {
                None => best_overloads(self.unit(), overloads, args),
                Some(Binding::Func(_)) => Vec::new(),
                Some(_) => return None,
            };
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
}
