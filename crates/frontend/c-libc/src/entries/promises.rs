// SPDX-License-Identifier: Apache-2.0
//! Calls of functions whose declarations make promises.
//!
//! The clauses of [`Promises`] are expanded like those of an entry. But they are not all that a
//! function does, so its body or the assumption about functions without one applies as well.

use c_expand::{Assumption, Val};
use c_sema::Promises;
use c_sema::layout::size_align;
use c_sema::types::Type;
use c_spec::{Clause, Entry, Expr, Parameter, Place, Position, Resource};
use cfa::{AllocKind, BinOp, Check, ExprId, Fault, HavocOrigin, Operands};

use super::operands::{Scalar, place_of};
use super::values::Subject;
use super::{Expansion, Extent};
use crate::caller::only_if;
use crate::{Call, Caller};

/// A call, with the promises about its callee.
pub struct PromisedCall<'e, 'c, C> {
    out: C,
    call: Call<'c>,
    promises: &'e Promises,
    arguments: &'e [Val],
    entry: Entry,
}

impl<'e, 'c, C: Caller> PromisedCall<'e, 'c, C> {
    /// Describes a call whose arguments have been evaluated. It emits no code.
    pub fn new(out: C, call: Call<'c>, promises: &'e Promises, arguments: &'e [Val]) -> Self {
        let entry = Entry {
            names: vec![call.name.into()],
            parameters: Vec::new(),
            required: 0,
            is_variadic: true,
            clauses: promises.clauses.clone(),
            needs_glibc: false,
            position: Position { file: "a declaration".into(), line: 1, column: 1 },
        };
        Self { out, call, promises, arguments, entry }
    }

    /// Creates an `Expansion` for the promised clauses. A clause that does not fit the call then
    /// yields a failing `UncheckedCall` guard, not an error.
    fn expansion(&mut self) -> Expansion<'_, 'c, C> {
        Expansion::new(&mut self.out, &self.call, &self.entry, self.arguments, Extent::Declaration)
    }

    /// Checks what the declarations require of the arguments.
    pub fn check_arguments(&mut self) {
        let (promises, arguments) = (self.promises, self.arguments);
        for clause in &promises.clauses {
            self.expansion().require(clause);
            self.check_beyond_entry(clause);
        }
        if let Some(Parameter(first)) = promises.nonnull_from {
            for argument in arguments.iter().skip(first) {
                if let Val::Int(pointer, Type::Pointer(_)) = *argument {
                    self.check_nonnull(pointer);
                }
            }
        }
    }

    /// Emits the extra checks for a `clause` that comes from a declaration and not from an entry: a
    /// block that will be freed must be freeable, and an element count must not be negative.
    fn check_beyond_entry(&mut self, clause: &Clause) -> Option<()> {
        if let Clause::Frees(Resource::Block, pointer, _) = clause {
            // The function may access the block before it frees it.
            let block = self.expansion().address(pointer)?.start;
            self.out.check(Check::Freeable(block));
        } else if let c_spec::Extent::Elements(count) = &place_of(clause)?.extent {
            // A declaration does not say what a negative size means.
            let count = self.expansion().number(count)?;
            let is_negative = self.out.exprs().outside(count, 0, i128::MAX);
            if self.out.exprs().as_truth(is_negative) != Some(false) {
                self.out.guard(Fault::UncheckedCall, is_negative, Operands::None);
            }
        }
        Some(())
    }

    fn check_nonnull(&mut self, pointer: ExprId) {
        let is_null = self.out.exprs().not(pointer);
        self.out.guard(Fault::ForbiddenNull, is_null, Operands::None);
    }

    /// Checks the `pointer` that a function's body returns against the function's attributes: it
    /// must be non-null if promised, and have the promised number of accessible bytes.
    pub fn check_result(&mut self, pointer: ExprId) {
        if self.promises.returns_nonnull {
            self.check_nonnull(pointer);
        }
        if let Some(size) = &self.promises.result_size
            && let Some(bytes) = self.expansion().size(size)
        {
            let has_bytes = self.out.exprs().and(pointer, bytes);
            self.out
                .when(has_bytes, |out| out.check(Check::Access { pointer, bytes, write: false }));
        }
    }

    /// The size of a place in bytes, if it is a constant.
    pub fn constant_size(&mut self, place: &Place) -> Option<u64> {
        let bytes = self.expansion().range(place)?.bytes;
        self.out.exprs().as_const(bytes)?.try_into().ok()
    }

    /// Gives any contents to the place of a `writes` clause; `None` if the clause does not fit.
    pub fn write(&mut self, clause: &Clause) -> Option<()> {
        let mut expansion = self.expansion();
        let written = expansion.written_by(clause)?.expect("the clause writes");
        let always = expansion.out.exprs().truth_const(true);
        expansion.write(&written, always)
    }

    /// The result of an allocator without a body: null, or a new `resource`. Whether it fails is an
    /// input, like the result of any such function. `None` if the object has no known size.
    pub fn allocate(&mut self, resource: &Resource) -> Option<Val> {
        let (promises, name) = (self.promises, self.call.name);
        let mut this = self.expansion();
        let ty = this.result_type();
        let Type::Pointer(pointee) = &ty else { return None };
        let bytes = match (&promises.result_size, resource) {
            (Some(size), _) => this.size(size)?,
            (None, Resource::Handle(_)) => this.out.size(1),
            (None, _) => this.size(&Expr::Integer(size_of_structure(this.out, pointee)?.into()))?,
        };
        this.out.rely_on(Assumption::Allocator(name.into()));
        if promises.deallocators.is_empty() && this.checks_leaks() {
            this.over_approximate(&format!("whether the result of '{name}' must be released"));
        }
        let largest = this.out.machine().largest_object();
        let too_large = this.out.exprs().outside(bytes, 0, largest.into());
        let mut succeeds = this.out.exprs().not(too_large);
        if !promises.returns_nonnull {
            let choice = this.out.havoc(HavocOrigin::Output { function: name.into() }, &Type::Bool);
            let choice = this.out.condition(choice);
            succeeds = this.out.exprs().and(succeeds, choice);
        }
        let (null, failure) = (this.out.size(0), this.out.enter_if(succeeds));
        let what = &format!("memory that '{name}' returns");
        let start = if let Resource::Handle(kind) = resource {
            let subject =
                Subject { what, storage: "result", clauses: &[], depth: 0, is_followed: true };
            this.new_handle(kind, None, pointee, subject).expect("an opaque handle has no contents")
        } else {
            let mut bytes = bytes;
            if promises.result_size.is_none() {
                // The structure may be the first of an array, or the start of a larger one.
                let word = Type::Int(this.out.machine().size_type());
                let any = this.unmodelled(&format!("the size of the {what}"), &word);
                let limit = this.out.size((largest / 2 + 1).into());
                let excess = this.out.exprs().binary(BinOp::Rem, any, limit);
                bytes = this.out.exprs().binary(BinOp::Add, bytes, excess);
            }
            let start = this.out.allocate(bytes, AllocKind::Heap, None);
            this.when(bytes, |this| this.overwrite(start, bytes, &Type::Void, what));
            start
        };
        let success = this.out.current();
        Some(Val::Int(this.out.join((success, start), (failure, null), &ty), ty))
    }

    /// Applies the promises after a call of a function without a body: assumes a non-null `result`
    /// for `returns_nonnull`, and releases the arguments that the function frees.
    pub fn finish(&mut self, result: &Val) {
        let promises = self.promises;
        let mut this = self.expansion();
        if let Val::Int(value, ty) = result.clone() {
            if promises.returns_nonnull {
                let is_nonnull = this.out.exprs().truth(value);
                only_if(this.out, is_nonnull);
            }
            this.result = Some(Scalar { value, ty });
        }
        for clause in &promises.clauses {
            if let Clause::Frees(resource, pointer, condition) = clause
                && let Some(address) = this.address(pointer)
                && let Some(holds) = this.optional_condition(condition.as_ref())
            {
                this.release(resource, &address, holds);
                if condition.is_some() {
                    // A null result means failure only if the requested size is known not to be 0.
                    let mut is_open = this.out.exprs().not(holds);
                    if let Some(bytes) = promises.result_size.as_ref().and_then(|it| this.size(it))
                    {
                        let is_empty = this.out.exprs().not(bytes);
                        is_open = this.out.exprs().and(is_open, is_empty);
                    }
                    let what = format!("whether '{}' releases its argument", this.call.name);
                    this.when(is_open, |this| {
                        let releases = this.unmodelled(&what, &Type::Bool);
                        let releases = this.out.exprs().truth(releases);
                        this.release(resource, &address, releases)
                    });
                }
            }
        }
    }
}

/// The size in bytes of a structure that does not end with an array, which might be longer.
fn size_of_structure(out: &impl Caller, ty: &Type) -> Option<u64> {
    let Type::Record(index) = *ty else { return None };
    let last = out.records()[index].members.as_ref()?.last()?;
    let (size, _) = size_align(ty, out.records(), out.machine())?;
    (!matches!(last.ty, Type::Array(_, None | Some(0 | 1)))).then_some(size)
}
