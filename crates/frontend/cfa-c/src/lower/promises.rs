// SPDX-License-Identifier: Apache-2.0
//! What declarations promise about calls: checks of arguments and results, and the behaviour of
//! functions without a body. A function with a model or an entry is described by that alone.

use std::collections::BTreeMap;
use std::rc::Rc;

use c_libc::{PromisedCall, Usage, names};
use c_sema::{DeclarationId, Promises};
use c_spec::{Clause, Expr, Extent, Fact, Operand, Parameter, Place, Pointer, Resource};
use cfa::{Fault, FuncId, Operands};
use itertools::Itertools;

use crate::ast::{self, ExprRef, Range};
use crate::types::{FunctionType, Type};

use super::assumptions::Assumption;
use super::call::Call;
use super::emitter::Construct;
use super::{Binding, Lower, Val};

/// The promises of all declarations of each function.
pub(super) type PromiseTable = BTreeMap<FuncId, Rc<Promises>>;

/// How much a function without a body may still write at one of its arguments.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Writable {
    Nothing,
    Bytes(u64),
    Everything,
}

fn optional(parameter: Parameter) -> Pointer {
    Pointer { operand: Operand::Argument(parameter), may_be_null: true }
}

impl<'a> Lower<'a> {
    /// Adds the promises of a declaration to those of its function.
    pub(super) fn note_promises(&mut self, func: FuncId, id: DeclarationId) {
        let name = self.unit().declaration(id).name;
        // The stubs of a proof for CBMC need not obey the headers of the library.
        let is_stub = self.options.links_as_goto_cc && names::is_function(name);
        // What a header promises under a second name, such as `__error_noreturn`, concerns only the calls by that name.
        let is_second_name = self.symbols.label(self.file, name).is_some()
            && self.symbols.definition(self.file, name).is_some_and(|it| it.identifier != name);
        if let Some(promises) = self.unit().promises(id)
            && self.file < self.library
            && !is_stub
            && !is_second_name
        {
            Rc::make_mut(self.promises.entry(func).or_default()).merge(promises);
        }
    }

    pub(super) fn promised<'e, 'c>(
        &mut self,
        call: &Call<'c, 'a>,
        promises: &'e Promises,
        values: &'e [Val],
    ) -> PromisedCall<'e, 'c, Construct<'_, 'a, Call<'c, 'a>>>
    where
        'a: 'c,
    {
        let (out, description) = self.library_call(call);
        PromisedCall::new(out, description, promises, values)
    }

    /// Whether promises are checked here. The properties of the competition do not include them.
    fn checks_promises(&self) -> bool {
        self.is_checked(Fault::ForbiddenNull)
    }

    /// Reports the attributes `names` as unchecked assumptions, if promises are checked here.
    pub(super) fn trust(&mut self, names: impl IntoIterator<Item = &'static str>, range: Range) {
        if self.checks_promises() {
            for name in names {
                self.rely_on(Assumption::UncheckedAttribute(name), range);
            }
        }
    }

    /// Emits the checks that the arguments satisfy the callee's `promises`, such as `nonnull`, and
    /// reports unmodelled attributes as assumptions.
    pub(super) fn check_arguments(
        &mut self,
        call: &Call<'_, 'a>,
        promises: &Promises,
        values: &[Val],
    ) {
        self.trust(promises.unmodelled.iter().copied(), call.range);
        if self.checks_promises() {
            self.promised(call, promises, values).check_arguments();
        }
    }

    /// Checks the arguments of a call against the promises of `func`, a function that the program
    /// defines. Promises that the checks in the body already cover are left out.
    pub(super) fn check_call_of_body(&mut self, func: FuncId, call: &Call<'_, 'a>, values: &[Val]) {
        let Some(mut promises) = self.promises.get(&func).map(|it| Promises::clone(it)) else {
            return;
        };
        // `access` without a size gives the compiler no bound, and the body's accesses are checked.
        promises.clauses.retain(|clause| {
            !matches!(clause, Clause::Reads(place) | Clause::Writes(place, _) if place.extent == Extent::Object)
        });
        if promises.returns_new || !promises.deallocators.is_empty() {
            promises.unmodelled.insert("malloc");
        }
        if !promises.read_only.is_empty() {
            promises.unmodelled.insert("access");
        }
        if promises.result_size.is_some() {
            // The caller's accesses are bounded by the object, which may be larger.
            promises.unmodelled.insert("alloc_size");
        }
        // The body's uses of its variable arguments are checked.
        promises.unmodelled.retain(|name| !matches!(*name, "format" | "sentinel"));
        self.check_arguments(call, &promises, values);
    }

    /// Checks the arguments of a call against the declaration of the pointer `callee`.
    pub(super) fn check_call_of_pointer(
        &mut self,
        callee: ExprRef,
        ty: &FunctionType,
        call: &Call<'_, 'a>,
        values: &[Val],
    ) {
        let Some(promises) = self.unit().promises_of_pointer(callee) else { return };
        let mut unchecked = promises.unmodelled.clone();
        unchecked.extend(promises.never_returns.then_some("noreturn"));
        unchecked.extend(promises.returns_nonnull.then_some("returns_nonnull"));
        unchecked.extend(promises.result_size.is_some().then_some("alloc_size"));
        self.trust(unchecked, call.range);
        if self.checks_promises() {
            let (out, description) = self.library_call(call);
            let description = c_libc::Call { declared: Some(ty.clone()), ..description };
            PromisedCall::new(out, description, promises, values).check_arguments();
        }
    }

    /// At the entry of a function, saves the arguments on which the size of its result may depend.
    pub(super) fn save_arguments(&mut self, range: Range) {
        let has_size = self.promises.get(&self.cx.func).is_some_and(|it| it.result_size.is_some());
        if !has_size || !self.checks_promises() {
            return;
        }
        let signature = self.signatures[self.cx.func.index()].clone();
        for (ty, slots) in signature.params.into_iter().zip(signature.vars) {
            let value = match (&ty, &slots[..]) {
                (&Type::Int(storage), [slot]) => {
                    let value = self.exprs.var(slot.var, storage);
                    Val::Int(self.saved_as(value, &ty, range), ty)
                }
                _ => Val::opaque(ty),
            };
            self.cx.saved_arguments.push(value);
        }
    }

    /// Checks the value that a `return` statement has stored against the current function's
    /// attributes `returns_nonnull` and `alloc_size`.
    pub(super) fn check_result(&mut self, range: Range) {
        if let Some(promises) = self.promises.get(&self.cx.func).cloned()
            && let Some(var) = self.cx.ret_var
            && self.checks_promises()
        {
            let (func, usage) = (Some(self.cx.func), Usage::Value);
            let call = Call { name: "", func, args: &[], evaluated: None, usage, range };
            let (result, arguments) =
                (self.exprs.var(var, self.vars[var.index()].ty), self.cx.saved_arguments.clone());
            self.promised(&call, &promises, &arguments).check_result(result);
        }
    }

    /// At a return from a function that is declared `noreturn`, emits a guard that always fails
    /// (C17 6.7.4p8).
    pub(super) fn check_may_return(&mut self, range: Range) {
        let never_returns = self.promises.get(&self.cx.func).is_some_and(|it| it.never_returns);
        if !never_returns || !self.is_checked(Fault::UnreachableReached) {
            return;
        }
        let function = self.funcs[self.cx.func.index()].span;
        let expressions = self.ast().exprs.iter();
        let mut body =
            expressions.filter(|(_, (start, _))| (function.start..function.end).contains(start));
        if body.clone().any(|(expr, _)| matches!(expr, ast::Expr::Assembly(_))) {
            // Assembly is taken to continue with the next statement, but here it may well jump away.
            return self.rely_on(Assumption::UncheckedAttribute("noreturn"), range);
        }
        if body.any(|(expr, _)| self.may_call_unknown_code(expr)) {
            let usage = Usage::Discarded;
            let call = Call { name: "", func: None, args: &[], evaluated: None, usage, range };
            let what = "whether a function without a body returns";
            c_libc::over_approximate(&mut self.library_call(&call).0, what);
        }
        let always = self.exprs.truth_const(true);
        self.guard(Fault::UnreachableReached, always, Operands::None, range);
    }

    /// Whether an expression is a call that may lead to a function which is only declared.
    fn may_call_unknown_code(&self, expr: &ast::Expr<'_>) -> bool {
        let ast::Expr::Call(callee, _) = expr else { return false };
        let is_unknown =
            |name: &&str| self.is_only_declared(name) && !name.starts_with("__VERIFIER_");
        !matches!(self.ast().expr(*callee), ast::Expr::Ident(name) if self.is_described(name))
            && self.used_functions().iter().any(is_unknown)
    }

    /// The names of external functions that occur in the expressions of the program.
    fn used_functions(&self) -> &[&'a str] {
        self.used_functions.get_or_init(|| {
            let expressions = self.asts[..self.library].iter().flat_map(|ast| ast.exprs.iter());
            let identifiers = expressions.filter_map(|(expr, _)| match expr {
                ast::Expr::Ident(name) => Some(*name),
                _ => None,
            });
            let is_function = |name: &&str| {
                self.is_described(name)
                    || matches!(self.externals.get(*name), Some(Binding::Func(_)))
            };
            identifiers.unique().filter(is_function).collect()
        })
    }

    /// Whether a function belongs to the library or has an entry.
    pub(super) fn is_described(&self, name: &str) -> bool {
        names::is_function(name) || self.libc.specifications.describes(name)
    }

    /// Whether only its declarations say what the function of this name does.
    pub(super) fn is_only_declared(&self, name: &str) -> bool {
        let is_declared = matches!(self.externals.get(name), Some(Binding::Func(func)) if self.funcs[func.index()].body.is_none());
        is_declared && !self.is_described(name)
    }

    /// The kind of resource that `func` returns, if its attributes declare it as an allocator and
    /// it has no body. The resource is a handle if the program can neither look into the object nor
    /// pass it to `free`.
    pub(super) fn allocated_resource(&self, func: FuncId) -> Option<Resource> {
        let (promises, signature) = (self.promises.get(&func)?, &self.signatures[func.index()]);
        let Type::Pointer(pointee) = &signature.ret else { return None };
        let deallocators = || promises.deallocators.iter().map(|(name, _)| name.as_str());
        let is_foreign =
            |name: &str| self.is_described(name) && !Fact::ReleasesBlock.holds_for(name);
        if !self.is_only_declared(&self.funcs[func.index()].name) || deallocators().any(is_foreign)
        {
            return None;
        }
        if let Some(first) = deallocators().next()
            && promises.result_size.is_none()
            && deallocators().all(|name| self.is_only_declared(name))
            && self.model.is_opaque(pointee)
        {
            return Some(Resource::Handle(first.into()));
        }
        let is_block = if promises.deallocators.is_empty() {
            // Without `malloc`, the result may be an object that exists already.
            promises.returns_new && promises.result_size.is_some()
        } else {
            // A block does not record its allocator, so a wrong deallocator would go unnoticed.
            deallocators().any(|name| Fact::ReleasesBlock.holds_for(name))
                || !self.used_functions().iter().any(|name| self.may_use_other_heap(name, promises))
        };
        is_block.then_some(Resource::Block)
    }

    /// Whether a function may allocate or release blocks that do not belong to the `allocator`.
    fn may_use_other_heap(&self, name: &str, allocator: &Promises) -> bool {
        let name = cfa::plain_name(name);
        let Some(&Binding::Func(func)) = self.externals.get(name) else {
            return !Fact::OnlyAccessesBlocks.holds_for(name);
        };
        let signature = &self.signatures[func.index()];
        if self.is_described(name) {
            let may_hold_block =
                |ty: &Type| matches!(ty, Type::Pointer(pointee) if !pointee.is_real());
            let may_pass_block = matches!(signature.ret, Type::Pointer(_))
                || signature.unspecified
                || signature.params.iter().any(may_hold_block)
                || name.ends_with("scanf")
                || !names::is_function(name);
            return may_pass_block && !Fact::OnlyAccessesBlocks.holds_for(name);
        }
        let is_foreign_allocator = self.promises.get(&func).is_some_and(|other| {
            (other.returns_new || !other.deallocators.is_empty())
                && other.deallocators.is_disjoint(&allocator.deallocators)
                && (other.result_size.is_some()
                    || !matches!(&signature.ret, Type::Pointer(pointee) if self.model.is_opaque(pointee)))
        });
        let is_released_by = |promises: &Promises, function: &str| {
            promises.deallocators.iter().any(|(deallocator, _)| deallocator == function)
        };
        let acts_as_free = self.promises.values().any(|other| {
            is_released_by(other, name)
                && Fact::ReleasesBlock.functions().iter().any(|it| is_released_by(other, it))
        });
        is_foreign_allocator || acts_as_free
    }

    /// Whether the declarations of a callee say that it does not write through a parameter.
    pub(super) fn only_reads(&self, call: &Call<'_, 'a>, parameter: Parameter) -> bool {
        let unit = self.unit();
        let constant =
            unit.at_file_scope(call.name).map_or(&[][..], |id| unit.read_only_parameters(id));
        let own = call.func.and_then(|func| self.promises.get(&func));
        constant.get(parameter.0) == Some(&true)
            || own.is_some_and(|own| own.is_pure || own.read_only.contains(&parameter))
    }

    /// Blocks counterexamples after a call of a function without a body that gets a structure from
    /// a declared allocator. The function may count a reference to the structure or become its
    /// owner, which is not modelled.
    pub(super) fn may_take_ownership(
        &mut self,
        call: &Call<'_, 'a>,
        promises: &Promises,
        values: &[Val],
    ) {
        let is_allocated = |ty: &Type| {
            matches!(ty, Type::Pointer(pointee) if matches!(**pointee, Type::Record(_)))
                && self.promises.iter().any(|(&func, other)| {
                    !other.deallocators.is_empty()
                        && self.signatures[func.index()].ret == *ty
                        && self.allocated_resource(func).is_some()
                })
        };
        let may_be_taken = |(at, value): (usize, &Val)| {
            let releases = |clause: &Clause| matches!(clause, Clause::Frees(_, pointer, _) if *pointer == optional(Parameter(at)));
            let unconverted = call.args.get(at).map(|&arg| self.unit().type_of(arg).decayed());
            (is_allocated(&value.ty()) || unconverted.as_ref().is_some_and(is_allocated))
                && !self.only_reads(call, Parameter(at))
                && !promises.clauses.iter().any(releases)
        };
        if self.is_evaluated() && values.iter().enumerate().any(may_be_taken) {
            let what = format!("whether '{}' keeps a reference to its argument", call.name);
            c_libc::over_approximate(&mut self.library_call(call).0, &what);
        }
    }

    /// The promises about a call of a function without a body. They include what the declarations of
    /// allocators imply: that it releases an argument, or needs a live handle.
    pub(super) fn promises_without_body(&self, call: &Call<'_, 'a>, values: &[Val]) -> Promises {
        let own = call.func.and_then(|func| self.promises.get(&func));
        let mut promises = own.map(|own| Promises::clone(own)).unwrap_or_default();
        // `free` accepts an unknown pointer, so it would not notice that it is the wrong deallocator.
        if !promises.deallocators.is_empty()
            && !promises.deallocators.iter().any(|(name, _)| self.is_described(name))
            && call.func.is_some_and(|func| self.allocated_resource(func).is_none())
        {
            promises.require(Clause::Unchecked("which function releases its result".into()));
        }
        let signature = call.func.map(|func| &self.signatures[func.index()]);
        let returns_pointer = signature.is_some_and(|it| matches!(it.ret, Type::Pointer(_)));
        let may_reallocate = promises.result_size.is_some() && !promises.returns_new;
        for (parameter, value) in (0..).map(Parameter).zip(values) {
            let may_be_block = signature.is_some_and(|it| {
                let declared = it.params.get(parameter.0);
                declared.is_some_and(|ty| *ty == it.ret || *ty == Type::Pointer(Type::Void.into()))
            });
            let (mut released, mut handles) = (Vec::new(), Vec::new());
            for (&allocator, other) in
                self.promises.iter().filter(|(_, it)| !it.deallocators.is_empty())
            {
                if other.deallocators.iter().any(|(name, at)| name == call.name && *at == parameter)
                {
                    released.push(self.allocated_resource(allocator));
                } else if self.signatures[allocator.index()].ret == value.ty()
                    && let Some(handle @ Resource::Handle(_)) = self.allocated_resource(allocator)
                {
                    handles.push(handle);
                }
            }
            let pointer = optional(parameter);
            if let Ok(Some(resource)) = released.iter().all_equal_value() {
                // A function like `realloc` keeps the old object if it fails.
                promises.require(Clause::Frees(
                    resource.clone(),
                    pointer,
                    returns_pointer.then_some(Expr::Result),
                ));
            } else if !released.is_empty() {
                promises.require(Clause::Unchecked("the origin of what it releases".into()));
            } else if may_reallocate && may_be_block && !self.only_reads(call, parameter) {
                promises.require(Clause::Unchecked("whether it releases its argument".into()));
            } else if let Ok(handle) = handles.iter().all_equal_value() {
                promises.require(Clause::Uses(handle.clone(), pointer));
                promises.read_only.insert(parameter);
            } else if !handles.is_empty() {
                let extent = Extent::Bytes(Expr::Integer(1));
                promises.require(Clause::Reads(Place { pointer, extent, may_be_absent: false }));
            }
        }
        promises
    }

    /// Returns, for each argument of a function without a body, how much its declarations let it
    /// write there. An array of numbers whose length is not constant is havocked here, and then
    /// needs no further write.
    pub(super) fn limit_writes(
        &mut self,
        call: &Call<'_, 'a>,
        promises: &Promises,
        values: &[Val],
    ) -> Vec<Writable> {
        let mut limits = Vec::new();
        for (parameter, value) in (0..).map(Parameter).zip(values) {
            let is_read_only = promises.is_pure || promises.read_only.contains(&parameter);
            let mut limit = if is_read_only { Writable::Nothing } else { Writable::Everything };
            for clause in &promises.clauses {
                let Clause::Writes(place, _) = clause else { continue };
                if place.pointer != optional(parameter) || place.extent == Extent::Object {
                    continue;
                }
                // Writes that may alternate with callbacks, or store pointers, are left to the stub.
                let is_plain =
                    value.pointee().is_some_and(Type::is_real) && self.taken_functions().is_empty();
                let mut promised = self.promised(call, promises, values);
                limit = match promised.constant_size(place) {
                    Some(0) => Writable::Nothing,
                    Some(bytes) if u32::try_from(bytes).is_ok() => Writable::Bytes(bytes),
                    _ if is_plain => promised.write(clause).map_or(limit, |()| Writable::Nothing),
                    _ => limit,
                };
            }
            limits.push(limit);
        }
        limits
    }
}
