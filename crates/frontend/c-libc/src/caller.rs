// SPDX-License-Identifier: Apache-2.0
//! What the expansion of a library call needs from the lowering.

use std::rc::Rc;
use std::sync::Arc;

use c_expand::{Emitter, Val};
use c_sema::types::{FunctionType, Type};
use c_spec::Specifications;
use c_syntax::ast::{Ast, Expr, ExprRef};
use cfa::{
    AllocKind, Check, ExprId, Fault, FuncId, HavocOrigin, IntTy, Operands, Query, Scope, VarId,
};

use crate::{Literal, PossibleFormats, ProgramFacts, Usage};

/// A call of a function of the library.
pub struct Call<'c> {
    /// The name by which the function is called.
    pub name: &'c str,
    /// The type of the function, unless it is declared implicitly.
    pub declared: Option<FunctionType>,
    /// The C dialect of the compiler that builds the program.
    pub dialect: cfa::Dialect,
    /// The translation unit.
    pub ast: &'c Ast<'c>,
    /// The arguments.
    pub args: &'c [ExprRef],
    /// Whether the call is through a pointer, so that all arguments are already evaluated.
    pub is_indirect: bool,
    /// What the program observes of the result.
    pub usage: Usage,
    /// The result of [`restricts_characters`](crate::restricts_characters) for the program.
    pub characters_restricted: bool,
    /// Facts about the whole program on which library models depend, such as whether it changes the
    /// locale.
    pub program: ProgramFacts,
    /// The name of the library model whose body contains the call; `None` for a call in the user's
    /// code.
    pub model: Option<Arc<str>>,
    /// The specification entries of the user and of the C library.
    pub specifications: Rc<Specifications>,
}

impl Call<'_> {
    /// The type that the argument at `position` points to before any casts, if it is a pointer.
    pub(crate) fn pointee_before_casts(
        &self,
        out: &mut impl Caller,
        position: usize,
    ) -> Option<Type> {
        let mut argument = *self.args.get(position)?;
        while let Expr::Cast(_, operand) = self.ast.expr(argument) {
            argument = *operand;
        }
        match out.type_of(argument).decayed() {
            Type::Pointer(pointee) => Some((*pointee).clone()),
            _ => None,
        }
    }
}

/// The services of the C front end that are needed to expand one [`Call`] of a library function to
/// CFA code.
pub trait Caller: Emitter + Sized {
    /// Evaluates the arguments, and converts the first ones to the types of `params`.
    fn values(&mut self, params: &[Type]) -> Vec<Val>;
    /// Evaluates the arguments; those at the `skipped` positions may be left out as [`Val::Void`].
    fn values_except(&mut self, skipped: &[usize]) -> Vec<Val>;
    /// The type of an expression, which is not evaluated.
    fn type_of(&mut self, at: ExprRef) -> Type;
    /// The type name in a cast or in `sizeof`.
    fn named_type(&self, at: ExprRef) -> Option<Type>;
    /// The width of the member that an expression selects, if it is a bit-field.
    fn bit_width(&mut self, member: ExprRef) -> Option<u32>;
    /// Continues at a new node, and records that node as a call site of the function `name`. Emits
    /// no call.
    fn call_site(&mut self, name: &str);

    /// Whether the C model of the function named `model` has been linked into the program.
    fn is_linked(&self, model: &str) -> bool;
    /// Calls a model in C; `None` if it is not linked.
    fn call_model(&mut self, model: &str, values: Vec<Val>) -> Option<Val>;
    /// Returns zero-initialised global variables of the given `types`, for state that persists
    /// between calls. All requests with the same `name` get the same variables.
    fn state(&mut self, name: &str, types: Vec<IntTy>) -> Vec<VarId>;
    /// Emits a havoc with the given `origin`, and returns the arbitrary value of the scalar type
    /// `ty`.
    fn havoc(&mut self, origin: HavocOrigin, ty: &Type) -> Val;
    /// Havocs `size` bytes at `to`, in chunks of `unit` bytes. The caller must check that the range
    /// is accessible.
    fn havoc_bytes(&mut self, to: ExprId, size: ExprId, unit: u32);
    /// An input, as from `__VERIFIER_nondet_` with this suffix.
    fn input(&mut self, suffix: &str) -> Val;
    /// An implementation-defined value of a scalar type: arbitrary, but the same for all uses of
    /// `subject` within one execution.
    fn implementation_choice(&mut self, subject: &str, ty: &Type) -> ExprId;

    /// Emits the allocation of an object of `size` bytes, and returns its address. `align` requests
    /// a stricter alignment than the default.
    fn allocate(&mut self, size: ExprId, kind: AllocKind, align: Option<u64>) -> ExprId;
    /// Loads a value; a structure is copied.
    fn read(&mut self, address: ExprId, ty: &Type) -> Val;
    /// Converts and stores a value.
    fn write(&mut self, address: ExprId, ty: &Type, value: Val);
    /// Evaluates an lvalue of a scalar type, and converts and stores a value there.
    fn assign(&mut self, lvalue: ExprRef, value: Val);
    /// Runs `emit`, whose assignments the other operands of the full expression must not observe.
    fn unsequenced_writes(&mut self, emit: impl FnOnce(&mut Self));
    /// The length of the string literal at an address, if its characters have this many bits.
    fn literal_length(&self, address: ExprId, bits: u32) -> Option<usize>;
    /// The address of a string literal; `None` if the address space is full.
    fn literal_address(&mut self, literal: &Literal) -> Option<ExprId>;
    /// The string literals that the argument `format` may denote. See
    /// [`FormatFlow::possible_formats`](crate::FormatFlow::possible_formats).
    fn possible_formats(&self, format: ExprRef) -> PossibleFormats;
    /// The [possible formats](Self::possible_formats), if the argument is certainly one of them.
    fn all_formats(&self, format: ExprRef) -> Option<PossibleFormats>;
    /// Whether the `gettext` translation of `message` may reach a format argument that may also be
    /// another string. See
    /// [`FormatFlow::is_indirect_format`](crate::FormatFlow::is_indirect_format).
    fn is_indirect_format(&self, message: ExprRef) -> bool;
    /// Invalidates each `va_list` among the arguments (C17 7.16p3).
    fn forget_lists(&mut self, values: &[Val]);

    /// The program's prototype of a function whose model has types of its own.
    fn prototype(&self) -> Option<FunctionType>;
    /// Whether a structure has this tag or `typedef` name.
    fn is_named(&self, ty: &Type, name: &str) -> bool;
    /// Emits havocs with the given `origin`, and returns an arbitrary value of `ty`, which need not
    /// be scalar.
    fn any_value(&mut self, origin: HavocOrigin, ty: &Type) -> Val;
    /// The address of a zero-initialised static object. All requests with the same name and layout
    /// get the same object.
    fn static_object(&mut self, name: &str, size_and_alignment: (u64, u64)) -> ExprId;
    /// The scope of the declared object at a constant address.
    fn scope_of(&self, address: ExprId) -> Option<Scope>;
    /// The value of a variable of the library, if the program uses it.
    fn read_global(&mut self, name: &str) -> Option<Val>;
    /// The path of the system header that declares the function, if one does.
    fn system_header(&self) -> Option<&str>;
    /// Assigns `value`, or an arbitrary value for `None`, to `errno` or another library variable.
    /// Does nothing if the program does not use the variable.
    fn write_global(&mut self, name: &str, value: Option<Val>);
    /// Records that the pages at `pointer` may be inaccessible from here on; only to writes if it `keeps_reads`.
    fn note_protection(&mut self, pointer: ExprId, keeps_reads: bool);
    /// Records that the call may make pages executable.
    fn note_executable_pages(&mut self);
    /// Whether a file of the program gives a function this assembler label.
    fn has_label(&self, function: &str, label: &str) -> bool;
    /// Whether each symbol that the program uses has the prefix `variant`, if its plain name starts
    /// with one of `families`.
    fn uses_only_variants(&self, families: &[&str], variant: &str) -> bool;

    /// The functions of the program whose addresses are taken.
    fn taken_functions(&self) -> Vec<FuncId>;
    /// The functions of the C library whose addresses the program takes.
    fn taken_library_functions(&mut self) -> Vec<FuncId>;
    /// The external function of this name, if the program defines it.
    fn defined_function(&self, name: &str) -> Option<FuncId>;
    /// The name of a function.
    fn name_of(&self, func: FuncId) -> &str;
    /// The types of the parameters of a function.
    fn parameters(&self, func: FuncId) -> &[Type];
    /// The address of a function.
    fn function_address(&mut self, func: FuncId) -> ExprId;
    /// Calls a function with a body.
    fn call_function(&mut self, func: FuncId, values: Vec<Val>) -> Val;
    /// Whether the program has functions with the attribute `destructor`.
    fn has_destructors(&self) -> bool;
    /// Calls the program's functions that have the attribute `destructor`.
    fn run_destructors(&mut self);
    /// Ends the process as the named function of the library does.
    fn end_process(&mut self, name: &str);
    /// Emits an unsupported call, which may end the process and call what it finds from `values`.
    fn refuse_call(&mut self, call: cfa::Construct, values: &[Val]);
    /// Reports a mistake of the user at the call, with what to do about it.
    fn reject(&mut self, problem: String, advice: &str);

    /// Whether the preconditions of this call are checked for a fault. Unlike
    /// [`Emitter::is_checked`], this may hold for a call in a model.
    fn is_selected(&self, fault: Fault) -> bool;

    /// Whether a selected check concerns the memory that this call reads.
    fn checks_reads(&self) -> bool {
        self.is_selected(Fault::OutOfBoundsRead) || self.is_selected(Fault::UninitializedRead)
    }
    /// Appends a check operation, such as the validity of an access, if the user has selected that
    /// kind of check.
    fn check(&mut self, check: Check);
    /// Appends a guard that fails if `cond` is non-zero, after which the execution goes on.
    fn survivable_guard(&mut self, fault: Fault, cond: ExprId);
    /// Lets the checks of accesses at `pointer` belong to the call, even if the argument is `&x`.
    fn report_at_call(&mut self, pointer: ExprId);
    /// Stores `pointer` where it keeps its object from counting as leaked.
    fn add_leak_root(&mut self, pointer: ExprId);
    /// Emits a query about `pointer`, such as its offset or the size of its object, and returns the
    /// answer as a `size_t`.
    fn query(&mut self, query: Query, pointer: ExprId) -> ExprId;
    /// The number of bytes from `pointer`, the value of an argument, to the end of the member array
    /// that the argument names; `None` if it names none, or if members are not checked.
    fn room_in_member(&mut self, arg: ExprRef, pointer: ExprId) -> Option<ExprId>;
    /// Records that all writes of the call through `pointer`, the value of an argument, are checked against that room.
    fn note_checked_destination(&mut self, arg: ExprRef, pointer: ExprId);
    /// Like [`Self::room_in_member`], for a `pointer` that the library has loaded from the memory or the `va_list` to
    /// which an argument leads.
    fn room_of_loaded_pointer(&mut self, arg: ExprRef, pointer: ExprId) -> Option<ExprId>;
    /// The fault of the call if it leaves a member array through a pointer that it loads from the memory to which
    /// an argument leads; `None` if no such pointer is derived from a member array.
    fn fault_of_loaded_pointers(&self, arg: ExprRef) -> Option<Fault>;
}

/// Emits an assumption: executions in which `cond` is false end here without an error.
pub(crate) fn only_if(out: &mut impl Caller, cond: ExprId) {
    out.enter_if(cond);
}

/// Appends a check that fails wherever it is reached.
pub(crate) fn fail(out: &mut impl Caller, fault: Fault) {
    let always = out.exprs().truth_const(true);
    out.guard(fault, always, Operands::None);
}

/// An unmodelled value of type `ty` that stands for the result of the function `name`.
pub(crate) fn any_result(out: &mut impl Caller, name: &str, ty: &Type) -> Val {
    out.unmodelled(&format!("result of '{name}'"), ty)
}

/// Unwraps the `result` of a model. `None` means that the model does not apply to the operand
/// types, and yields an unsupported edge.
pub(crate) fn or_unsupported(out: &mut impl Caller, name: &str, result: Option<Val>) -> Val {
    result.unwrap_or_else(|| {
        out.unsupported(format!("call of '{name}' with operands of these types"))
    })
}

/// Makes the current path depend on an unmodelled value, described by `what`. Proofs still cover
/// the code that follows, but no counterexample can go through this point.
pub fn over_approximate(out: &mut impl Caller, what: &str) {
    let passes = out.havoc(HavocOrigin::Unmodelled { what: what.into() }, &Type::Bool);
    let passes = out.condition(passes);
    only_if(out, passes);
}

/// Emits a choice, and returns a condition that holds only for one unusual value of it. Concrete
/// executions thus avoid a branch that [`over_approximate`] would cut off.
pub(crate) fn unusual_choice(out: &mut impl Caller) -> ExprId {
    let choice = crate::intrinsics::choose(out, cfa::Choice::StringLength);
    let choice = out.integer(choice).0;
    out.exprs().equals(choice, cfa::UNUSUAL_INPUT)
}

/// Gives `errno` an unmodelled value, if the program uses it.
pub fn clobber_errno(out: &mut impl Caller) {
    out.call_model("__errno_any", Vec::new());
}
