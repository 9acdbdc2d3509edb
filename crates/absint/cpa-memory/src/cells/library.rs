// SPDX-License-Identifier: Apache-2.0
//! Summaries of the library models that loop over bytes.
//!
//! A summary applies only in a state in which no check of the model can fail, as when `strlen` gets a
//! terminated string. In any other state the model itself is analysed, and raises the alarms.
//! The same holds if other code may run between its accesses. Only the alarm about an uninitialised
//! character comes from the summary, since the execution goes on after that fault.

use std::sync::Arc;

use cfa::{Behaviour, Fault, FuncId, IntTy};
use cpa_core::domain::{Alarms, Cause, Known};
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_tables::{Effect, Scan};
use mem_values::{Flags, Values};

use crate::MemoryDomain;
use crate::cells::Block;
use crate::facts::{Arenas, Shapes, Unions, summary_of};
use crate::state::{State, Value};
use crate::unanalysed::background;

/// A state in which a model returns, with its result.
pub(crate) type Exit = (State, Value);

/// Computes the exits of a model from its entry state and its arguments, if no check can fail.
pub(crate) type ModelSummary = fn(State, &mut Heap, &[Value]) -> Option<Vec<Exit>>;

/// Reports that a value may be used without having been written.
pub(crate) fn raise_uninitialised(alarms: &mut dyn Alarms) {
    alarms.raise(Fault::UninitializedRead, Cause::Uninitialised, Known::Nothing);
}

impl MemoryDomain {
    /// The states at the exit of a library model, if it has a summary that applies to an entry state.
    pub(crate) fn exits_of_model(
        &mut self,
        func: FuncId,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        if self.heap.module().is_model_with(func, Behaviour::FiltersCounterexamples) {
            return Some(vec![entry.clone()]);
        }
        if self.cfg.func(func).meets_devices || self.heap.background != Effect::default() {
            return None;
        }
        entry.after_model(&mut self.heap, func, alarms)
    }

    /// The states after `scan`, a loop that looks for the end of a string. `None` if the summary of
    /// such loops does not apply to `entry`.
    pub(crate) fn exits_of_scan(
        &mut self,
        scan: Scan,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        if background(&self.heap, &[], scan.load) != Effect::default() {
            return None;
        }
        let mut state = entry.clone();
        self.heap.edge = scan.load;
        let start = state.evaluate(&mut self.heap, scan.address).ok()?;
        let dispatcher = scan.interrupt.map(|it| it.dispatcher);
        if !state.is_undisturbed(&mut self.heap, dispatcher, &[start], None) {
            return None;
        }
        let exit = state.clone().after_scan(&mut self.heap, scan, start)?;
        state.check_characters(&mut self.heap, &[start], alarms);
        Some(vec![exit])
    }
}

impl State {
    /// The states at the exit of a library model, if it has a summary that applies to this entry state,
    /// and nothing disturbs it.
    fn after_model(
        &self,
        heap: &mut Heap,
        func: FuncId,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<Self>> {
        let ir = Arc::clone(&heap.ir);
        let function = &ir.module.funcs[func.index()];
        let summary: ModelSummary = match cfa::plain_name(ir.module.model_name(func)?) {
            "memmove" => Self::memmove,
            "__qsort_exchange_bytes" => Self::exchange,
            // Their bodies are loops over bytes only if a handler may interrupt them.
            "memcpy" if heap.tables.interrupts.contains_key(&func) => Self::memmove,
            "memset" if heap.tables.interrupts.contains_key(&func) => Self::memset,
            name => summary_of(name)?,
        };
        let arguments: Option<Vec<Value>> =
            function.params.iter().map(|&param| self.local(param)).collect();
        let (arguments, has) = (arguments?, |behaviour| ir.module.is_model_with(func, behaviour));
        // The other models with a summary read strings, and write at most text at their first argument.
        let writes_bytes = has(Behaviour::WritesBlock) || has(Behaviour::ExchangesElements);
        let written =
            arguments.first().copied().filter(|_| writes_bytes || has(Behaviour::WritesText));
        let dispatcher = heap.tables.interrupts.get(&func).map(|it| it.dispatcher);
        let calls_other_code =
            dispatcher.is_none() && heap.tables.calls_user.contains(func.index());
        if calls_other_code || !self.is_undisturbed(heap, dispatcher, &arguments, written) {
            return None;
        }
        let exits = summary(self.clone(), heap, &arguments)?;
        if !writes_bytes {
            self.check_characters(heap, &arguments[usize::from(written.is_some())..], alarms);
        }
        let with_result = |(mut state, value): Exit| {
            let typed = |ret: cfa::VarId| Value {
                ty: ir.module.vars[ret.index()].ty,
                ..value.initialised(heap)
            };
            *state.frame_mut() = Vec::from_iter(function.ret.map(|ret| (ret, typed(ret))));
            state
        };
        Some(exits.into_iter().map(with_result).collect())
    }

    /// Raises an alarm if one of `arguments` is a string whose characters may be uninitialised.
    fn check_characters(&self, heap: &mut Heap, arguments: &[Value], alarms: &mut dyn Alarms) {
        if !heap.tables.checks_initialisation {
            return;
        }
        let mut reader = self.clone();
        for &pointer in arguments.iter().filter(|it| it.object.is_some()) {
            let text = reader.read_string(heap, pointer);
            if text.is_none_or(|text| {
                reader.may_be_uninitialised(heap, Block { length: text.length.shifted(1), ..text })
            }) {
                raise_uninitialised(alarms);
            }
        }
    }

    /// The state after a loop that looks for the end of a string, if there certainly is one.
    fn after_scan(mut self, heap: &mut Heap, scan: Scan, start: Value) -> Option<Self> {
        let text = self.read_string(heap, start)?;
        let index = self.local(scan.index).filter(|index| index.object.is_none())?;
        let end = self.displaced(index, text.length);
        self.assign(heap, scan.index, end.initialised(heap)).ok()?;
        self.assign(heap, scan.character, Value::constant(0, index.ty).initialised(heap)).ok()?;
        Some(self)
    }

    pub(crate) fn unsigned(&mut self, heap: &mut Heap, value: Value) -> Form {
        let form = self.as_number(heap, value);
        self.exact(form, IntTy { signed: false, ..value.ty })
    }

    /// The block of `length` bytes at `pointer`, if it provably lies within a live, writable
    /// object.
    pub(crate) fn writable(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        length: Form,
    ) -> Option<Block> {
        let object = self.live_object(heap, pointer)?;
        Arenas::on_block_access(self, heap, Block { object, offset: pointer.form, length });
        let is_valid = !self.has_class(heap, object, |class| class.is_read_only)
            && self.is_inside(heap, object, &pointer.form, &length);
        is_valid.then_some(Block { object, offset: pointer.form, length })
    }

    /// The summary of `memmove`, whose call has already checked both blocks. The loops of the model
    /// would hide that the function copies pointers.
    fn memmove(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, from, count] = arguments else { return None };
        let length = self.unsigned(heap, count);
        let blocks = [to, from].map(|pointer| {
            Unions::before_block(&mut self, heap, &pointer);
            let (object, pointer) = self.as_pointer(heap, pointer);
            self.note_access(heap, object);
            Block { object, offset: pointer.form, length }
        });
        let mut cases = Shapes::cases_before_copy(&mut self, heap, &[blocks[1], blocks[0]])
            .unwrap_or_else(|| vec![self]);
        cases.iter_mut().for_each(|case| case.copy(heap, blocks, 1, false));
        Some(cases.into_iter().map(|case| (case, to)).collect())
    }

    /// The summary of the exchange of two elements by `qsort`. Either element may get the members of either.
    fn exchange(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[left, right, size] = arguments else { return None };
        let length = Form::constant(
            size.as_constant().filter(|_| !heap.tracks_shapes() && left.object == right.object)?,
        );
        let block = self.writable(heap, left, length).and(self.writable(heap, right, length))?;
        let offsets = self.offsets(&left.form).join(self.offsets(&right.form));
        let blocks = [(); 2].map(|()| Block { offset: self.any_offset(offsets), ..block });
        self.copy(heap, blocks, 1, false);
        Some(vec![(self, left)])
    }

    /// The summary of `memset` for the byte 0. Its call has already checked the block.
    fn memset(mut self, heap: &mut Heap, arguments: &[Value]) -> Option<Vec<Exit>> {
        let &[to, byte, count] = arguments else { return None };
        if byte.as_constant() != Some(0) {
            return None;
        }
        let length = self.unsigned(heap, count);
        let block = self.writable(heap, to, length)?;
        self.fill(heap, block, Values::only(Flags::ZERO));
        Some(vec![(self, to)])
    }
}
