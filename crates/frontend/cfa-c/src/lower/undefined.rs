// SPDX-License-Identifier: Apache-2.0
//! Calls of functions that have no body, model or entry, and what is assumed about them.

use c_libc::{Treatment, names};
use c_sema::Promises;
use c_spec::{Clause, Fact, Parameter};
use cfa::ir::{HavocOrigin, Op};
use cfa::{Construct, ExprId, UndefinedFunctions, VarId};
use cfa_passes::{Effects, OpaqueCall};

use crate::ast::{ExprRef, Range};
use crate::types::Type;

use super::assumptions::Assumption;
use super::call::Call;
use super::lvalue::Place;
use super::{Lower, Val};

/// The most Booleans of one object that are restricted to 0 and 1.
const MAX_BOOLEANS: usize = 1024;

impl<'a> Lower<'a> {
    /// Records that the pages at `pointer` may be inaccessible from here on; only to writes if it `keeps_reads`.
    pub(super) fn note_protection(&mut self, pointer: ExprId, keeps_reads: bool, range: Range) {
        if self.checks.has_memory() && self.is_evaluated() {
            let known = self.annotations.last_protected;
            let ghost = self.note_inaccessible(known, "(protected)", pointer, range);
            self.annotations.last_protected = Some(ghost);
            self.annotations.protects_from_reads |= !keeps_reads;
        }
    }

    /// Stores `pointer` in the ghost variable `known`, or in a new one with this `name`. Returns the
    /// variable.
    fn note_inaccessible(
        &mut self,
        known: Option<VarId>,
        name: &str,
        pointer: ExprId,
        range: Range,
    ) -> VarId {
        let word = self.machine.size_type();
        let var = known.unwrap_or_else(|| self.ghost(name, word, cfa::Scope::Global));
        // A call with a null pointer does not undo an earlier one.
        let earlier = self.exprs.var(var, word);
        let value = self.exprs.ite(pointer, pointer, earlier);
        self.emit(Op::Assign { var, value }, range);
        var
    }

    /// A call of a function that has neither a body nor a model. Unless it has an entry or belongs to
    /// a library, its result is an input.
    pub(super) fn undefined(&mut self, call: &Call<'_, 'a>, values: &[Val]) -> Val {
        let (mut out, description) = self.library_call(call);
        c_libc::note_mapped_code(&mut out, &description, values);
        if let Some(result) = self.call_entry(call, values) {
            return result;
        }
        let Call { name, func, range, .. } = *call;
        self.forget_lists(values, range);
        let has_memory_checks = self.checks.has_memory();
        if has_memory_checks
            && Fact::Poisons.holds_for(name)
            && let Some(&Val::Int(pointer, Type::Pointer(_))) = values.first()
        {
            let known = self.annotations.last_poisoned;
            let ghost = self.note_inaccessible(known, "(poisoned)", pointer, range);
            self.annotations.last_poisoned = Some(ghost);
        }
        let (mut out, description) = self.library_call(call);
        let treatment = Treatment::begin(&mut out, &description, values, has_memory_checks);
        let effects = treatment.assumed_effects();
        let follows_declarations =
            matches!(effects, Some(UndefinedFunctions::Havoc | UndefinedFunctions::Skip));
        let promises = if follows_declarations && self.is_evaluated() {
            self.promises_without_body(call, values)
        } else {
            Promises::default()
        };
        self.check_arguments(call, &promises, values);
        if follows_declarations {
            self.doubt_call(call);
            self.may_take_ownership(call, &promises, values);
        }
        self.libc.has_other_receivers |=
            matches!(treatment, Treatment::Assumed(_)) && !values.is_empty();
        if let Treatment::Installed(_) = treatment {
            self.libc.installed.insert(name.to_owned());
            self.may_use_earlier_arguments(call, values);
            self.may_call_hooks(call);
        }
        if promises.returns_twice || Fact::ReturnsTwice.holds_for(name) && !names::is_function(name)
        {
            self.unsupported(format!("call of '{name}', which returns twice"), range);
        }
        match treatment {
            // Even a pure function may call back.
            _ if promises.is_pure && self.taken_functions().is_empty() => {}
            Treatment::Assumed(UndefinedFunctions::Havoc)
            | Treatment::Installed(UndefinedFunctions::Havoc) => {
                self.may_keep_arguments(call, &promises, values);
                if c_libc::may_write(&mut self.library_call(call).0, &description, values) {
                    self.rely_on(Assumption::NoRetention, range);
                }
                let limits = self.limit_writes(call, &promises, values);
                self.assume_effects(call, treatment, values, &limits);
                c_libc::call_back(&mut self.library_call(call).0, values);
                self.may_end_process(name, range);
            }
            Treatment::Refused
            | Treatment::Harmless
            | Treatment::Assumed(UndefinedFunctions::Competition) => {}
            _ => self.note_opaque_call(values, Effects::Skipped, range),
        }
        if effects.is_some() {
            self.undefined.insert(name.to_owned());
        }
        if !names::is_function(name)
            && let Some(func) = func
        {
            self.draft_specification(func);
        }
        if promises == Promises::default() {
            return treatment.result(&mut self.library_call(call).0, &description);
        }
        self.rely_on(Assumption::Declarations, range);
        let result = func
            .and_then(|func| self.allocated_resource(func))
            .and_then(|resource| self.promised(call, &promises, values).allocate(&resource))
            .unwrap_or_else(|| treatment.result(&mut self.library_call(call).0, &description));
        self.promised(call, &promises, values).finish(&result);
        result
    }

    /// Lets a function without a body keep its arguments, other than the resources whose lifetimes
    /// its declarations describe.
    fn may_keep_arguments(&mut self, call: &Call<'_, 'a>, promises: &Promises, values: &[Val]) {
        let (mut out, description) = self.library_call(call);
        for (position, value) in values.iter().enumerate() {
            let is_resource = promises.clauses.iter().any(|clause| match clause {
                Clause::Uses(_, pointer) | Clause::Frees(_, pointer, _) => {
                    pointer.operand.parameter() == Parameter(position)
                }
                _ => false,
            });
            if !is_resource && !promises.is_pure {
                c_libc::may_keep(&mut out, &description, position, value);
            }
        }
    }

    /// Blocks counterexamples at a call of an installed library in whose variables the program may have
    /// stored a function.
    fn may_call_hooks(&mut self, call: &Call<'_, 'a>) {
        let undefined = &self.undefined_variables;
        let has_variables = !undefined.variables.is_empty() || !undefined.objects.is_empty();
        if has_variables && self.is_evaluated() && !self.taken_functions().is_empty() {
            let what = format!("whether '{}' calls a function through a variable", call.name);
            c_libc::over_approximate(&mut self.library_call(call).0, &what);
        }
    }

    /// Blocks counterexamples at a call of an installed library that has been given writable memory
    /// before. Proofs assume that the library has not kept the address, but it may have.
    fn may_use_earlier_arguments(&mut self, call: &Call<'_, 'a>, values: &[Val]) {
        if !self.is_evaluated() {
            return;
        }
        let var = self.state_of("(memory is lent)", vec![cfa::IntTy::INT], call.range)[0];
        let is_lent = self.exprs.var(var, cfa::IntTy::INT);
        self.when(is_lent, call.range, |lower| {
            let what = format!("whether '{}' writes to the arguments of earlier calls", call.name);
            c_libc::over_approximate(&mut lower.library_call(call).0, &what);
        });
        let is_writable = |(position, value): (usize, &Val)| match value {
            Val::Int(pointer, Type::Pointer(pointee)) => {
                let may_lead_further = matches!(**pointee, Type::Record(_) | Type::Pointer(_));
                self.exprs.as_const(*pointer).is_none()
                    && !self.model.is_opaque(pointee)
                    && (may_lead_further || !self.only_reads(call, Parameter(position)))
            }
            _ => matches!(value, Val::Aggregate(_, Type::Record(_))),
        };
        if values.iter().enumerate().any(is_writable) {
            let value = self.exprs.constant(cfa::IntTy::INT, 1);
            self.emit(Op::Assign { var, value }, call.range);
        }
    }

    /// Emits an unsupported call. It may end the process, and at any time call the functions that it
    /// finds from `values`.
    pub(super) fn refuse_call(&mut self, mut call: Construct, values: &[Val], range: Range) {
        let is_function = |value: &Val| matches!(value.pointee(), Some(Type::Function(_)));
        if values.iter().any(is_function) && !call.calls_meanwhile() {
            call = call.interfering();
        }
        if call.is_foreign() && call.may_interfere() {
            self.expose_destructors();
        }
        self.unsupported(call, range);
        let refusal = self.graph.last_edge();
        self.note_opaque_call(values, Effects::Refused(refusal), range);
        self.may_end_process("the call", range);
    }

    /// Emits the unsupported branch of an indirect call, on which the pointer matches no function
    /// of the program. The unknown callee may call the functions among `values`, and may end the
    /// process.
    pub(super) fn refuse_callee(&mut self, values: &[Val], range: Range) {
        self.unsupported(Construct::InvalidCallee, range);
        let usage = c_libc::Usage::Discarded;
        let call = Call { name: "", func: None, args: &[], evaluated: None, usage, range };
        c_libc::call_back(&mut self.library_call(&call).0, values);
        self.may_end_process("the call", range);
    }

    /// Records the addresses that a function without a body is given, so that a pass finds the
    /// functions which they reach.
    fn note_opaque_call(&mut self, values: &[Val], effects: Effects, range: Range) {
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
            self.annotations.callbacks.calls.push(OpaqueCall { edge, arguments, effects });
        }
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

    /// The byte offsets of the `_Bool` parts of a type, at most `MAX_BOOLEANS` of them.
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

    /// If `arg` is an array whose elements are or contain Booleans, gives its decayed `value` the
    /// type of a pointer to the whole array. Other values are unchanged.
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

    /// Whether a called pointer that selects no function of the program is taken to select one without a
    /// body, as by the competition's convention. If memory is checked, such a call may be the violation.
    pub(super) fn may_call_unknown_function(&self) -> bool {
        self.options.undefined_functions == UndefinedFunctions::Competition
            && !self.checks.has_memory()
            && self.execution.is_none()
            && self.file < self.library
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

    /// Adds sentences to the report's list of assumptions: about the called functions without a
    /// body, pointers from outside the program, and the program's own `__CPROVER_` functions.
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
