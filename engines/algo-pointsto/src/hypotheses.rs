// SPDX-License-Identifier: Apache-2.0
//! What the analysis supposes where the rules of C give no bound.
//!
//! | Operation | Hypothesis | Without it |
//! |---|---|---|
//! | an access through a pointer that may be a number or foreign | it reaches a known object | all exposed objects escape |
//! | a call through such a pointer | it reaches a known function | all that unknown code can change escapes |
//! | an unsupported call | it keeps to its arguments | the same |
//! | an open access to a member | the object has the whole structure | the other members may lie outside |
//!
//! Each of these operations has an open check anyway, so a hypothesis adds no line to a review.

use std::collections::BTreeSet;

use cfa::{EdgeId, ExprId, Span};
use cpa_core::domain::{Hypothesis, HypothesisKind};
use indexmap::IndexMap;
use itertools::Itertools;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::accesses::Address;
use crate::classes::Source;
use crate::offsets::at_least;
use crate::solver::{Infeasible, Path, Readers, Solver};
use crate::state::Slot;
use crate::targets::TargetSet;
use crate::values::{Flags, Value};

/// The most targets of a pointer that a hypothesis lists.
const MAX_LISTED: usize = 16;

/// An operation in the source, and the form of a hypothesis about it.
type Subject = (Span, HypothesisKind);

/// Where hypotheses may be stated, and where they have been.
#[derive(Default)]
pub(crate) struct Hypotheses {
    are_allowed: bool,
    /// The operations at which none may be stated.
    refuted: BTreeSet<Span>,
    /// The operations that no address has reached at a fixpoint.
    without_targets: FxHashSet<Subject>,
    /// The hypotheses, each with an edge of its operation and with those who rely on it.
    stated: IndexMap<Subject, (EdgeId, Readers), FxBuildHasher>,
    /// What each operation reaches, also in the states that need no hypothesis; `None` if that is
    /// too much for a list.
    targets: FxHashMap<Subject, Option<TargetSet>>,
}

impl Hypotheses {
    /// Allows hypotheses at all operations but the `refuted`.
    pub(crate) fn allowed_except(refuted: BTreeSet<Span>) -> Self {
        Self { are_allowed: true, refuted, ..Self::default() }
    }

    /// Finds the hypotheses about operations that no address has reached, and returns those who have
    /// relied on one. Such a hypothesis would only say that some code is not executed, so from now on
    /// it lets the operation reach what lies outside the program.
    pub(crate) fn weaken_vacuous(&mut self) -> Readers {
        let mut woken = Readers::default();
        for (subject, (_, readers)) in &mut self.stated {
            if self.targets.get(subject) == Some(&Some(TargetSet::EMPTY))
                && self.without_targets.insert(*subject)
            {
                woken.append(readers);
            }
        }
        woken
    }
}

impl Solver<'_> {
    /// The current edge of `path` or, within a library model, the user's call.
    fn users_edge(&self, path: &Path) -> EdgeId {
        self.units[path.unit].users_call.map_or(path.edge, |(_, call)| call)
    }

    /// States a hypothesis about the current operation. Returns whether `path` may rely on it.
    pub(crate) fn suppose(&mut self, path: &Path, kind: HypothesisKind) -> bool {
        let edge = self.users_edge(path);
        let (span, hypotheses) = (self.checked.edge(edge).span, &mut self.hypotheses);
        let is_allowed = hypotheses.are_allowed
            && self.checked.is_users(span)
            && !hypotheses.refuted.contains(&span);
        self.survey.could_suppose = true;
        if is_allowed {
            hypotheses
                .stated
                .entry((span, kind))
                .or_insert((edge, Readers::default()))
                .1
                .add(path.root);
        }
        is_allowed
    }

    /// The value of `slot` as a pointer that the current operation uses. If it may be a number or
    /// foreign, a hypothesis of some `kind` confines it to its targets.
    pub(crate) fn confine(&mut self, path: &Path, slot: Slot, kind: HypothesisKind) -> Value {
        let mut pointer = path.state[slot].as_pointer(self.memory.word);
        let subject = (self.checked.edge(self.users_edge(path)).span, kind);
        let unbounded = pointer.flags & (Flags::FORGED | Flags::FOREIGN);
        if !unbounded.is_empty() && self.suppose(path, kind) {
            pointer.flags -= unbounded;
            if unbounded.contains(Flags::FOREIGN)
                || self.hypotheses.without_targets.contains(&subject)
            {
                let outside = self.memory.outside();
                pointer.targets = self.memory.sets.union(pointer.targets, outside);
            }
        }
        if self.hypotheses.are_allowed {
            self.note_targets(subject, &pointer);
        }
        pointer.tighten(&self.memory.sets);
        pointer
    }

    fn note_targets(&mut self, subject: Subject, pointer: &Value) {
        let sets = &mut self.memory.sets;
        let known = self.hypotheses.targets.entry(subject).or_insert(Some(TargetSet::EMPTY));
        let is_listable = !pointer.is_wild() && sets.get(pointer.targets).len() <= MAX_LISTED;
        *known = known.filter(|_| is_listable).map(|known| sets.union(known, pointer.targets));
    }

    /// Confines the pointers of a copy or fill, whose checks an empty block has bypassed.
    pub(crate) fn confine_block<const N: usize>(
        &mut self,
        path: &mut Path,
        pointers: [Slot; N],
    ) -> [Slot; N] {
        pointers.map(|slot| {
            let pointer = self.confine(path, slot, HypothesisKind::AccessesKnownObjects);
            let old = path.state[slot].as_pointer(self.memory.word);
            let is_unchanged = (pointer.flags, pointer.targets) == (old.flags, old.targets);
            if is_unchanged { slot } else { path.state.add(pointer) }
        })
    }

    /// Supposes that the member at `address`, the value of the expression `id`, lies in a whole
    /// structure, unless that is known or cannot be.
    pub(crate) fn suppose_structure(
        &mut self,
        path: &mut Path,
        id: ExprId,
        address: Address,
    ) -> Result<(), Infeasible> {
        self.survey.could_suppose |= path.state[address.base].is_wild();
        if !self.hypotheses.are_allowed || self.users_edge(path) != path.edge {
            return Ok(());
        }
        let span = self.checked.edge(path.edge).span;
        let Some(member) = self.checked.module.members.at(id, span) else { return Ok(()) };
        let start = i128::from(address.offset) - i128::from(member.offset);
        let [start, end] = [start, start + i128::from(member.structure_size)].map(at_least);
        let pointer = path.state[address.base];
        if pointer.before >= -start && pointer.room >= end {
            return Ok(());
        }
        // Whether a new object is large enough is just what the checks of its first accesses ask.
        if self.exprs.vars(id).iter().any(|var| self.syntax.new_objects.contains(var)) {
            return Ok(());
        }
        let whole = self.fitting(pointer, start, end, false);
        if whole.may_have_object() && self.suppose(path, HypothesisKind::WithinStructure(member)) {
            self.refine(&mut path.state, address.base, whole)?;
        }
        Ok(())
    }

    /// The hypotheses that have been stated and not withdrawn.
    pub(crate) fn stated_hypotheses(&self) -> Vec<Hypothesis> {
        let describe = |(&subject, &(edge, _)): (&Subject, &(EdgeId, Readers))| {
            let targets = self
                .hypotheses
                .targets
                .get(&subject)
                .copied()
                .flatten()
                .unwrap_or(TargetSet::EMPTY);
            let objects = self.memory.sets.classes(targets).filter_map(|class| {
                match self.memory.sets.class(class).source {
                    Source::Object(origin) => Some(origin),
                    Source::Variable(_) | Source::Literals | Source::Outside => None,
                }
            });
            Hypothesis { edge, kind: subject.1, cause: None, objects: objects.unique().collect() }
        };
        self.hypotheses.stated.iter().map(describe).collect()
    }
}
