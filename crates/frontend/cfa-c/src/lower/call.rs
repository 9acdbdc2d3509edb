// SPDX-License-Identifier: Apache-2.0
//! Function calls, direct and through pointers: dispatch to a body, a model, an input or an
//! undefined function.

use std::sync::Arc;

use c_libc::Usage;
use c_libc::names::{self, is_side_effect_free, nondet_type};
use c_sema::compatibility::Agreement;
use c_spec::Fact;
use cfa::assertions::AssertionFunction;
use cfa::ir::{CmpOp, HavocOrigin, IntTy, Op};
use cfa::{Construct, ExprId, Fault, FuncId, Mark, NodeId, Operands, VarId};
use itertools::Itertools;

use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::types::{FunctionType, Type, int};

use super::lvalue::{Lvalue, Place, Slot};
use super::unsequenced::{OperandBoundary, OperandStart};
use super::{Binding, Lower, Val};

/// A call whose callee is known.
#[derive(Clone, Copy)]
pub(super) struct Call<'c, 'a> {
    pub(super) name: &'c str,
    /// The declaration of the callee, unless it is implicit.
    pub(super) func: Option<FuncId>,
    pub(super) args: &'a [ExprRef],
    /// For a call through a pointer, the values of `args`, which are evaluated before the case
    /// split on the callee.
    pub(super) evaluated: Option<&'c [Val]>,
    pub(super) usage: Usage,
    pub(super) range: Range,
}

/// The cached result of [`Lower::callable_functions`].
#[derive(Default)]
pub(super) struct CallableFunctions {
    found: Vec<FuncId>,
    /// The number of the functions among which these were found.
    examined: usize,
}

impl<'a> Lower<'a> {
    pub(super) fn call(&mut self, callee: ExprRef, args: &'a [ExprRef], range: Range) -> Val {
        if let Some(value) = self.overloaded_call(callee, args, range) {
            return value;
        }
        let usage = self.libc.usages[self.file][callee.0 as usize];
        // `(*f)(x)` and `(&f)(x)` are `f(x)` for the name of a function.
        let mut direct = self.unit().selected(callee).unwrap_or(callee);
        while let Expr::Unary(Unary::Deref | Unary::AddrOf, inner) = self.ast().expr(direct) {
            direct = *inner;
        }
        if let Expr::Ident(name) = self.ast().expr(direct) {
            let name: &'a str = name;
            let func = match self.binding(direct) {
                Some(Binding::Func(func)) => Some((self.with_body(name, *func), Some(*func))),
                Some(_) => None,
                None if self
                    .unit()
                    .referent(direct)
                    .is_some_and(|declared| !declared.has_linkage()) =>
                {
                    None
                }
                None => match self.externals.get(name).or_else(|| self.counterpart(name)) {
                    Some(Binding::Func(func)) if self.funcs[func.index()].body.is_some() => {
                        Some((Some(*func), None))
                    }
                    _ => Some((None, None)),
                },
            };
            if let Some(why) = func.and_then(|_| self.links.alias(self.file, name)) {
                return self.unsupported_value(format!("call of {why}"), range);
            }
            self.note_reference(direct, name, range);
            let call = |func| Call { name, func, args, evaluated: None, usage, range };
            match func {
                Some((Some(func), _)) => {
                    let result = self.call_body(func, &call(Some(func)));
                    self.after_library_call(&call(Some(func)));
                    return result;
                }
                Some((None, _)) if self.symbols.definition(self.file, name).is_some() => {
                    let what = format!("call of '{name}', whose definition is not linked");
                    return self.unsupported_value(what, range);
                }
                Some((None, func)) => {
                    let result = self.call_external(&call(func));
                    self.after_library_call(&call(func));
                    return result;
                }
                None => {}
            }
        }
        let begin = self.begin();
        match self.value(callee) {
            Val::Int(pointer, Type::Pointer(inner)) => match &*inner {
                Type::Function(ty) => {
                    let call = Call { name: "", func: None, args, evaluated: None, usage, range };
                    self.call_pointer(begin, callee, pointer, ty, &call)
                }
                _ => self.unsupported_value("call of a non-function", range),
            },
            _ => {
                self.arguments(args, &[], range);
                self.unsupported_value("call of a non-function", range)
            }
        }
    }

    /// Lowers an indirect call to a case split over the candidate callees. Evaluation of the
    /// pointer, the value of `expr`, started at `begin`.
    fn call_pointer(
        &mut self,
        begin: OperandStart,
        expr: ExprRef,
        pointer: ExprId,
        ty: &FunctionType,
        call: &Call<'_, 'a>,
    ) -> Val {
        let Call { args, usage, range, .. } = *call;
        let pointer = match self.exprs.is_constant(pointer) {
            true => pointer,
            false => self.saved_as(pointer, &Type::Pointer(Type::Void.into()), range),
        };
        // As a ghost variable, it selects the same function wherever objects are placed.
        self.exprs.vars(pointer).into_iter().for_each(|var| self.vars[var.index()].ghost = true);
        let callee = Val::Int(pointer, Type::Pointer(Type::Void.into()));
        let (middle, node) = (self.graph.edges.len(), self.cur);
        let values = self.arguments(args, &ty.params, range);
        let between = OperandBoundary { node, right: middle..self.graph.edges.len(), saves: 0..0 };
        self.unsequenced(begin, (&[callee], &values), between, range);
        self.check_call_of_pointer(expr, ty, call, &values);
        let result = match &ty.ret {
            Type::Record(_) => Some(self.value_place(&ty.ret, range)),
            ret if ret.is_multiword() => Some(self.temporary_place(ret)),
            ret => ret.storage(self.machine).map(|_| {
                let var = self.typed_temporary(ret);
                Place::Vars([Slot { offset: 0, var }].into(), 0)
            }),
        };
        let after = self.fresh();
        let is_checked = self.checks.has(Fault::IncompatibleCall);
        let (mut mismatches, mut candidates) = (Vec::new(), Vec::new());
        for func in self.callable_functions() {
            let cfa::Function { name, body, .. } = &self.funcs[func.index()];
            let is_null = body.is_none()
                && self.symbols.external(name).is_some_and(|it| it.weak)
                && self.links.is_null(name);
            if is_null || self.is_import(func) {
                continue;
            }
            let agreement =
                self.agreement_through_pointer(func, ty, &values, usage != Usage::Discarded);
            if agreement == Agreement::Incompatible && !is_checked {
                continue;
            }
            let addr = self.function_address(func);
            let cond = self.exprs.cmp(CmpOp::Eq, pointer, addr);
            if agreement == Agreement::Incompatible {
                mismatches.push(cond);
                continue;
            }
            candidates.push((cond, self.funcs[func.index()].name.clone(), Some(func), agreement));
        }
        for address in self.fixed_code.callees(ty, self.options) {
            let name = format!("(code at {address:#x})").into();
            candidates.push((
                self.exprs.equals(pointer, address),
                name,
                None,
                Agreement::Compatible,
            ));
        }
        candidates.retain(|&(cond, ..)| self.exprs.as_const(cond) != Some(0));
        for (cond, name, func, agreement) in candidates {
            let (yes, no) = (self.fresh(), self.fresh());
            self.assume(cond, yes, no, range);
            self.cur = yes;
            let call = Call { name: &name, func, args, evaluated: Some(&values), usage, range };
            self.check_agreement(agreement, Operands::Value(pointer), range);
            let mut value = self.call_candidate(&call);
            let is_read = usage != Usage::Discarded && ty.ret.storage(self.machine).is_some();
            if is_read && matches!(value, Val::Void) {
                value = self.unmodelled(&name, &ty.ret, range);
            }
            self.after_library_call(&call);
            match (value, &result) {
                (Val::Aggregate(from, _), Some(place)) => self.copy(place, &from, &ty.ret, range),
                (value @ Val::Int(..), Some(place)) => {
                    let value = self.convert_int(value, &ty.ret, range);
                    self.store_at(place, value, range);
                }
                _ => {}
            }
            self.edge(self.cur, after, Op::Skip, range);
            self.cur = no;
        }
        let is_null = self.exprs.not(pointer);
        self.guard(Fault::NullDereference, is_null, Operands::None, range);
        if let Some(cond) = mismatches.into_iter().tree_reduce(|a, b| self.exprs.or(a, b)) {
            self.guard(Fault::IncompatibleCall, cond, Operands::Value(pointer), range);
        }
        if self.calls_foreign_pointers() {
            self.foreign_call(result.as_ref(), &ty.ret, range);
            self.after_library_call(call);
        } else if self.may_call_installed_pointer() {
            self.call_installed_pointer(pointer, ty, &values, result.as_ref(), range);
        } else if self.may_call_unknown_function() {
            // The pass `unknown_callees` narrows the condition to the functions of other types.
            let (known, unknown) = (self.fresh(), self.fresh());
            self.assume(pointer, known, unknown, range);
            self.cur = known;
            self.refuse_callee(&values, range);
            self.edge(self.cur, after, Op::Skip, range);
            self.cur = unknown;
            self.foreign_call(result.as_ref(), &ty.ret, range);
            self.after_library_call(call);
        } else {
            self.annotations.firmware.interrupts.called_pointers.insert(self.cur, pointer);
            self.refuse_callee(&values, range);
        }
        self.edge(self.cur, after, Op::Skip, range);
        self.cur = after;
        match result {
            Some(place) => self.rvalue(Lvalue::new(place, ty.ret.clone()), range),
            None if ty.ret == Type::Void => Val::Void,
            None => Val::opaque(ty.ret.clone()),
        }
    }

    /// The functions declared so far that a call through a pointer may reach, in ascending order.
    pub(super) fn callable_functions(&mut self) -> Vec<FuncId> {
        for at in self.callable.examined..self.funcs.len() {
            let function = &self.funcs[at];
            // The address of the program's function does not make a helper of its name a candidate.
            let is_shadowed = || {
                function.span.file as usize >= self.library
                    && c_libc::hidden_helper(&function.name).is_some()
                    && self.funcs[..at].iter().any(|other| other.name == function.name)
            };
            if self.preanalysis.is_function_callable(&function.name) && !is_shadowed() {
                self.callable.found.push(FuncId::new(at));
            }
        }
        self.callable.examined = self.funcs.len();
        self.callable.found.clone()
    }

    /// One branch of a call through a pointer.
    pub(super) fn call_candidate(&mut self, call: &Call<'_, 'a>) -> Val {
        let Call { name, range, func, .. } = *call;
        if let Some(func) = func.filter(|func| self.funcs[func.index()].body.is_some()) {
            return self.call_body(func, call);
        }
        let asserts = AssertionFunction::called(name, call.args.len()).is_some();
        if asserts
            || self.execution.is_some()
            || self.links.is_noreturn(name)
            || names::is_function(name)
            || self.libc.specifications.describes(name)
            || name == names::ERRNO_LOCATION
        {
            return self.call_external(call);
        }
        self.call_site(name, range);
        if name.starts_with("__VERIFIER_") {
            return self.unsupported_value(Construct::UndefinedCall(name.into()), range);
        }
        self.undefined(call, call.evaluated.unwrap_or_default())
    }

    /// The function of the library that a builtin stands for. `__builtin_expect` has none, whatever
    /// the program calls `expect`.
    fn counterpart(&self, name: &str) -> Option<&Binding> {
        let plain = cfa::plain_name(name);
        if names::is_function(plain) || self.library_function(plain).is_some() {
            self.externals.get(plain)
        } else {
            None
        }
    }

    /// Resolves a name to a defined function; a builtin resolves to its library counterpart.
    fn with_body(&self, name: &str, func: FuncId) -> Option<FuncId> {
        let plain = match self.counterpart(name) {
            Some(Binding::Func(plain)) => *plain,
            _ => func,
        };
        [func, plain].into_iter().find(|func| self.funcs[func.index()].body.is_some())
    }

    /// Evaluates the arguments of a call, and converts those with a scalar parameter to the
    /// parameter's type. The order is left to right, except in a module for concrete execution,
    /// which follows the compiler.
    pub(super) fn arguments(
        &mut self,
        args: &'a [ExprRef],
        params: &[Type],
        range: Range,
    ) -> Vec<Val> {
        let begin = self.begin();
        let mut values: Vec<Val> = Vec::new();
        let mut order = Vec::from_iter(args.iter().enumerate());
        if self.reverses_arguments() {
            order.reverse();
        }
        for (at, arg) in order {
            let mut value = self.sequence(begin, &mut values, *arg, range);
            if let Some(ty) = params.get(at)
                && ty.storage(self.machine).is_some()
            {
                let arg_range = self.expr_range(*arg);
                c_expand::arith::check_conversion(&mut self.emitter(arg_range), &value, ty);
                value = self.convert(value, ty, arg_range);
            }
            values.push(value);
        }
        if self.reverses_arguments() {
            values.reverse();
        }
        values
    }

    /// The arguments of a call, converted to the types of `params`.
    pub(super) fn values(&mut self, call: &Call<'_, 'a>, params: &[Type]) -> Vec<Val> {
        let Some(evaluated) = call.evaluated else {
            return self.arguments(call.args, params, call.range);
        };
        let mut values = evaluated.to_vec();
        for (value, ty) in values.iter_mut().zip(params) {
            if ty.storage(self.machine).is_some() {
                *value = self.convert(value.clone(), ty, call.range);
            }
        }
        values
    }

    /// Continues at a new node, records that node as a call site of `name`, and returns it. Emits
    /// no call.
    pub(super) fn call_site(&mut self, name: &str, range: Range) -> NodeId {
        self.leave_before_call(range);
        let node = self.graph.node(self.cx.func, true);
        self.flow_to(node, range);
        let span = self.span(range);
        self.calls.push((self.name_in_module(name).into(), node, span));
        node
    }

    fn call_body(&mut self, func: FuncId, call: &Call<'_, 'a>) -> Val {
        if self.funcs[func.index()].span.file as usize >= self.library {
            return self.call_model(func, call);
        }
        if call.evaluated.is_none() && self.file < self.library {
            return self.call_by_name(func, call);
        }
        let params = self.signatures[func.index()].params.clone();
        let values = self.values(call, &params);
        self.check_call_of_body(func, call, &values);
        self.call_values(func, values, call.range)
    }

    pub(super) fn call_values(&mut self, func: FuncId, values: Vec<Val>, range: Range) -> Val {
        self.call_arguments(func, &[], values, range)
    }

    /// Calls `func` with `values`, which the expressions `args` have yielded, as far as there are any.
    pub(super) fn call_arguments(
        &mut self,
        func: FuncId,
        args: &[ExprRef],
        values: Vec<Val>,
        range: Range,
    ) -> Val {
        let signature = self.signatures[func.index()].clone();
        let name = self.funcs[func.index()].name.clone();
        if values.len() < signature.params.len() {
            return self
                .unsupported_value(format!("call of '{name}' with too few arguments"), range);
        }
        let mut passed = Vec::new();
        let lists = values.clone();
        let mut values = values;
        let others = values.split_off(signature.params.len());
        let params = signature.vars.iter().zip(&signature.params);
        for (position, (value, (slots, ty))) in values.into_iter().zip(params).enumerate() {
            match value {
                // Where `va_list` is an array, such a parameter takes a pointer. Only its use is unsupported.
                Val::Int(_, Type::Pointer(_)) if signature.ignored_lists.contains(&position) => {
                    passed.push(self.exprs.constant(self.machine.size_type(), 0))
                }
                _ if ty.storage(self.machine).is_some() => {
                    passed.push(self.convert_int(value, ty, range))
                }
                _ if ty.is_multiword() => passed.extend(self.assigned_words(value, ty, range)),
                Val::Aggregate(Place::Memory(address), from_ty)
                    if self.is_large(ty) && self.interchangeable(&from_ty, ty) =>
                {
                    passed.push(address)
                }
                Val::Aggregate(from, from_ty)
                    if self.interchangeable(&from_ty, ty) && !self.is_large(ty) =>
                {
                    for slot in slots.iter() {
                        let place = self.offset_place(&from, slot.offset);
                        let (ty, float) =
                            (self.vars[slot.var.index()].ty, self.vars[slot.var.index()].float);
                        passed.push(self.load(&place, ty, float, range));
                    }
                }
                _ if slots.is_empty() && !matches!(ty, Type::Record(_)) => {}
                Val::Opaque(_, why) => return self.unsupported_value(why.to_string(), range),
                _ => {
                    return self.unsupported_value(
                        format!("argument of '{name}' of an incompatible type"),
                        range,
                    );
                }
            }
        }
        let mut argument_array = None;
        if signature.arguments.is_some() {
            let array = c_expand::variadic::variable_arguments(&mut self.emitter(range), others);
            let object = self.exprs.as_address(array).map(|(object, _)| object);
            self.annotations.sequencing.argument_arrays.extend(object);
            passed.push(array);
            argument_array = Some(array);
        }
        let large =
            signature.ret_address.map(|_| self.temporary_object("(value)", &signature.ret, range));
        match large {
            Some(Place::Memory(address)) => passed.push(address),
            Some(_) => {
                return self.unsupported_value("object exceeding the address space", range);
            }
            None => {}
        }
        passed.extend(self.position_arguments(func, args, &lists, range));
        self.call_site(&name, range);
        let result =
            signature.ret.storage(self.machine).map(|_| self.typed_temporary(&signature.ret));
        let is_replaced = self.options.marks_restrictions
            && matches!(self.funcs[func.index()].role, cfa::FunctionRole::Replacement(_));
        if is_replaced {
            self.mark(Mark::ReplacedCall, range);
        }
        self.emit(Op::Call { callee: func, args: passed, result }, range);
        if is_replaced {
            self.mark(Mark::Satisfied, range);
        }
        self.take_back_lists(&lists, &signature.params, range);
        if self.checks.has(Fault::MemoryLeak)
            && let Some(array) = argument_array
        {
            let others = &lists[signature.params.len()..];
            c_expand::variadic::clear_addresses(&mut self.emitter(range), array, others);
        }
        if let Some(place) = large {
            return Val::Aggregate(place, signature.ret);
        }
        match (result, signature.ret_parts) {
            (Some(var), _) => self.read(var, &signature.ret),
            (None, Some(parts)) => {
                let place = self.temporary_place(&signature.ret);
                self.copy(&place, &Place::Vars(parts, 0), &signature.ret, range);
                Val::Aggregate(place, signature.ret)
            }
            (None, None) if signature.ret == Type::Void => Val::Void,
            (None, None) => Val::opaque(signature.ret),
        }
    }

    /// A call of a function without a body.
    pub(super) fn call_external(&mut self, call: &Call<'_, 'a>) -> Val {
        let result = self.call_without_hooks(call);
        if Fact::SharesMemory.holds_for(call.name)
            && !self.checks.has_memory()
            && self.execution.is_none()
        {
            // Only the open checks of its accesses keep a search from relying on such memory.
            let construct = Construct::from("memory that is shared with other processes");
            self.unsupported(construct.interfering(), call.range);
        }
        if !self.machine.has_glibc() {
            let (mut out, description) = self.library_call(call);
            c_libc::run_hooks(&mut out, &description);
        }
        result
    }

    fn call_without_hooks(&mut self, call: &Call<'_, 'a>) -> Val {
        let Call { name, args, range, .. } = *call;
        if let Some(value) = self.call_concrete_library(call) {
            return value;
        }
        if self.execution.is_none()
            && let Some(value) = self.call_alias(call).or_else(|| self.call_users_entry(call))
        {
            return value;
        }
        if matches!(name, "__builtin_expect" | "__builtin_expect_with_probability")
            && !args.is_empty()
        {
            let values = self.arguments(args, &[], range);
            // The parameter and the result have type `long`.
            let long = int(self.machine.long_bits, true);
            let value = values.into_iter().next().expect("there is an argument");
            return self.convert(value, &long, range);
        }
        if let Some(value) = self.restriction_or_goal(call) {
            return value;
        }
        if let Some(value) = self.cprover(call).or_else(|| self.contract_intrinsic(call)) {
            return value;
        }
        if name.starts_with("__builtin_va_") || name == "__builtin_c23_va_start" {
            if let Some(value) = self.variable_list(name, args, range) {
                return value;
            }
            return self.unsupported_value(format!("call of '{name}'"), range);
        }
        if self.execution.is_some() {
            return self.call_without_library(call);
        }
        let (mut out, description) = self.library_call(call);
        c_libc::refuse_hooks(&mut out, &description);
        if let Some(value) = self.lowered_model(call) {
            return value;
        }
        let nondet = nondet_suffix(name);
        let asserts = AssertionFunction::called(name, args.len()).is_some();
        let ends = self.links.is_noreturn(name) && !names::has_global_effects(name);
        if nondet.is_some() || asserts || ends || is_side_effect_free(name) {
            return self.call_without_values(call, nondet);
        }
        let values = self.values(call, &[]);
        self.call_site(name, range);
        self.undefined(call, &values)
    }

    /// Lowers a call of a function without a body or model, such as an assertion or input function;
    /// `nondet` is the type suffix of an input function. The arguments are evaluated, except for
    /// string literals whose addresses are not needed.
    pub(super) fn call_without_values(&mut self, call: &Call<'_, 'a>, nondet: Option<&str>) -> Val {
        let Call { name, func, args, range, .. } = *call;
        // String literals need no storage here.
        let is_text = |arg: &ExprRef| match self.ast().expr(*arg) {
            Expr::Str(_) => true,
            Expr::Ident(name) => name.starts_with("__") && self.unit().resolve(*arg).is_none(),
            _ => false,
        };
        let promises = func.and_then(|func| self.promises.get(&func)).cloned();
        let promises = promises.filter(|_| self.is_only_declared(name));
        let has_clauses = promises.as_ref().is_some_and(|it| !it.clauses.is_empty());
        let texts: Vec<bool> = (args.iter().enumerate())
            .map(|(at, arg)| is_text(arg) && !has_clauses && !self.needs_literal(name, at))
            .collect();
        let has_condition = AssertionFunction::named(name) == Some(AssertionFunction::Conditional);
        let values = self.values_except(call, |at| texts[at] && !(has_condition && at == 0));
        if let Some(value) = self.assertion(name, func, &values, range) {
            return value;
        }
        self.call_site(name, range);
        if self.links.is_noreturn(name) {
            if self.is_only_declared(name) && !Fact::NeverReturns.holds_for(name) {
                let has_memory_checks = self.checks.has_memory();
                let (mut out, description) = self.library_call(call);
                c_libc::check_unspecified_call(&mut out, &description, &values, has_memory_checks);
            }
            if let Some(promises) = promises {
                self.check_arguments(call, &promises, &values);
            }
            self.check_missing_code(call);
            if name == "__builtin_unreachable" {
                let always = self.exprs.truth_const(true);
                self.guard(Fault::UnreachableReached, always, Operands::None, range);
            }
            self.end_process(name, range);
            return match func.map(|func| self.signatures[func.index()].ret.clone()) {
                Some(ty) if ty.storage(self.machine).is_some() => self.constant(0, ty),
                Some(Type::Void) => Val::Void,
                Some(ty) => Val::opaque(ty),
                None => self.constant(0, Type::int(self.machine)),
            };
        }
        if let Some(suffix) = nondet {
            if self.reads_restricted()
                && let Some(ty) = nondet_type(suffix, self.machine)
            {
                let function = self.cx.name.clone();
                return self.unmodelled(c_libc::called_name(&function), &ty, range);
            }
            return self.nondet(name, suffix, func, range);
        }
        self.undefined(call, &values)
    }

    /// The arguments of a call; those at the positions `without` need not be evaluated.
    pub(super) fn values_except(
        &mut self,
        call: &Call<'_, 'a>,
        without: impl Fn(usize) -> bool,
    ) -> Vec<Val> {
        let Call { args, evaluated, range, .. } = *call;
        if let Some(values) = evaluated {
            return values.to_vec();
        }
        let begin = self.begin();
        let mut values = Vec::new();
        for (at, arg) in args.iter().enumerate() {
            let value = if without(at) {
                Val::Void
            } else {
                self.sequence(begin, &mut values, *arg, range)
            };
            values.push(value);
        }
        values
    }

    /// Lowers a call of the input function `name`, such as `__VERIFIER_nondet_int`, to a havoc. The
    /// type is the declared result of `func`, or else follows from `suffix`.
    pub(super) fn nondet(
        &mut self,
        name: &str,
        suffix: &str,
        func: Option<FuncId>,
        range: Range,
    ) -> Val {
        let declared = func.map(|func| self.signatures[func.index()].ret.clone());
        let named = nondet_type(suffix, self.machine).and_then(|ty| ty.storage(self.machine));
        let is_narrow = named.is_some_and(|ty| ty.bits < self.machine.int_bits);
        let ty = match declared {
            Some(ty) => ty,
            // Only the names of the competition fix a range that is smaller than that of `int`.
            None if name.starts_with("nondet_") && is_narrow => Type::int(self.machine),
            None if suffix == "char" => Type::Int(self.plain_char),
            None => nondet_type(suffix, self.machine).unwrap_or(Type::int(self.machine)),
        };
        // Old tasks of the competition declare that function with the type `int`.
        let is_competition =
            self.options.undefined_functions == cfa::UndefinedFunctions::Competition;
        let is_truth = ty == Type::Bool || is_competition && matches!(suffix, "bool" | "_Bool");
        let origin = HavocOrigin::Nondet { function: Arc::from(name) };
        if ty == Type::Void {
            self.unsupported(format!("call of '{name}', which returns nothing"), range);
            return Val::Void;
        }
        if ty.is_multiword() {
            return c_expand::words::unmodelled(
                &mut self.emitter(range),
                &format!("result of '{name}'"),
                &ty,
            );
        }
        let Some(storage) = ty.storage(self.machine) else {
            return self.any_value(HavocOrigin::Output { function: name.into() }, &ty, range);
        };
        let storage = if is_truth { IntTy { bits: 8, signed: false } } else { storage };
        let var = self.temporary(storage);
        self.emit(Op::Havoc { var, origin }, range);
        if is_truth {
            return self.truth_of(var, ty);
        }
        self.describe(var, &ty);
        self.read(var, &ty)
    }

    /// Marks `var` as holding a truth value, and returns `var != 0` as a value of type `ty`.
    pub(super) fn truth_of(&mut self, var: VarId, ty: Type) -> Val {
        self.vars[var.index()].truth = true;
        let value = self.exprs.var(var, self.vars[var.index()].ty);
        let truth = self.exprs.truth(value);
        let storage = ty.storage(self.machine).expect("checked by the caller");
        Val::Int(self.exprs.cast(truth, storage), ty)
    }
}

/// The part of the name of an input function that names its type, such as `int`.
pub(super) fn nondet_suffix(name: &str) -> Option<&str> {
    name.strip_prefix("__VERIFIER_nondet_").or_else(|| name.strip_prefix("nondet_"))
}
