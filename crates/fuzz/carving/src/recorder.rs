// SPDX-License-Identifier: Apache-2.0
//! Watches a unit test: the calls that it makes of its library, and where their arguments come from.
//!
//! The values of the test's own code are followed through registers and memory. Of the library, only the effects on
//! memory are seen.

mod library;
mod objects;
mod test;

use std::any::Any;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use c_harness::signature::Signature;
use c_spec::Fact;
use cfa::Span;
use cfa_vm::{
    Address, Code, Event, Global, Kind, Memory, MemoryEvent, Observer, Pc, Register, Step,
    ThreadEvent,
};
use concrete_libc::Options;
use rustc_hash::{FxHashMap, FxHashSet};

use self::objects::Tracked;
use crate::log::{Call, Log, Position};
use crate::{Interface, callees, streams};

/// The most records of one run, and the most bytes of the test's objects that they keep.
const MAX_RECORDS: usize = 200_000;
const MAX_KEPT_BYTES: usize = 96 << 20;

/// What a value of the test has to do with the library.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Flow {
    /// Nothing.
    #[default]
    Fixed,
    /// It is the result of a record, perhaps with a constant added.
    Result(u32),
    /// It is computed from such results in another way.
    Derived,
}

/// What is known of a function of the C library.
struct Import {
    /// Its signature, if it may belong to a scenario.
    signature: Option<Rc<Signature>>,
    /// Whether its arguments may name files or variables.
    takes_names: bool,
}

/// A call of the library that has not returned.
struct ActiveCall {
    call: Call,
    /// The depth of the caller, its instruction, and its register for the result.
    depth: usize,
    pc: Pc,
    result: Register,
    /// The thread of the caller, while another one runs.
    thread: Option<cfa_vm::ThreadId>,
}

/// What is known of one process.
#[derive(Clone, Default)]
struct ProcessState {
    registers: Vec<Flow>,
    globals: FxHashMap<Global, Flow>,
    /// The arguments of the function of the test that is about to be entered.
    arguments: Vec<Flow>,
    /// For each depth, the position of the register that gets the result of the current call.
    results: Vec<usize>,
    /// The objects of the test, by their addresses.
    tracked: FxHashMap<Address, Tracked>,
    /// The live objects that the library has made, each with the position that the record of that call was to get.
    made: FxHashMap<Address, Position>,
    /// For each live object, the latest record whose result points into it.
    known: FxHashMap<Address, Position>,
    /// The loads since the latest call, by their addresses and sizes.
    loads: FxHashMap<(Address, u64), Position>,
}

pub(crate) struct Recorder {
    code: Arc<Code>,
    interface: Arc<Interface>,
    /// For each function, whether it belongs to the test or to a model, and its signature.
    is_test: Vec<bool>,
    signatures: Vec<Option<Rc<Signature>>>,
    imports: Vec<Import>,
    pub(crate) log: Log,
    state: ProcessState,
    active: Option<ActiveCall>,
    changed: FxHashSet<Span>,
    /// For each instruction that a call has executed, whether it belongs to one of those operations.
    is_changed: Vec<Option<bool>>,
    kept_bytes: usize,
    /// Whether nothing more is recorded.
    is_stopped: bool,
    /// The instructions that the recording has taken beyond those of the run.
    pub(crate) work: u64,
}

impl Recorder {
    pub(crate) fn new(
        code: &Arc<Code>,
        options: &Options,
        interface: &Arc<Interface>,
        changed: &FxHashSet<Span>,
    ) -> Self {
        let module = &code.executable().module;
        let is_test = |it: &cfa::Function| {
            it.span.file as usize >= module.library || options.is_test_code(it.span)
        };
        let import = |name: &Arc<str>| Import {
            signature: streams::signature(name).map(Rc::new),
            takes_names: Fact::ReadsTestCase.holds_for(name),
        };
        Self {
            is_test: module.funcs.iter().map(is_test).collect(),
            signatures: callees::signatures(module, interface),
            imports: code.imports().iter().map(import).collect(),
            code: Arc::clone(code),
            interface: Arc::clone(interface),
            log: Log::default(),
            state: ProcessState::default(),
            active: None,
            changed: changed.clone(),
            is_changed: Vec::new(),
            kept_bytes: 0,
            is_stopped: false,
            work: 0,
        }
    }

    fn is_full(&self) -> bool {
        self.log.records.len() >= MAX_RECORDS || self.kept_bytes >= MAX_KEPT_BYTES
    }
}

impl Observer for Recorder {
    fn traces_input(&self) -> bool {
        true
    }

    fn enter(&mut self, registers: Range<usize>) {
        if self.active.is_none() {
            self.enter_test(registers);
        }
    }

    #[inline]
    fn step(&mut self, step: &Step<'_>) {
        match &self.active {
            _ if self.is_stopped => {}
            Some(active) if step.depth > active.depth || active.thread.is_some() => {
                self.step_library(step)
            }
            Some(_) => {
                self.finish_call(step);
                self.is_stopped = self.is_full();
                self.step_test(step);
            }
            None => self.step_test(step),
        }
    }

    fn event(&mut self, event: Event<'_>) {
        if let (
            Some(active),
            Event::Read { .. } | Event::Returns { .. } | Event::Requested { .. },
        ) = (&mut self.active, event)
        {
            active.call.effects.reads_file = true;
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        match event {
            _ if self.is_stopped => {}
            MemoryEvent::Release { address, .. } => self.release(memory, address),
            _ if self.active.is_some() => self.access_by_library(memory, event),
            MemoryEvent::Write { address, size } => {
                self.write_by_test(memory, address, size, Flow::Fixed)
            }
            MemoryEvent::Copy { to, from, size } => self.copy_by_test(memory, to, from, size),
            MemoryEvent::Read { .. } | MemoryEvent::Scan { .. } | MemoryEvent::Create { .. } => {}
        }
    }

    /// Other threads count as a part of the active call. Outside one, the order of the test's calls is lost.
    fn thread_event(&mut self, event: ThreadEvent) {
        match (event, &mut self.active) {
            (ThreadEvent::Switch { from, to }, Some(active)) => {
                active.thread = Some(active.thread.unwrap_or(from)).filter(|&caller| caller != to);
            }
            (ThreadEvent::Switch { .. }, None) => self.is_stopped = true,
            _ => {}
        }
    }

    fn fork(&self) -> Box<dyn Any> {
        Box::new(self.state.clone())
    }

    fn exchange_process(&mut self, other: &mut dyn Any) {
        self.is_stopped |= self.active.is_some();
        std::mem::swap(&mut self.state, other.downcast_mut().expect("it is this observer's copy"));
    }
}

/// The start, the size and the kind of the live object in which, or at whose end, `pointer` lies.
fn object_of(memory: &Memory, pointer: Address) -> Option<(Address, u64, Kind)> {
    memory.extent(pointer).filter(|&(start, size, _)| pointer.wrapping_sub(start) <= size)
}
