// SPDX-License-Identifier: Apache-2.0
//! Finds the calls of changed functions in a run, with the arguments that may be varied there.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use c_harness::signature::{Meaning, Signature};
use cfa::{FuncId, Span};
use cfa_vm::{Address, Code, Instruction, Memory, MemoryEvent, Observer, Step};
use concrete_libc::{Options, Process};
use rustc_hash::{FxHashMap, FxHashSet};
use test_case::{Bound, CallState, Form, InnerInput, Input, TestCase};

use crate::forms::{self, Buffer, Passed, Reliance};
use crate::{Interface, callees};

/// The most bytes of one argument that are varied.
const MAX_BYTES: usize = 4096;
/// The leading bytes of a structure in which pointers to further bytes are looked for.
const MEMBER_BYTES: usize = 512;
/// The most calls of one function that are looked at in a run.
const MAX_CALLS: u32 = 400;
/// An observed run is so many times slower.
const SLOWDOWN: u64 = 4;

/// The functions that a change has edited, outside the code of tests.
pub struct ChangedCode {
    is_changed: Vec<bool>,
    signatures: Vec<Option<Rc<Signature>>>,
    operations: FxHashSet<Span>,
}

/// A call of a changed function.
pub struct State {
    /// The function.
    pub function: FuncId,
    /// The call, with what may be varied.
    pub call: CallState,
    /// Whether the call executes a changed operation of that function.
    pub reaches_change: bool,
}

/// Bytes that a function may read.
struct Candidate {
    parameter: usize,
    member: Option<u64>,
    address: Address,
    /// The first bytes from there, and whether the object has more.
    rest: Vec<u8>,
    is_cut: bool,
    /// The number of leading bytes that include all that have been read one by one.
    read: usize,
    is_written: bool,
}

/// An active call of a changed function.
struct Activation {
    function: FuncId,
    depth: usize,
    earlier_calls: u32,
    arguments: Vec<u64>,
    /// `None` if the call is not looked at.
    candidates: Option<Vec<Candidate>>,
    reaches_change: bool,
}

struct Watcher {
    code: Rc<ChangedCode>,
    calls: FxHashMap<FuncId, u32>,
    active: Vec<Activation>,
    /// The changed functions that have been called from unchanged code alone.
    outermost: FxHashSet<FuncId>,
    /// The best state of each function so far, with its merit.
    best: Vec<(State, (bool, usize))>,
}

impl ChangedCode {
    /// The functions of `code` that have some of the changed `operations`.
    pub fn new(
        code: &Code,
        options: &Options,
        interface: &Interface,
        operations: &FxHashSet<Span>,
    ) -> Self {
        let module = &code.executable().module;
        let starts = BTreeSet::from_iter(operations.iter().map(|it| (it.file, it.start)));
        let is_changed = |cfa::Function { span, body, .. }: &cfa::Function| {
            let mut own =
                starts.range((span.file, span.start)..=(span.file, span.end.max(span.start)));
            body.is_some() && own.next().is_some() && !options.is_test_code(*span)
        };
        let mut is_changed = Vec::from_iter(module.funcs.iter().map(is_changed));
        is_changed[module.main.index()] = false;
        Self {
            is_changed,
            signatures: callees::signatures(module, interface),
            operations: operations.clone(),
        }
    }

    /// Whether more than one function is changed.
    pub fn has_several_functions(&self) -> bool {
        self.is_changed.iter().filter(|&&is_changed| is_changed).nth(1).is_some()
    }

    /// The changed functions whose arguments may be varied.
    pub fn functions(&self) -> impl Iterator<Item = FuncId> {
        let takes_any = |it: &Rc<Signature>| !it.parameters.is_empty() && !it.is_variadic;
        let all = self.is_changed.iter().zip(&self.signatures).enumerate();
        all.filter(move |(_, (is_changed, it))| **is_changed && it.as_ref().is_some_and(takes_any))
            .map(|(at, _)| FuncId::new(at))
    }

    /// Runs `case` for at most `max_work` instructions. Returns a call of each changed function, and the work of that.
    pub fn states(
        self: &Rc<Self>,
        process: &mut Process,
        case: &Rc<TestCase>,
        max_work: u64,
    ) -> (Vec<State>, u64) {
        let (calls, active, outermost, best) = Default::default();
        let watcher = Rc::new(RefCell::new(Watcher {
            code: Rc::clone(self),
            calls,
            active,
            outermost,
            best,
        }));
        process.run_with(watcher.clone(), case, max_work);
        let best = std::mem::take(&mut watcher.borrow_mut().best);
        (best.into_iter().map(|(state, _)| state).collect(), SLOWDOWN * process.work())
    }
}

impl Watcher {
    fn enter(&mut self, step: &Step<'_>, function: FuncId, arguments: Vec<u64>) {
        self.outermost.extend(self.active.is_empty().then_some(function));
        let count = self.calls.entry(function).or_default();
        let earlier_calls = std::mem::replace(count, *count + 1);
        let signature =
            self.code.signatures[function.index()].as_ref().filter(|it| !it.is_variadic);
        let candidates = signature
            .filter(|_| earlier_calls < MAX_CALLS)
            .map(|it| candidates(step.memory, it, &arguments));
        self.active.push(Activation {
            function,
            depth: step.depth,
            earlier_calls,
            arguments,
            candidates,
            reaches_change: false,
        });
    }

    fn leave(&mut self, step: &Step<'_>) {
        let Some(Activation {
            function,
            earlier_calls,
            arguments,
            candidates: Some(candidates),
            reaches_change,
            ..
        }) = self.active.pop()
        else {
            return;
        };
        let Some(signature) = &self.code.signatures[function.index()] else { return };
        let inputs = inputs(signature, &arguments, &candidates);
        // A call that reads more has got further.
        let merit = (reaches_change, candidates.iter().map(|it| it.read).sum::<usize>().min(64));
        let known = self.best.iter().position(|(it, _)| it.function == function);
        if inputs.is_empty() || known.is_some_and(|at| self.best[at].1 >= merit) {
            return;
        }
        let module = &step.code.executable().module;
        // No instruction calls the function at which the run starts. One that has run before may now have the test.
        let is_outermost = self.outermost.len() == 1
            && self.active.is_empty()
            && step.functions().all(|it| !self.code.is_changed[it.index()]);
        let call = CallState {
            function: callees::symbol(module, function),
            earlier_calls,
            parameters: arguments.len(),
            is_outermost,
            inputs,
        };
        self.best.retain(|(it, _)| it.function != function);
        self.best.push((State { function, call, reaches_change }, merit));
    }

    fn access(&mut self, address: Address, size: u64, is_write: bool) {
        let innermost = self.active.iter_mut().rev().take(8);
        for own in innermost.flat_map(|it| it.candidates.iter_mut().flatten()) {
            let offset = address.wrapping_sub(own.address) as usize;
            if offset < own.rest.len() && is_write {
                own.is_written = true;
            } else if offset < own.rest.len() && !own.is_written {
                own.read = own.read.max(offset + size as usize).min(own.rest.len());
            }
        }
    }
}

impl Observer for Watcher {
    /// The calls are counted from the start.
    fn traces_input(&self) -> bool {
        true
    }

    #[inline]
    fn step(&mut self, step: &Step<'_>) {
        while self.active.last().is_some_and(|it| it.depth >= step.depth) {
            self.leave(step);
        }
        if let Some(own) = self.active.last_mut() {
            own.reaches_change = own.reaches_change
                || own.depth + 1 == step.depth
                    && self.code.operations.contains(&step.code.span(step.pc));
            if let Instruction::Load8 { place, .. } = *step.instruction {
                self.access(step.address(place), 1, false);
            } else if let Some((place, size, _)) = step.instruction.stored() {
                self.access(step.address(place), size, true);
            }
        }
        if let Instruction::Call { function, arguments, .. } = *step.instruction
            && self.code.is_changed[function.index()]
        {
            let arguments = step.code.arguments(arguments).iter().map(|&it| step.value(it));
            let module = &step.code.executable().module;
            let count = module.real_params(&module.funcs[function.index()]);
            self.enter(step, function, arguments.take(count).collect());
        }
    }

    fn memory_event(&mut self, _: &Memory, event: MemoryEvent) {
        match event {
            MemoryEvent::Read { address, size } | MemoryEvent::Scan { address, size } => {
                self.access(address, size, false)
            }
            MemoryEvent::Write { address, size } => self.access(address, size, true),
            MemoryEvent::Copy { to, from, size } => {
                self.access(from, size, false);
                self.access(to, size, true);
            }
            MemoryEvent::Create { .. } | MemoryEvent::Release { .. } => {}
        }
    }
}

/// The bytes that the `arguments` of a call lead to, directly or through one pointer in memory.
fn candidates(memory: &Memory, signature: &Signature, arguments: &[u64]) -> Vec<Candidate> {
    let candidate = |parameter: usize, member: Option<u64>, address: Address| {
        let (start, size, _) = memory.extent(address)?;
        let room = (start + size).checked_sub(address).filter(|_| address >= start)? as usize;
        let mut rest =
            Vec::from_iter(memory.stored(address).iter().copied().take(room.min(MAX_BYTES)));
        rest.resize(room.min(MAX_BYTES), 0);
        Some(Candidate {
            parameter,
            member,
            address,
            rest,
            is_cut: room > MAX_BYTES,
            read: 0,
            is_written: false,
        })
    };
    let mut all = Vec::new();
    for (position, (parameter, &value)) in signature.parameters.iter().zip(arguments).enumerate() {
        let members = match parameter.meaning {
            Meaning::Bytes { .. } => {
                all.extend(candidate(position, None, value));
                continue;
            }
            Meaning::Cursor => 8,
            _ if parameter.ty.target().is_some_and(|it| it.record().is_some()) => MEMBER_BYTES,
            _ => continue,
        };
        let stored = memory.stored(value);
        for (index, word) in
            stored[..stored.len().min(members)].as_chunks::<8>().0.iter().enumerate()
        {
            all.extend(candidate(position, Some(8 * index as u64), u64::from_le_bytes(*word)));
        }
    }
    all
}

/// What may be varied in a call with these `arguments`, which has read some of the `candidates`.
fn inputs(signature: &Signature, arguments: &[u64], candidates: &[Candidate]) -> Vec<InnerInput> {
    let (mut inputs, mut ranges) = (Vec::new(), Vec::new());
    for own in candidates {
        let Candidate { parameter, member, address, ref rest, .. } = *own;
        let declared = &signature.parameters[parameter];
        let is_constant = declared.ty.target().is_some_and(|it| it.qualifiers.constant);
        let is_input = own.read > 0 || is_constant && member.is_none();
        if !is_input
            || ranges.iter().any(|it: &std::ops::RangeInclusive<Address>| it.contains(&address))
        {
            continue;
        }
        let passed = Passed {
            signature,
            arguments,
            position: parameter,
            address,
            rest,
            heeds_terminator: true,
            is_written: own.is_written,
        };
        let buffer = (member.is_none() || declared.meaning == Meaning::Cursor)
            .then(|| passed.buffer(Reliance::Bounds));
        let is_whole = |it: &Buffer| {
            let is_bounded = matches!(
                it.input.form,
                Form::Bytes { bound: Bound::Length | Bound::Terminator, .. }
            );
            // Bytes beyond the stated end belong to the function too.
            is_bounded && own.read <= it.input.original.len() + 1 && !(own.is_cut && own.is_written)
        };
        let Buffer { mut input, length } = buffer.filter(is_whole).unwrap_or_else(|| {
            // The rest of a text may be read for another input, and its terminator stays.
            let text = rest.iter().position(|&byte| byte == 0).filter(|&it| it + 1 >= own.read);
            let count = text.unwrap_or(own.read);
            let form = Form::Bytes { least: count, most: count, surplus: 1, bound: Bound::Unknown };
            Buffer {
                input: Input { name: declared.name.clone(), original: rest[..count].into(), form },
                length: None,
            }
        });
        if let Form::Bytes { surplus, most, .. } = &mut input.form {
            *surplus = (*surplus).max(own.read.saturating_sub(input.original.len()));
            if *most == 0 {
                continue;
            }
        }
        ranges.push(address..=address + input.original.len() as u64);
        inputs.push(InnerInput { input, parameter, member, length });
    }
    let has_unmeasured = inputs.iter().any(|it| it.length.is_none() && it.member.is_none());
    for (parameter, &value) in arguments.iter().enumerate().filter(|_| !has_unmeasured) {
        let number = forms::number(signature, parameter, value as i64, &[value as i64].into());
        inputs.extend(number.map(|input| InnerInput {
            input,
            parameter,
            member: None,
            length: None,
        }));
    }
    inputs
}
