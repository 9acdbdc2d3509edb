// SPDX-License-Identifier: Apache-2.0
//! Follows the values in the code of the test, and starts a record where they meet the library.

use std::ops::Range;
use std::rc::Rc;

use c_harness::signature::Signature;
use cfa_vm::{Instruction, Memory, Place, Register, Step};
use test_case::{Class, Symbol};

use super::{ActiveCall, Flow, Recorder, object_of};
use crate::callees;
use crate::log::{Call, Effects, Operand, Operation, Record, Source, Use};

/// The most objects of the test that the arguments of one call may reach.
const MAX_USES: usize = 96;
/// The bytes of a variable argument with its tag.
const VARIADIC_SIZE: u64 = 16;

impl Recorder {
    pub(super) fn enter_test(&mut self, registers: Range<usize>) {
        let state = &mut self.state;
        state.registers.resize(state.registers.len().max(registers.end), Flow::Fixed);
        state.registers[registers.clone()].fill(Flow::Fixed);
        for (position, flow) in state.arguments.drain(..).enumerate() {
            state.registers[registers.start + Register::of_parameter(position).index()] = flow;
        }
    }

    fn flow(&self, step: &Step<'_>, register: Register) -> Flow {
        self.state
            .registers
            .get(step.first_register + register.index())
            .copied()
            .unwrap_or_default()
    }

    fn set_flow(&mut self, position: usize, flow: Flow) {
        self.state.registers.get_mut(position).into_iter().for_each(|own| *own = flow);
    }

    /// The flow of the sum of two registers.
    fn sum(&self, step: &Step<'_>, left: Register, right: Register) -> Flow {
        match (self.flow(step, left), self.flow(step, right)) {
            (flow, Flow::Fixed) | (Flow::Fixed, flow) => flow,
            _ => Flow::Derived,
        }
    }

    pub(super) fn step_test(&mut self, step: &Step<'_>) {
        let is_fixed = |this: &Self| step.reads().all(|it| this.flow(step, it) == Flow::Fixed);
        let flow = match *step.instruction {
            Instruction::Call { function, result, .. } if self.is_test[function.index()] => {
                let arguments =
                    step.instruction.arguments().map_or(&[][..], |it| step.code.arguments(it));
                self.state.arguments = arguments.iter().map(|&it| self.flow(step, it)).collect();
                self.state.results.resize(step.depth, usize::MAX);
                self.state.results.push(step.first_register + result.index());
                Flow::Fixed
            }
            Instruction::Call { function, .. } => {
                let symbol = callees::symbol(&step.code.executable().module, function);
                return self.start_call(step, symbol, self.signatures[function.index()].clone());
            }
            Instruction::CallLibrary { function, .. }
                if let Some(signature) = self.imports[function.index()].signature.clone()
                    && self.concerns_library(step, &signature) =>
            {
                let symbol = Symbol { name: signature.name.as_str().into(), unit: 0 };
                return self.start_call(step, symbol, Some(signature));
            }
            Instruction::Return { value } => {
                let result =
                    self.state.results.get(step.depth - 1).filter(|&&it| it < step.first_register);
                if let Some(&result) = result {
                    self.set_flow(result, self.flow(step, value));
                }
                return;
            }
            Instruction::LoadGlobal { global, .. } => {
                self.state.globals.get(&global).copied().unwrap_or_default()
            }
            Instruction::StoreGlobal { global, value } => {
                self.state.globals.insert(global, self.flow(step, value));
                return;
            }
            Instruction::Add(it) => self.sum(step, it.left, it.right),
            Instruction::Subtract(it) if self.flow(step, it.right) == Flow::Fixed => {
                self.flow(step, it.left)
            }
            Instruction::Offset { place, .. } => self.flow_of_place(step, place),
            Instruction::Select { condition, yes, no, .. } => {
                self.flow(step, if step.value(condition) != 0 { yes } else { no })
            }
            ref load if let Some((place, size)) = load.loaded() => self.load(step, place, size),
            ref store if let Some((place, size, value)) = store.stored() => {
                return self.store(step, place, size, value);
            }
            _ if is_fixed(self) => Flow::Fixed,
            _ => Flow::Derived,
        };
        if let Some(result) = step.instruction.result() {
            self.set_flow(step.first_register + result.index(), flow);
        }
    }

    fn flow_of_place(&self, step: &Step<'_>, place: Place) -> Flow {
        match self.flow(step, place.index) {
            Flow::Fixed => self.flow(step, place.base),
            _ => Flow::Derived,
        }
    }

    /// Whether a call of the C library makes a stream, or gets an object that a recorded call has made.
    fn concerns_library(&self, step: &Step<'_>, signature: &Signature) -> bool {
        let arguments = step.instruction.arguments().map_or(&[][..], |it| step.code.arguments(it));
        let mut pairs = signature.parameters.iter().zip(arguments);
        let is_made = |register: Register| self.state.made.contains_key(&step.value(register));
        arguments.len() == signature.parameters.len()
            && (signature.result.is_pointer()
                || pairs.any(|(it, &own)| {
                    it.meaning == c_harness::signature::Meaning::Other && is_made(own)
                }))
    }

    fn push(&mut self, memory: &Memory, operation: Operation, value: u64, may_point: bool) -> Flow {
        let (position, target) =
            (self.log.records.len(), object_of(memory, value).filter(|_| may_point).map(|it| it.0));
        self.state.known.extend(target.map(|start| (start, position)));
        self.log.records.push(Record { operation, value, target });
        Flow::Result(position as u32)
    }

    /// The flow of a loaded value. A load of what the library has written is recorded.
    fn load(&mut self, step: &Step<'_>, place: Place, size: u64) -> Flow {
        let (address, flow) = (step.address(place), self.flow_of_place(step, place));
        let Some((start, _, kind)) = object_of(step.memory, address) else { return Flow::Derived };
        match self.state.tracked.get(&start) {
            Some(own) if !own.is_of_library((address - start) as usize) => {
                return own.flow((address - start) as usize);
            }
            None if flow == Flow::Fixed
                && !self.state.made.contains_key(&start)
                && self.variable_name(kind).is_none() =>
            {
                return Flow::Fixed;
            }
            _ => {}
        }
        let span = step.code.span(step.pc);
        let words = self.interface.unit_test.as_ref().map(|it| &it.kind_words);
        let tells_kind = words.is_some_and(|it| {
            it.range((span.file, span.start)..(span.file, span.end.max(span.start)))
                .next()
                .is_some()
        });
        let stored = step.memory.stored(address).get(..size as usize);
        let Some(bytes) = stored.filter(|_| (size > 1 || tells_kind) && !self.is_full()) else {
            return Flow::Derived;
        };
        if let Some(&position) = self.state.loads.get(&(address, size)) {
            if let Operation::Load { tells_kind: own, .. } =
                &mut self.log.records[position].operation
            {
                *own |= tells_kind;
            }
            return Flow::Result(position as u32);
        }
        let (mut value, unused) = (test_case::number(bytes) as u64, 64 - 8 * size);
        let class = match *step.instruction {
            Instruction::Load8 { is_signed: true, .. }
            | Instruction::Load16 { is_signed: true, .. }
            | Instruction::Load32 { is_signed: true, .. } => {
                value = ((value << unused) as i64 >> unused) as u64;
                Class::Int
            }
            _ if size == 8 && object_of(step.memory, value).is_some() => Class::Pointer,
            _ => Class::Unsigned,
        };
        let from = self.operand(step.memory, address, flow, true);
        self.state.loads.insert((address, size), self.log.records.len());
        let operation = Operation::Load { from, size: size as usize, class, tells_kind };
        self.push(step.memory, operation, value, class == Class::Pointer)
    }

    fn store(&mut self, step: &Step<'_>, place: Place, size: u64, value: Register) {
        let (address, flow, memory) = (step.address(place), self.flow(step, value), step.memory);
        if self.track(memory, address).is_some() {
            return self.write_by_test(memory, address, size, flow);
        }
        let to = self.operand(memory, address, self.flow_of_place(step, place), true);
        if matches!(to.source, Source::Result(_) | Source::Variable(..)) && !self.is_full() {
            let value = self.operand(memory, step.value(value), flow, size == 8);
            self.state.loads.clear();
            self.push(memory, Operation::Store { to, size: size as usize, value }, 0, false);
        }
    }

    fn start_call(
        &mut self,
        step: &Step<'_>,
        function: Symbol,
        mut signature: Option<Rc<Signature>>,
    ) {
        let registers = step.instruction.arguments().map_or(&[][..], |it| step.code.arguments(it));
        let (mut arguments, mut further_classes) = (Vec::new(), Vec::new());
        // The bounds of member arrays follow the real arguments.
        let count = signature
            .as_ref()
            .map_or(usize::MAX, |it| it.parameters.len() + usize::from(it.is_variadic));
        for (position, &register) in registers.iter().enumerate().take(count) {
            let (bits, flow) = (step.value(register), self.flow(step, register));
            match signature.as_ref().map(|it| it.parameters.get(position)) {
                Some(None) => match self.variable_arguments(step.memory, bits) {
                    Some(further) => further.into_iter().for_each(|(class, operand)| {
                        further_classes.push(class);
                        arguments.push(operand);
                    }),
                    None => signature = None,
                },
                parameter => {
                    let may_point = parameter.flatten().is_none_or(|it| it.ty.is_pointer());
                    arguments.push(self.operand(step.memory, bits, flow, may_point));
                }
            }
        }
        let uses = self.uses(step.memory, &arguments);
        let call = Call {
            function,
            signature: signature.filter(|_| uses.len() < MAX_USES),
            is_of_c_library: matches!(step.instruction, Instruction::CallLibrary { .. }),
            unit: step.code.span(step.pc).file as usize,
            arguments,
            further_classes,
            uses,
            effects: Effects::default(),
        };
        let result = step.instruction.result().expect("a call has a result");
        self.state.loads.clear();
        self.active =
            Some(ActiveCall { call, depth: step.depth, pc: step.pc, result, thread: None });
    }

    /// The variable arguments in the array at `array`; `None` if one is no scalar.
    fn variable_arguments(&mut self, memory: &Memory, array: u64) -> Option<Vec<(Class, Operand)>> {
        let word =
            |address: u64| memory.stored(address).get(..8).map_or(0, test_case::number) as u64;
        let mut all = Vec::new();
        for offset in (0..).step_by(VARIADIC_SIZE as usize).take_while(|&it| word(array + it) != 0)
        {
            let class = *Class::VARIADIC.get(word(array + offset) as usize - 1)?;
            let flow = self
                .state
                .tracked
                .get(&array)
                .map_or(Flow::Fixed, |it| it.flow(offset as usize + 8));
            all.push((
                class,
                self.operand(memory, word(array + offset + 8), flow, class == Class::Pointer),
            ));
        }
        Some(all)
    }

    /// The objects of the test that some `arguments` reach.
    fn uses(&mut self, memory: &Memory, arguments: &[Operand]) -> Vec<Use> {
        let (mut uses, mut pending) =
            (Vec::<Use>::new(), Vec::from_iter(arguments.iter().rev().map(|it| it.source.clone())));
        while let Some(source) = pending.pop().filter(|_| uses.len() < MAX_USES) {
            if let Source::Object(id) = source
                && uses.iter().all(|it| it.view.object != id)
                && let Some(view) = self.view(memory, id)
            {
                pending.extend(view.slots.iter().map(|slot| slot.value.source.clone()));
                uses.push(Use {
                    view,
                    is_read_first: None,
                    is_written: false,
                    read_end: 0,
                    is_name: false,
                });
            }
        }
        uses
    }

    /// Records the active call, after which the test goes on with `step`.
    pub(super) fn finish_call(&mut self, step: &Step<'_>) {
        let Some(ActiveCall { mut call, depth, pc, result, .. }) = self.active.take() else {
            return;
        };
        let has_returned = step.depth == depth && step.pc.index() == pc.index() + 1;
        let value = if has_returned { step.value(result) } else { 0 };
        call.signature = call.signature.filter(|_| has_returned);
        let may_point = call.signature.as_ref().is_none_or(|it| it.result.is_pointer());
        let maker =
            object_of(step.memory, value).and_then(|(start, ..)| self.state.made.get(&start));
        call.effects.makes_result = may_point && maker == Some(&self.log.records.len());
        let flow = self.push(step.memory, Operation::Call(call.into()), value, may_point);
        if has_returned {
            self.set_flow(step.first_register + result.index(), flow);
        }
    }
}
