// SPDX-License-Identifier: Apache-2.0
//! Calls of functions that have neither a body nor a model, and what is assumed about them.

use c_libc::may_be_written;
use c_libc::names::{self, is_side_effect_free};
use cfa::ids::{ExprId, FuncId};
use cfa::ir::{HavocOrigin, Op};
use cfa::{Construct, UndefinedFunctions};
use cfa_passes::OpaqueCall;

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

use super::assumptions::Assumption;
use super::call::Call;
use super::lvalue::Place;
use super::{Lower, Val};

/// The most Booleans of one object that are restricted to 0 and 1.
const MAX_BOOLEANS: usize = 1024;

/// The origin of the values with which a function without a body calls back.
fn callback_origin() -> HavocOrigin {
    HavocOrigin::Unmodelled { what: "call by a function without a body".into() }
}

impl<'a> Lower<'a> {
    /// A call of a function that has neither a body nor a model. Its result is an input, unless it
    /// belongs to the C library.
    pub(super) fn undefined(&mut self, call: &Call<'_, 'a>, values: &[Val]) -> Val {
        let Call { name, func, args, range, .. } = *call;
        let in_library = names::is_function(name);
        let ret =
            func.map_or(Type::int(self.machine), |func| self.signatures[func.index()].ret.clone());
        let side_effect_free = is_side_effect_free(name);
        let mut may_write = args
            .iter()
            .zip(values)
            .any(|(arg, value)| may_be_written(self.ast(), &self.exprs, *arg, value));
        may_write |= args.iter().any(|arg| self.is_address(*arg));
        let is_special = names::has_global_effects(name) || self.is_reserved(name, values);
        let meaning = if side_effect_free {
            UndefinedFunctions::Skip
        } else {
            self.options.undefined_functions
        };
        let firmware = &self.options.firmware;
        let mut masking = firmware.critical_sections.iter().chain(&firmware.mask_functions);
        let is_special = is_special && !masking.any(|it| it.mask == name || it.unmask == name);
        let supported = match meaning {
            _ if func.is_none() && names::may_be_operator(name) => false,
            _ if names::starts_concurrency(name) || names::belongs_to_cbmc(name) => false,
            UndefinedFunctions::Error => false,
            UndefinedFunctions::Havoc | UndefinedFunctions::Competition => {
                !(is_special || in_library && may_write)
            }
            UndefinedFunctions::Skip => true,
        };
        if supported {
            self.close_descriptor(call, values);
            let has_memory_checks = self.checks.has_memory();
            let (mut out, description) = self.library_call(call);
            c_libc::check_skipped_call(&mut out, &description, values, has_memory_checks);
        }
        self.forget_lists(values, range);
        if !side_effect_free {
            self.call_if_linked("__descriptors_any", Vec::new(), range);
        }
        if !supported {
            let call =
                if in_library { Construct::UnmodelledCall } else { Construct::UndefinedCall };
            let is_function = |value: &Val| matches!(value.pointee(), Some(Type::Function(_)));
            let mut construct = call(name.into());
            let keeps_pointer = names::kept_argument(name).is_some_and(|at| {
                !matches!(values.get(at), Some(Val::Int(pointer, _)) if self.exprs.as_const(*pointer) == Some(0))
            });
            if names::starts_concurrency(name) || keeps_pointer || values.iter().any(is_function) {
                construct = Construct::Interfering(construct.into());
            }
            self.unsupported(construct, range);
            self.call_back(values, range);
        } else if in_library {
            self.unmodelled_effects(name, side_effect_free, range);
        } else if !side_effect_free {
            self.undefined.insert(name.to_owned());
            self.clobber_errno(range);
            if meaning == UndefinedFunctions::Havoc {
                if may_write {
                    self.rely_on(Assumption::NoRetention, range);
                }
                self.assume_effects(call, values);
                self.call_back(values, range);
            }
        }
        if !in_library && let Some(func) = func {
            self.draft_specification(func);
        }
        let may_call_back = match meaning {
            _ if !supported => true,
            UndefinedFunctions::Skip => !side_effect_free,
            UndefinedFunctions::Havoc
            | UndefinedFunctions::Competition
            | UndefinedFunctions::Error => false,
        };
        if may_call_back {
            self.note_opaque_call(values, range);
        }
        if ret == Type::Void {
            return Val::Void;
        }
        if ret.is_multiword() {
            return c_expand::words::unmodelled(
                &mut self.emitter(range),
                &format!("result of '{name}'"),
                &ret,
            );
        }
        if ret.storage(self.machine).is_none() {
            let origin = if in_library {
                HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() }
            } else {
                HavocOrigin::Output { function: name.into() }
            };
            return self.any_value(origin, &ret, range);
        }
        if supported && in_library {
            return self.unmodelled(name, &ret, range);
        }
        let var = self.typed_temporary(&ret);
        let origin = if supported {
            HavocOrigin::Nondet { function: name.into() }
        } else {
            HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() }
        };
        self.emit(Op::Havoc { var, origin }, range);
        if ret == Type::Bool {
            return self.truth_of(var, ret);
        }
        self.read(var, &ret)
    }

    /// May call each function of the program that is among `values`, with any arguments, so that its
    /// checks are listed. It follows the unsupported call to which they are passed.
    fn call_back(&mut self, values: &[Val], range: Range) {
        for value in values {
            let Val::Int(pointer, Type::Pointer(target)) = value else { continue };
            let Type::Function(ty) = &**target else { continue };
            for func in self.taken_functions() {
                if ty.unspecified || ty.params.len() == self.signatures[func.index()].params.len() {
                    self.call_back_if_equal(*pointer, func, range);
                }
            }
        }
    }

    /// Records the addresses that a function without a body is given, so that a pass lists the checks
    /// of the functions which they reach.
    fn note_opaque_call(&mut self, values: &[Val], range: Range) {
        if !self.is_evaluated() {
            return;
        }
        let mut arguments = Vec::new();
        for value in values {
            let addresses = self.possible_addresses(value, range).unwrap_or_default();
            arguments.extend(addresses.iter().map(|address| address.escape));
        }
        if !arguments.is_empty() {
            let edge = self.marker(range);
            self.annotations.callbacks.calls.push(OpaqueCall { edge, arguments, assumed: None });
        }
    }

    /// May call `func` with any arguments, if `pointer` is its address.
    fn call_back_if_equal(&mut self, pointer: ExprId, func: FuncId, range: Range) {
        let address = self.function_address(func);
        let is_equal = self.exprs.cmp(cfa::CmpOp::Eq, pointer, address);
        if self.exprs.as_const(is_equal) == Some(0) {
            return;
        }
        self.call_back_if(is_equal, func, range);
    }

    /// May call `func` with any arguments if `cond` holds.
    pub(super) fn call_back_if(&mut self, cond: ExprId, func: FuncId, range: Range) {
        let choice = self.any_integer(callback_origin(), cfa::IntTy::INT, range);
        let is_chosen = self.exprs.equals(choice, 0);
        let cond = self.exprs.and(cond, is_chosen);
        let params = self.signatures[func.index()].params.clone();
        self.when(cond, range, |lower| {
            let values = params.iter().map(|ty| lower.any_value(callback_origin(), ty, range));
            let values = Vec::from_iter(values);
            lower.call_values(func, values, range);
        });
    }

    /// Whether an argument may be a pointer cast to a non-pointer type.
    fn is_address(&mut self, arg: ExprRef) -> bool {
        let mut inner = arg;
        while let Expr::Cast(_, below) = self.ast().expr(inner) {
            inner = *below;
        }
        let literal = matches!(self.ast().expr(inner), Expr::Str(_) | Expr::Number(_));
        inner != arg
            && !literal
            && matches!(self.unit().type_of(inner).decayed(), Type::Pointer(_) | Type::Unknown(_))
    }

    /// Whether a function may have a meaning that the implementation defines. The competition's
    /// tasks include kernel code, which uses reserved names for itself.
    fn is_reserved(&self, name: &str, values: &[Val]) -> bool {
        name.starts_with("__")
            && (self.options.undefined_functions != UndefinedFunctions::Competition
                || names::belongs_to_implementation(name)
                || values
                    .iter()
                    .any(|v| matches!(v, Val::Int(_, ty) | Val::Opaque(ty, _) if ty.is_float())))
    }

    /// Any value of a scalar or structure type.
    pub(super) fn any_value(&mut self, origin: HavocOrigin, ty: &Type, range: Range) -> Val {
        if ty.storage(self.machine).is_some() {
            return self.havoc(origin, ty, range);
        }
        let Type::Record(_) = ty else { return Val::opaque(ty.clone()) };
        let place = self.temporary_place(ty);
        if let Place::Vars(slots, _) = &place {
            for slot in slots.iter() {
                self.emit(Op::Havoc { var: slot.var, origin: origin.clone() }, range);
            }
            self.normalise_booleans(&place, ty, range);
        }
        Val::Aggregate(place, ty.clone())
    }

    /// The offsets of the first bytes of a type that can only be 0 or 1.
    pub(super) fn boolean_offsets(&self, ty: &Type) -> Vec<u64> {
        crate::layout::boolean_offsets(ty, self.records, self.machine, MAX_BOOLEANS)
    }

    /// Turns the arbitrary bytes of the Booleans in an object into 0 or 1.
    pub(super) fn normalise_booleans(&mut self, place: &Place, ty: &Type, range: Range) {
        if let (Place::Vars(slots, _), Type::Bool) = (place, ty) {
            slots.iter().for_each(|slot| self.vars[slot.var.index()].truth = true);
        }
        for offset in self.boolean_offsets(ty) {
            let part = self.offset_place(place, offset);
            let byte = cfa::IntTy { bits: 8, signed: false };
            let value = Val::Int(self.load(&part, byte, None, range), Type::Int(byte));
            let value = self.convert_int(value, &Type::Bool, range);
            self.store_at(&part, value, range);
        }
    }

    /// Gives a pointer to the first Boolean of an array the type of a pointer to the whole array.
    pub(super) fn with_array_type(&mut self, arg: ExprRef, value: &Val) -> Val {
        if let Val::Int(pointer, Type::Pointer(target)) = value
            && !self.boolean_offsets(target).is_empty()
            && let array @ Type::Array(..) = self.unit().type_of(arg)
        {
            return Val::Int(*pointer, Type::Pointer(array.into()));
        }
        value.clone()
    }

    /// Whether the program uses pointers from the environment under the competition's convention.
    pub(super) fn calls_foreign_pointers(&self) -> bool {
        self.externals_in_memory
            && self.options.undefined_functions == UndefinedFunctions::Competition
    }

    /// A call through a pointer from the environment, which no counterexample may execute.
    pub(super) fn foreign_call(&mut self, result: Option<&Place>, ty: &Type, range: Range) {
        self.rely_on(Assumption::ForeignCallee, range);
        let origin = HavocOrigin::ForeignTarget;
        let target = self.any_integer(origin, cfa::IntTy::INT, range);
        let zero = self.exprs.constant(cfa::IntTy::INT, 0);
        let (cond, dead_end) = (self.exprs.cmp(cfa::CmpOp::Eq, target, zero), self.fresh());
        let branch = self.cur;
        self.emit(Op::Assume { cond, truth: true }, range);
        self.edge(branch, dead_end, Op::Assume { cond, truth: false }, range);
        let origin = HavocOrigin::Unmodelled { what: "result of an unknown function".into() };
        match (self.any_value(origin, ty, range), result) {
            (Val::Int(value, _), Some(place)) => self.store_at(place, value, range),
            (Val::Aggregate(from, _), Some(place)) => self.copy(place, &from, ty, range),
            _ => {}
        }
    }

    /// Adds the assumptions about the undefined functions that are called.
    pub(super) fn assume_environment(&mut self) {
        for func in &self.funcs {
            if func.body.is_some() && names::belongs_to_cbmc(&func.name) {
                let text = format!("'{}' is the program's own function, not CBMC's", func.name);
                self.assumptions.push(text);
            }
        }
        if self.calls_foreign_pointers() {
            self.assumptions.push(
                "pointers from outside the program do not point to objects whose address it \
                 never stores in memory"
                    .into(),
            );
        }
        let meaning = self.options.undefined_functions;
        self.assumptions.extend(c_libc::describe_undefined_functions(&self.undefined, meaning));
    }
}
