// SPDX-License-Identifier: Apache-2.0
//! Tests, on the runs of the corpus, the hypotheses that a proof has made about pointers and calls.
//!
//! The machine knows the object of each address, but not how the address was computed. So a test
//! refutes a hypothesis only if the operation reaches an object or function that is not listed, or
//! reads a value that is no address.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::Span;
use cfa_vm::{Address, Event, Instruction, Kind, Step, Tracer};
use cpa_core::domain::HypothesisKind;
use rustc_hash::FxHashMap;

/// A [hypothesis](cpa_core::domain::Hypothesis) in terms that do not depend on a module.
#[derive(Clone, Debug)]
pub struct Conjecture {
    /// The operation.
    pub span: Span,
    /// What is supposed of the operation.
    pub kind: HypothesisKind,
    /// The names of the declared objects and the functions that the operation may reach.
    pub names: BTreeSet<Arc<str>>,
    /// Whether the operation may reach allocated objects.
    pub reaches_allocated: bool,
}

impl Conjecture {
    /// Whether the instruction of `step`, which belongs to the operation, shows the conjecture to be
    /// false.
    fn is_refuted_by(&self, step: &Step<'_>) -> bool {
        let has_list = self.reaches_allocated || !self.names.is_empty();
        match (self.kind, *step.instruction) {
            (HypothesisKind::AccessesKnownObjects | HypothesisKind::CallsKnownFunction, _)
                if !has_list =>
            {
                false
            }
            // The first argument may be a string literal, which no list has.
            (HypothesisKind::AccessesKnownObjects, Instruction::CallLibrary { .. }) => false,
            (HypothesisKind::HoldsPointer, Instruction::Load64 { place, .. }) => {
                let bytes = step.memory.stored(step.address(place)).first_chunk();
                let value = bytes.map_or(0, |&bytes| u64::from_le_bytes(bytes));
                value != 0 && !step.memory.has_object(value)
            }
            (HypothesisKind::WithinStructure(member), _) => lacks_structure(step, member),
            (HypothesisKind::ChangesKnownObjects | HypothesisKind::AccessesKnownObjects, _) => {
                destination(step).is_some_and(|pointer| !self.may_reach(step, pointer))
            }
            (HypothesisKind::SparesPointers, _) => writes_pointer(step),
            (HypothesisKind::CallsKnownFunction, Instruction::Call { function, .. }) => {
                !self.names.contains(&step.code.executable().module.funcs[function.index()].name)
            }
            _ => false,
        }
    }

    /// Whether `pointer` has a listed object, or none of the program.
    fn may_reach(&self, step: &Step<'_>, pointer: Address) -> bool {
        match step.memory.extent(pointer).map(|(_, _, kind)| kind) {
            Some(Kind::Static(object) | Kind::Stack(Some(object))) => {
                let name = &step.code.executable().module.objects[object.index()].name;
                // The module for proofs allocates a local whose address may outlive it.
                self.names.contains(name) || self.reaches_allocated && name.contains("::")
            }
            Some(Kind::Heap | Kind::Stack(None)) => self.reaches_allocated,
            _ => true,
        }
    }
}

/// Whether the instruction of `step` accesses `member` in an object that is too small for its structure.
fn lacks_structure(step: &Step<'_>, member: cfa::Member) -> bool {
    let (Instruction::Load8 { place, .. }
    | Instruction::Load16 { place, .. }
    | Instruction::Load32 { place, .. }
    | Instruction::Load64 { place, .. }
    | Instruction::Store8 { place, .. }
    | Instruction::Store16 { place, .. }
    | Instruction::Store32 { place, .. }
    | Instruction::Store64 { place, .. }) = *step.instruction
    else {
        return false;
    };
    let Some((object, size, _)) = step.memory.extent(step.pointer(place)) else { return false };
    let start = step.address(place).wrapping_sub(object).wrapping_sub(member.offset.into());
    start.saturating_add(member.structure_size.into()) > size
}

/// Whether the instruction of `step` is a store within a word that is a pointer to a live object
/// before or afterwards, or a copy of such a word.
fn writes_pointer(step: &Step<'_>) -> bool {
    let is_pointer = |word: &[u8; 8]| step.memory.extent(u64::from_le_bytes(*word)).is_some();
    let (place, value, size) = match *step.instruction {
        Instruction::Copy { from, size, .. } => {
            let (from, size) = (step.value(from), step.value(size) as usize);
            let bytes = step.memory.stored(from);
            let aligned = bytes.get(from.wrapping_neg() as usize % 8..size.min(bytes.len()));
            return aligned.unwrap_or_default().as_chunks().0.iter().any(is_pointer);
        }
        Instruction::Store8 { place, value } => (place, value, 1),
        Instruction::Store16 { place, value } => (place, value, 2),
        Instruction::Store32 { place, value } => (place, value, 4),
        Instruction::Store64 { place, value } => (place, value, 8),
        _ => return false,
    };
    let (address, value) = (step.address(place), step.value(value).to_le_bytes());
    let offset = address % 8;
    let Some(&before) = step.memory.stored(address - offset).first_chunk::<8>() else {
        return false;
    };
    let mut after = before;
    for (byte, new) in after[offset as usize..].iter_mut().zip(&value[..size]) {
        *byte = *new;
    }
    is_pointer(&before) || is_pointer(&after)
}

/// The pointer through which the instruction of `step` writes. For a function of the library, that is
/// taken to be the first argument.
fn destination(step: &Step<'_>) -> Option<Address> {
    match *step.instruction {
        Instruction::Store8 { place, .. }
        | Instruction::Store16 { place, .. }
        | Instruction::Store32 { place, .. }
        | Instruction::Store64 { place, .. } => Some(step.pointer(place)),
        Instruction::Copy { to, .. } | Instruction::Fill { to, .. } => Some(step.value(to)),
        Instruction::CallLibrary { arguments, .. } => {
            step.code.arguments(arguments).first().map(|&first| step.value(first))
        }
        _ => None,
    }
}

/// Watches runs for operations that refute a conjecture.
pub(crate) struct Refuter {
    /// The conjectures that no run has refuted, by their operations.
    standing: FxHashMap<Span, Vec<Conjecture>>,
    /// The operations whose conjectures are false.
    pub(crate) refuted: Vec<Span>,
}

impl Refuter {
    pub(crate) fn new(conjectures: Vec<Conjecture>) -> Self {
        let mut standing = FxHashMap::<_, Vec<_>>::default();
        for conjecture in conjectures {
            standing.entry(conjecture.span).or_default().push(conjecture);
        }
        Self { standing, refuted: Vec::new() }
    }
}

impl Tracer for Refuter {
    fn step(&mut self, step: &Step<'_>) {
        let span = step.code.span(step.pc);
        let Some(conjectures) = self.standing.get(&span) else { return };
        if conjectures.iter().any(|conjecture| conjecture.is_refuted_by(step)) {
            self.standing.remove(&span);
            self.refuted.push(span);
        }
    }

    fn event(&mut self, _: Event<'_>) {}
}
