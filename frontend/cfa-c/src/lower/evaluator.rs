// SPDX-License-Identifier: Apache-2.0
//! The lowering as the evaluator of the expressions that types depend on.

use c_sema::declarations::Declarations;
use c_sema::environment::{CHECK_THE_MODEL, Environment, Evaluator, Tables};
use cfa::{IntTy, Options};

use crate::ast::{Ast, ExprRef, Param, TypeName};
use crate::layout::Record;
use crate::types::{FunctionType, Type};

use super::assumptions::Assumption;
use super::lvalue::Place;
use super::{Binding, Lower, Scope, Val};

impl<'a> Environment<'a> for Lower<'a> {
    type Binding = Binding;

    fn options(&self) -> &Options {
        self.options
    }

    fn file(&self) -> usize {
        self.file
    }

    fn ast(&self) -> &'a Ast<'a> {
        Lower::ast(self)
    }

    fn state(&self) -> (&[Record], &[Scope<'a>], &Tables) {
        (&self.records, &self.scopes, &self.tables)
    }

    fn state_mut(&mut self) -> (&mut Vec<Record>, &mut [Scope<'a>], &mut Tables) {
        (&mut self.records, &mut self.scopes, &mut self.tables)
    }
}

impl<'a> Evaluator<'a> for Lower<'a> {
    fn typedef(&self, name: &str) -> Option<Type> {
        if let Binding::Typedef(ty) = self.lookup(name)? { Some(ty.clone()) } else { None }
    }

    fn bind_enumerator(&mut self, name: &'a str, value: Option<i128>, ty: Type) {
        let binding = match value {
            Some(value) => Binding::Const(value, ty),
            None => Binding::Opaque(ty),
        };
        self.bind(name, binding, None);
    }

    fn typed_constant(&mut self, at: ExprRef) -> Option<(i128, IntTy)> {
        let Val::Int(expr, _) = self.unevaluated(|lower| lower.value(at)) else { return None };
        Some((self.exprs.as_const(expr)?, self.exprs.ty(expr)))
    }

    fn converted_constant(&mut self, at: ExprRef, to: &Type) -> Option<i128> {
        to.storage(self.machine)?;
        let bits = self.unevaluated(|lower| lower.initial_value(at, to));
        self.exprs.as_const(bits)
    }

    fn type_of(&mut self, at: ExprRef) -> Type {
        Lower::type_of(self, at)
    }

    fn unevaluated_type(&mut self, name: &'a TypeName<'a>) -> Type {
        self.unevaluated(|lower| lower.sized_type(name))
    }

    fn bit_field(&mut self, member: ExprRef) -> Option<(u32, Type)> {
        let lvalue = self.unevaluated(|lower| lower.lvalue(member));
        Some((lvalue.bits?.width, lvalue.ty))
    }

    fn discard(&mut self, at: ExprRef) {
        Lower::discard(self, at);
    }

    fn array_type(&mut self, element: Type, size: ExprRef) -> Type {
        let range = self.expr_range(size);
        let size = self.value(size).standard(self.machine);
        let size_type = self.machine.size_type();
        match size {
            Val::Int(expr, Type::Int(_) | Type::Bool) => match self.exprs.as_const(expr) {
                Some(length) => {
                    if length < 0 {
                        self.reject(range.0, "an array of negative length", CHECK_THE_MODEL);
                    }
                    Type::Array(element.into(), u64::try_from(length).ok())
                }
                None => {
                    self.check_array_length(expr, &element, range);
                    let length = self.exprs.cast(expr, size_type);
                    let length = self.saved(length, range);
                    Type::Vla(element.into(), length)
                }
            },
            value => {
                self.integer(value, range);
                Type::Array(element.into(), None)
            }
        }
    }

    fn function_type(
        &mut self,
        ret: Type,
        params: &'a [Param<'a>],
        variadic: bool,
    ) -> FunctionType {
        self.scopes.push(Scope::default());
        // Sizes of array parameters are not evaluated.
        let mut types = self.unevaluated(|lower| {
            let mut types = Vec::new();
            for param in params {
                let base = lower.spec_type(&param.spec);
                let ty = lower.declarator_type(base, &param.declarator).decayed();
                // For later array sizes, a parameter is an object whose value is not constant.
                if let Some((name, _)) = param.declarator.name() {
                    let place = Place::Memory(lower.exprs.constant(lower.machine.size_type(), 0));
                    lower
                        .scopes
                        .last_mut()
                        .expect("pushed above")
                        .names
                        .insert(name, Binding::Place(place, ty.clone()));
                }
                types.push(ty);
            }
            types
        });
        self.leave_prototype(params);
        let unspecified = params.is_empty() && !variadic && !self.options.dialect.is_c23();
        if types == [Type::Void] && params[0].declarator.name().is_none() {
            types.clear();
        }
        FunctionType { ret, params: types, unspecified, variadic }
    }

    fn static_assertion(&mut self, condition: ExprRef, at: u32) {
        let range = self.expr_range(condition);
        let truth = self.unevaluated(|lower| {
            let value = lower.value(condition);
            lower.condition(value, range)
        });
        match self.exprs.as_const(truth) {
            Some(0) => {
                let construct = format!("a static assertion that fails for {}", self.machine);
                self.reject(at, construct, CHECK_THE_MODEL);
            }
            Some(_) => {}
            None => self.rely_on(Assumption::StaticAssertion, range),
        }
    }
}
