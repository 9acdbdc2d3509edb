// SPDX-License-Identifier: Apache-2.0
//! The effects of an entry, in their order: callbacks, the result, writes, ends of lifetimes, and
//! the state of the library.

use c_expand::{Assumption, Val};
use c_sema::types::Type;
use c_spec::{Clause, Expr, Fact, Implicit, Keeping, Pointer, Resource, State, Timing, Value};
use cfa::{AllocKind, CmpOp, ExprId, Fault, IntTy, ObjectOp, Op, Query};

use super::operands::{Address, Scalar};
use super::values::Subject;
use super::writes::Written;
use super::{Expansion, LaterEffect};
use crate::callbacks::call_through;
use crate::caller::{clobber_errno, fail};
use crate::{Caller, Usage, may_end_process, may_keep, names};

impl<'e, C: Caller> Expansion<'e, '_, C> {
    pub(super) fn effects(&mut self, clauses: &[&'e Clause]) -> Option<Val> {
        let mut written = Vec::new();
        for clause in clauses {
            self.refuse_what_is_not_modelled(clause)?;
            written.extend(self.written_by(clause)?);
            if let Clause::Sleeps(nanoseconds) = clause {
                self.note_sleep(nanoseconds)?;
            }
        }
        self.call_back(clauses, &written)?;
        if clauses.contains(&&Clause::Exits) || clauses.contains(&&Clause::NeverReturns) {
            self.out.end_process(if clauses.contains(&&Clause::Exits) { "exit" } else { "_Exit" });
            return Some(self.any_result());
        }
        if clauses.contains(&&Clause::MayExit) {
            may_end_process(self.out, self.name);
        }
        self.lends.clear();
        self.invalidate(clauses)?;
        for clause in clauses {
            if let Clause::Lends(storage) = clause {
                self.lends.push(storage);
            }
        }
        let result = self.choose_result(clauses)?;
        // Nothing is written until all that depends on the memory before the call is known.
        let (mut conditions, mut stores, mut frees) = (Vec::new(), Vec::new(), Vec::new());
        let mut initialised = Vec::new();
        for place in &written {
            conditions.push(match place.condition {
                Some(condition) => self.condition(condition)?,
                None => self.has_succeeded(),
            });
        }
        for clause in clauses {
            match clause {
                Clause::Stores { values, target, member, condition } => {
                    let holds = self.optional_condition(condition.as_ref())?;
                    stores.extend(self.stored(
                        clauses,
                        values,
                        target,
                        member.as_deref(),
                        holds,
                    )?);
                }
                Clause::Initialises(place) if self.out.is_checked(Fault::UninitializedRead) => {
                    initialised.push(self.initialised_part(place)?);
                }
                Clause::Frees(resource, pointer, condition)
                    if !self.is_number(resource, pointer)? =>
                {
                    let holds = self.optional_condition(condition.as_ref())?;
                    frees.push((resource, self.address(pointer)?, holds));
                }
                _ => {}
            }
        }
        for (place, holds) in written.iter().zip(conditions) {
            self.write(place, holds)?;
        }
        for part in initialised {
            let always = self.out.exprs().truth_const(true);
            self.write(&part, always)?;
        }
        for store in stores {
            self.perform(&store)?;
        }
        for (resource, address, holds) in frees {
            self.release(resource, &address, holds)?;
        }
        if clauses.contains(&&Clause::Implicit(Implicit::Allocates)) && self.checks_leaks() {
            self.possibly("allocates memory that is never released", |this| {
                this.new_object(1, AllocKind::Heap);
            })?;
        }
        self.set_variables(clauses)?;
        self.change_state(clauses);
        Some(result)
    }

    pub(super) fn set_variables(&mut self, clauses: &[&Clause]) -> Option<()> {
        for clause in clauses {
            if let Clause::Sets(variable, values) = clause {
                self.set_variable(variable, values, clauses)?;
            }
        }
        Some(())
    }

    /// Gives a variable of the library one of the `values`, or any value if there are none.
    fn set_variable(&mut self, name: &str, values: &[Value], clauses: &[&Clause]) -> Option<()> {
        let what = &format!("value that '{}' gives '{name}'", self.name);
        let subject = Subject { what, storage: name, clauses, depth: 0, is_followed: true };
        let mut value = None;
        if !values.is_empty()
            && let Some(Val::Int(_, ty)) = self.out.read_global(name)
        {
            value = Some(self.value(values, &ty, subject)?);
        } else if self.checks_leaks() && matches!(values, [Value::Exactly(_)]) {
            // The variable keeps its object reachable, even if the program does not use it.
            let kept = self.one_of(values, &Type::Pointer(Type::Void.into()), subject)?;
            self.out.add_leak_root(kept);
        }
        self.out.write_global(name, value);
        Some(())
    }

    /// Whether the program has the model of a function for which `fact` holds.
    fn links_model(&self, fact: Fact) -> bool {
        fact.functions().iter().any(|model| self.out.is_linked(model))
    }

    /// Tells the models of signals that handlers may overwrite the object at `stack`. Whether they fit there is unchecked.
    fn note_signal_stack(&mut self, stack: &Pointer) -> Option<()> {
        if self.links_model(Fact::InstallsHandler) {
            fail(self.out, Fault::UncheckedCall);
            let pointer = self.address(stack)?.start;
            let offset = self.out.query(Query::Offset, pointer);
            let start = self.out.exprs().offset(pointer, offset, -1);
            let start = Val::Int(start, Type::Pointer(Type::Void.into()));
            self.out.call_model(names::NOTE_SIGNAL_STACK, vec![start]);
        }
        Some(())
    }

    /// Tells the models of the clocks that time has passed.
    fn note_sleep(&mut self, nanoseconds: &Expr) -> Option<()> {
        if self.out.is_linked(names::NOTE_SLEEP) {
            let ty = IntTy { bits: 64, signed: false };
            let nanoseconds = self.number(nanoseconds)?;
            let nanoseconds = Val::Int(self.saturated(nanoseconds, ty), Type::Int(ty));
            self.out.call_model(names::NOTE_SLEEP, vec![nanoseconds]);
        }
        Some(())
    }

    /// Emits the release of the block, handle or stream at `address`, on the branch where the
    /// pointer is present and the condition `holds` is true.
    pub(super) fn release(
        &mut self,
        resource: &Resource,
        address: &Address,
        holds: ExprId,
    ) -> Option<()> {
        let ends = self.out.exprs().and(address.is_present, holds);
        self.when(ends, |this| {
            let op = match resource {
                Resource::Block => Op::Free { addr: address.start },
                Resource::Handle(_) => Op::Free { addr: this.block_of(address.start) },
                Resource::Stream if this.checks_memory || this.checks_leaks() => {
                    ObjectOp::Close(address.start).into()
                }
                Resource::Stream => return Some(()),
            };
            this.out.emit(op);
            Some(())
        })
    }

    pub(super) fn optional_condition(&mut self, condition: Option<&Expr>) -> Option<ExprId> {
        match condition {
            Some(condition) => self.condition(condition),
            None => Some(self.out.exprs().truth_const(true)),
        }
    }

    /// Whether the result is neither -1 nor a null pointer.
    fn has_succeeded(&mut self) -> ExprId {
        let exprs = self.out.exprs();
        match self.result {
            Some(Scalar { value, ty: Type::Pointer(_) }) => exprs.truth(value),
            Some(Scalar { value, ty: Type::Int(ty) }) => {
                let failure = exprs.constant(ty, -1);
                exprs.cmp(CmpOp::Ne, value, failure)
            }
            _ => exprs.truth_const(true),
        }
    }

    fn choose_result(&mut self, clauses: &[&'e Clause]) -> Option<Val> {
        // That of a case follows the common one, and replaces it.
        let values = clauses.iter().rev().find_map(|clause| match clause {
            Clause::Returns(values) => Some(&values[..]),
            _ => None,
        });
        let ty = self.result_type();
        self.result = None;
        if !matches!(ty, Type::Int(_) | Type::Bool | Type::Pointer(_)) {
            if self.is_users() && values.is_some_and(|values| values != [Value::Any]) {
                return self.mismatch("it has 'returns', but the result is no integer or pointer");
            }
            return Some(self.any_result());
        }
        let what = format!("result of '{}'", self.name);
        let is_followed = self.call.usage == Usage::Value;
        let subject = Subject { what: &what, storage: "result", clauses, depth: 0, is_followed };
        let value = self.one_of(values.unwrap_or(&[Value::Any]), &ty, subject)?;
        self.result = Some(Scalar { value, ty: ty.clone() });
        Some(Val::Int(value, ty))
    }

    /// Emits an unsupported edge if `clause` has an effect that the analyses cannot represent, such
    /// as memory that the library writes later or a callback that runs concurrently. A stack for signals may have a model instead.
    fn refuse_what_is_not_modelled(&mut self, clause: &Clause) -> Option<()> {
        let (pointer, reason) = match clause {
            // The library itself has handlers only for threads. The model of the stack needs its open check.
            Clause::Keeps(Keeping::Writable(place))
                if Fact::SetsSignalStack.holds_for(self.name)
                    && !self.links_model(Fact::CreatesThread)
                    && (self.out.is_checked(Fault::UncheckedCall)
                        || !self.links_model(Fact::InstallsHandler)) =>
            {
                return self.note_signal_stack(&place.pointer);
            }
            Clause::Keeps(Keeping::Writable(place)) => {
                (&place.pointer, "memory that later calls of the library write")
            }
            Clause::Calls { timing: Timing::Later, function, .. } => {
                (function, "a function that is called later")
            }
            Clause::Calls { timing: Timing::Concurrently, function, .. } => {
                (function, "a function that runs in a thread or as a handler")
            }
            _ => {
                let tracks_signals = self.links_model(Fact::ModelTracksSignals);
                let reason = match clause {
                    Clause::Scans(_) => "the conversions of this format",
                    Clause::Changes(State::Environment) => "a change of the environment",
                    Clause::Changes(State::Rounding) => "a change of the rounding mode",
                    Clause::Changes(State::Signals) if tracks_signals => {
                        "its effect on the program's handling of signals"
                    }
                    _ => return Some(()),
                };
                self.refuse(reason, LaterEffect::None);
                return None;
            }
        };
        let is_present = self.address(pointer)?.is_present;
        self.when(is_present, |this| {
            this.refuse(reason, LaterEffect::of(clause));
            Some(())
        })
    }

    /// Emits a loop that runs the synchronous callbacks of `clauses` any number of times and in any
    /// order, interleaved with the writes to the `written` places.
    fn call_back(&mut self, clauses: &[&'e Clause], written: &[Written<'e>]) -> Option<()> {
        let mut callbacks = Vec::new();
        for clause in clauses {
            if let Clause::Calls { timing: Timing::During, function, arguments } = clause {
                let address = self.address(function)?;
                if self.out.exprs().as_truth(address.is_present) != Some(false) {
                    callbacks.push((address, arguments));
                }
            }
        }
        if callbacks.is_empty() {
            return Some(());
        }
        let what = format!("calls that '{}' makes", self.name);
        let subject =
            Subject { what: &what, storage: "argument", clauses, depth: 0, is_followed: true };
        // Static arguments last only until the callback returns.
        self.lends = vec![self.name];
        self.repeat(None, |this, _| {
            for (address, arguments) in callbacks {
                let Type::Function(callee) = &address.pointee else {
                    return this.mismatch("what it calls is not a function");
                };
                if callee.params.len() != arguments.len() {
                    return this.mismatch("a callback has another number of parameters");
                }
                let is_chosen = this.unmodelled(&what, &Type::Bool);
                let is_called = this.out.exprs().and(address.is_present, is_chosen);
                this.when(is_called, |this| {
                    let never = this.out.exprs().truth_const(false);
                    for place in written {
                        this.write(place, never)?;
                    }
                    let mut passed = Vec::new();
                    for (values, ty) in arguments.iter().zip(&callee.params) {
                        passed.push(this.value(values, ty, subject)?);
                    }
                    clobber_errno(this.out);
                    call_through(this.out, address.start, &passed);
                    this.may_free(this.name)
                })?;
            }
            Some(this.unmodelled(&what, &Type::Bool))
        })
    }

    fn change_state(&mut self, clauses: &[&Clause]) {
        let name = self.name;
        // The models account for these functions wherever they matter.
        let is_accounted_for = names::is_side_effect_free(name) && !self.is_users();
        for clause in clauses {
            match clause {
                Clause::Changes(State::Descriptors) if !is_accounted_for => {
                    self.out.call_model("__descriptors_any", Vec::new());
                }
                Clause::Changes(State::Streams)
                    if !is_accounted_for && self.links_model(Fact::ModelTracksStream) =>
                {
                    self.over_approximate(&format!("state in which '{name}' leaves a stream"));
                }
                Clause::Changes(State::Signals) => {
                    self.over_approximate(&format!("whether the process goes on after '{name}'"));
                }
                Clause::Changes(State::Process) => {
                    self.over_approximate(&format!("the process in which '{name}' returns"));
                    self.out.call_model(names::MAY_BECOME_CHILD, Vec::new());
                }
                Clause::MayBlock => {
                    self.over_approximate(&format!("whether '{name}' waits forever"));
                }
                Clause::Implicit(Implicit::OpensChannel) => {
                    let what =
                        format!("whether a transfer on the channel of '{name}' waits forever");
                    self.over_approximate(&what);
                }
                Clause::Keeps(keeping) => {
                    let operand = match keeping {
                        Keeping::Readable(place) | Keeping::Writable(place) => {
                            &place.pointer.operand
                        }
                        Keeping::Cookie(operand) => operand,
                    };
                    if let Some(argument) = self.arguments.get(operand.parameter().0) {
                        may_keep(self.out, self.call, operand.parameter().0, argument);
                        if let Keeping::Cookie(_) = keeping {
                            crate::callbacks::query_addresses(
                                self.out,
                                std::slice::from_ref(argument),
                            );
                        }
                    }
                }
                _ => {}
            }
        }
        if !clauses.contains(&&Clause::KeepsErrno) {
            clobber_errno(self.out);
        }
        if let Some(text) = Fact::Assumes.text_for(name)
            && self.out.machine().has_glibc()
            && !self.is_users()
        {
            self.out.rely_on(Assumption::Library(text));
        }
    }
}
