// SPDX-License-Identifier: Apache-2.0
//! Finds the blocks and streams that an execution has lost or not released, by marking those that are
//! reachable. Any word that lies in the window of an object counts as a pointer to it.

use cfa::{Fault, Op, Roots, Span, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

use super::{Alarm, Observer, Occasion};
use crate::code::Code;
use crate::machine::{Library, Machine};
use crate::memory::{Kind, Memory, Object};

/// The bits of a word that may be those of an address. Programs keep tags in the others.
const ADDRESS_MASK: u64 = (1 << 47) - 1;

/// The observer for the checks `leaks` and `cleanup`.
pub(super) struct Leaks {
    /// The local variables that may still be read, at each node.
    live: Vec<Vec<VarId>>,
    /// The block of each variable that does not last as long as its function.
    blocks: FxHashMap<VarId, Span>,
    /// The positions of the global variables that are roots.
    globals: Vec<usize>,
}

/// Whether the program has created an object that it should release.
fn is_owned(object: &Object) -> bool {
    (object.kind == Kind::Heap || object.kind == Kind::STREAM) && object.created_at.is_some()
}

impl Observer for Leaks {
    fn sees_instructions(&self) -> bool {
        false
    }

    fn inspect(&mut self, machine: &Machine, library: &dyn Library, occasion: Occasion) -> u64 {
        let Occasion::LeakCheck { roots, is_end } = occasion else { return 0 };
        // An installed library may hold a pointer to any block.
        if machine.memory.foreign.as_ref().is_some_and(|foreign| foreign.is_used) {
            return 0;
        }
        // The stacks of other threads outlast `main`.
        let roots = if machine.has_other_threads() { Roots::StaticAndStack } else { roots };
        let (memory, pc) = (&machine.memory, machine.pc());
        let owned = memory.live_objects().filter(|(_, object)| is_owned(object));
        let unmarked = FxHashSet::from_iter(owned.map(|(window, _)| window));
        let Some(&unfreed) = unmarked.iter().min() else { return 0 };
        let mut marking = Marking { memory, unmarked, marked: Vec::new(), work: 0 };
        let report = |fault, window, predicate| {
            let object = memory.object(window);
            let detail = format!("{} {predicate}", machine.describe_object(object));
            let related = Vec::from_iter(object.created_at.map(|pc| (pc, "allocated here")));
            memory.raise(Alarm { pc, fault, detail, related });
        };
        let faults = &machine.code.executable.observed.faults;
        if faults.contains(&Fault::MemoryLeak) {
            let mut words = library.kept_pointers();
            words.extend(machine.state.threads.held_values());
            words.extend(self.globals.iter().map(|&global| machine.state.globals[global]));
            if roots == Roots::StaticAndStack {
                words.extend(self.locals(machine));
            }
            marking.mark_from(
                &words,
                roots,
                machine.code.executable.module.machine.size_type().bits as usize / 8,
            );
            if let Some(&lost) = marking.unmarked.iter().min() {
                report(Fault::MemoryLeak, lost, "is not freed and no longer reachable");
            }
        }
        if is_end && faults.contains(&Fault::UnfreedMemory) {
            report(Fault::UnfreedMemory, unfreed, "is not freed");
        }
        marking.work
    }
}

impl Leaks {
    pub(super) fn new(code: &Code) -> Self {
        let (module, observed) = (&code.executable.module, &code.executable.observed);
        let globals = code.globals.iter().filter(|(var, _)| !observed.result_parts.contains(var));
        Self {
            live: cfa::liveness::live_locals(module, Op::operands),
            blocks: observed.block_variables.iter().copied().collect(),
            globals: globals.map(|(_, global)| global.index()).collect(),
        }
    }

    /// The values of the variables of all active blocks, of the arguments of active calls, and of
    /// the operands of unfinished expressions.
    fn locals(&self, machine: &Machine) -> Vec<u64> {
        let (code, mut values) = (&machine.code, Vec::new());
        let module = &code.executable.module;
        for (frame, pc) in machine.state.frames.iter().rev().zip(machine.active_instructions()) {
            let (place, live) = (code.span(pc), &self.live[code.nodes[pc.index()].index()]);
            let is_apart = |block: &Span| block.end <= place.start || place.end <= block.start;
            for (var, register) in &code.function(frame.function).variables {
                let is_in_scope = !module.vars[var.index()].temporary
                    && !self.blocks.get(var).is_some_and(is_apart);
                if is_in_scope || live.contains(var) {
                    values.push(machine.registers[frame.first_register + register.index()]);
                }
            }
        }
        values
    }
}

/// A search for the reachable objects, which are named by their windows.
struct Marking<'a> {
    memory: &'a Memory,
    /// The owned objects to which no pointer has been found.
    unmarked: FxHashSet<usize>,
    marked: Vec<usize>,
    /// The work so far, in instructions.
    work: u64,
}

impl Marking<'_> {
    /// Marks what is reachable from `words` and from the objects among `roots`.
    fn mark_from(&mut self, words: &[u64], roots: Roots, pointer_size: usize) {
        let memory = self.memory;
        for (window, object) in memory.live_objects() {
            let has_ended = matches!(object.kind, Kind::Stack(_)) && roots != Roots::StaticAndStack;
            if !is_owned(object) && !object.is_constant && !has_ended {
                self.marked.push(window);
            }
            self.work += 1;
        }
        for &word in words {
            self.mark(word);
        }
        // Pointers that are not aligned are rare, so the second pass is usually spared.
        for stride in [pointer_size, 1] {
            let mut scanned = 0;
            while scanned < self.marked.len() && !self.unmarked.is_empty() {
                let bytes = memory.stored(memory.object(self.marked[scanned]).address);
                for start in (0..bytes.len()).step_by(stride) {
                    self.mark(
                        leading_word(&bytes[start..]) & (u64::MAX >> (64 - 8 * pointer_size)),
                    );
                }
                self.work += (bytes.len() / stride) as u64;
                scanned += 1;
            }
        }
    }

    #[inline]
    fn mark(&mut self, word: u64) {
        if let Some(window) = self.memory.window_of_object(word & ADDRESS_MASK)
            && self.unmarked.remove(&window)
        {
            self.marked.push(window);
        }
    }
}

/// The first 8 bytes as a number. Missing ones are 0.
#[inline]
fn leading_word(bytes: &[u8]) -> u64 {
    match bytes.first_chunk() {
        Some(&word) => u64::from_le_bytes(word),
        None => bytes.iter().rfold(0, |word, &byte| word << 8 | u64::from(byte)),
    }
}
