// SPDX-License-Identifier: Apache-2.0
//! The hypotheses that the analyses of a pass rely on.
//!
//! A hypothesis only removes behaviour. So a fixpoint under hypotheses is a valid start for the
//! fixpoint without them: the units that have relied on one are analysed again, and all else follows.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{EdgeId, Scope, Span};
use cpa_core::domain::{AdoptedAnalyses, Hypothesis, HypothesisKind, Origin, Readers};
use itertools::Itertools;
use mem_values::flags::FieldId;
use mem_values::targets::{Place, TargetSet};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::absorption::Renaming;
use crate::heap::Heap;

/// The operation and the form of a hypothesis.
type Subject = (EdgeId, HypothesisKind);

/// A hypothesis that has been stated.
#[derive(Clone, Default)]
struct Statement {
    /// The edge that has made the pointer a number, or foreign.
    cause: Option<EdgeId>,
    /// The analyses that rely on the hypothesis.
    readers: Readers,
}

/// Where a pass may state hypotheses, and where it has done so.
#[derive(Clone, Default)]
pub(crate) struct Hypotheses {
    are_allowed: bool,
    /// The edges at which no hypothesis may be stated.
    refuted: BTreeSet<EdgeId>,
    /// The hypotheses that the analysis has found to be of no use.
    withdrawn: BTreeSet<Subject>,
    /// Whether a fixpoint has had vacuous hypotheses. No further ones are stated then, since each
    /// would cost another fixpoint.
    had_vacuous: bool,
    stated: BTreeMap<Subject, Statement>,
    /// What each operation of the user's code reaches, also in the states that need no hypothesis. A
    /// hypothesis lists these targets, since it speaks of all executions of its operation.
    targets: FxHashMap<(Span, HypothesisKind), TargetSet>,
}

impl Heap {
    /// Whether the analyses may rely on hypotheses at present.
    pub(crate) fn allows_hypotheses(&self) -> bool {
        self.hypotheses.are_allowed
    }

    /// Notes that the current operation of the user's code, which may get a hypothesis of some `kind`,
    /// reaches `targets`.
    pub fn note_targets(&mut self, kind: HypothesisKind, targets: TargetSet) {
        if self.hypotheses.are_allowed && !targets.is_empty() {
            self.add_targets(self.operation((self.users_edge, kind)), targets);
        }
    }

    /// States a hypothesis of some `kind` at the current edge of the user's code, about a pointer
    /// whose other values come from `cause`. Returns whether the current analysis may rely on the
    /// hypothesis.
    pub fn suppose(&mut self, kind: HypothesisKind, cause: Option<EdgeId>) -> bool {
        self.suppose_about((self.users_edge, kind), cause)
    }

    /// Whether the current analysis may rely on a hypothesis that the edge `store` misses `field`,
    /// which it overlaps only because its offset or length has no known bound. That is stated if the
    /// field holds pointers:
    ///
    /// ```c
    /// struct context { long marks[8]; void (*hook)(int); } *context;
    /// long *mark = context->marks;
    /// mark[i] = 1000;   // hypothesis: this writes no byte of `hook`
    /// ```
    pub fn suppose_spared(&mut self, store: EdgeId, field: FieldId) -> bool {
        let data = self.field(field);
        let holds_pointers = data.is_read_as_pointer || !data.hull.targets.is_empty();
        holds_pointers && self.suppose_about((store, HypothesisKind::SparesPointers), None)
    }

    /// Handles the edge `store`, which writes numbers to the array `place`: removes the `fields` that it
    /// misses by a hypothesis. There is no such hypothesis if the elements of the array are unions with a pointer.
    pub fn spare_pointers(
        &mut self,
        store: EdgeId,
        place: Place,
        fields: &mut SmallVec<[FieldId; 4]>,
    ) {
        if !self.hypotheses.are_allowed {
            return;
        }
        let is_in_step = |heap: &Self, field| heap.field(field).place.stride == place.stride;
        if fields.iter().any(|&it| is_in_step(self, it) && self.field(it).is_read_as_pointer) {
            let subject = (store, HypothesisKind::SparesPointers);
            if self.hypotheses.withdrawn.insert(subject) {
                self.withdraw(|stated| stated == subject);
            }
        } else {
            fields.retain(|&mut it| is_in_step(self, it) || !self.suppose_spared(store, it));
        }
    }

    fn suppose_about(&mut self, subject: Subject, cause: Option<EdgeId>) -> bool {
        if self.hypotheses.had_vacuous && self.is_vacuous(subject) {
            return false;
        }
        let (edge, _) = subject;
        let Hypotheses { are_allowed, refuted, withdrawn, stated, .. } = &mut self.hypotheses;
        if !*are_allowed || refuted.contains(&edge) || withdrawn.contains(&subject) {
            return false;
        }
        // The user could not review a statement about code that is not in a source file.
        if !self.ir.is_users(self.ir.edge(edge).span) {
            return false;
        }
        let statement = stated.entry(subject).or_default();
        statement.cause = statement.cause.or(cause);
        self.schedule.read(&mut statement.readers);
        true
    }

    /// The key under which all edges of one operation in the source share their targets.
    fn operation(&self, (edge, kind): Subject) -> (Span, HypothesisKind) {
        (self.ir.edge(edge).span, kind)
    }

    fn add_targets(&mut self, operation: (Span, HypothesisKind), targets: TargetSet) {
        let known = self.hypotheses.targets.entry(operation).or_default();
        *known = self.sets.union(*known, targets);
    }

    fn targets_of(&self, subject: Subject) -> TargetSet {
        self.hypotheses.targets.get(&self.operation(subject)).copied().unwrap_or_default()
    }

    /// Allows hypotheses, except at the `refuted` edges.
    pub(crate) fn allow_hypotheses_except(&mut self, refuted: &[EdgeId]) {
        self.hypotheses.are_allowed = self.has_fields();
        self.hypotheses.refuted.extend(refuted);
        self.withdraw(|(edge, _)| refuted.contains(&edge));
    }

    /// Withdraws all hypotheses, and allows no further ones.
    pub(crate) fn forbid_hypotheses(&mut self) {
        self.hypotheses.are_allowed = false;
        self.hypotheses.targets.clear();
        self.withdraw(|_| true);
    }

    /// Whether `subject` is a load or a call whose pointer no address has reached so far. Its
    /// hypothesis would say no more than that some code is not executed.
    fn is_vacuous(&self, subject @ (_, kind): Subject) -> bool {
        matches!(kind, HypothesisKind::HoldsPointer | HypothesisKind::CallsKnownFunction)
            && self.targets_of(subject).is_empty()
    }

    /// Withdraws the hypotheses that are still vacuous at a fixpoint.
    pub(crate) fn withdraw_vacuous_hypotheses(&mut self) {
        let stated = self.hypotheses.stated.keys().copied();
        let vacuous = BTreeSet::from_iter(stated.filter(|&subject| self.is_vacuous(subject)));
        self.hypotheses.had_vacuous |= !vacuous.is_empty();
        self.withdraw(|subject| vacuous.contains(&subject));
        self.hypotheses.withdrawn.extend(vacuous);
    }

    /// Removes the hypotheses that `is_selected` accepts. The analyses that have relied on them become
    /// stale.
    fn withdraw(&mut self, is_selected: impl Fn(Subject) -> bool) {
        let stated = &mut self.hypotheses.stated;
        for (_, mut statement) in stated.extract_if(.., |&subject, _| is_selected(subject)) {
            self.schedule.wake(&mut statement.readers);
        }
    }

    /// Adds the hypotheses of the fork `other`, whose classes `renaming` translates.
    pub(crate) fn absorb_hypotheses(&mut self, other: &Self, renaming: &mut Renaming) {
        for (&subject, theirs) in &other.hypotheses.stated {
            let own = self.hypotheses.stated.entry(subject).or_default();
            own.cause = own.cause.or(theirs.cause);
        }
        for (&operation, &targets) in &other.hypotheses.targets {
            let targets = renaming.set(targets, &mut self.sets, &other.sets);
            self.add_targets(operation, targets);
        }
    }

    /// Notes that the `analyses` rely on the hypotheses that they have relied on in the absorbed
    /// fork `other`.
    pub(crate) fn adopt_readers_of_hypotheses(&mut self, other: &Self, analyses: &AdoptedAnalyses) {
        for (&subject, theirs) in &other.hypotheses.stated {
            let own = self.hypotheses.stated.entry(subject).or_default();
            analyses.add_readers(&mut own.readers, &theirs.readers);
        }
    }

    /// The hypotheses that have been stated and not withdrawn.
    pub(crate) fn stated_hypotheses(&self) -> Vec<Hypothesis> {
        let describe = |(&(edge, kind), statement): (&Subject, &Statement)| {
            let targets = self.sets.get(self.targets_of((edge, kind))).iter();
            let objects = targets.filter_map(|target| self.class(target.class).origin).unique();
            // A model also writes to the variables of the library.
            let is_listed = |origin: &Origin| {
                kind != HypothesisKind::ChangesKnownObjects || !self.is_librarys(*origin)
            };
            let objects = objects.filter(is_listed).collect();
            Hypothesis { edge, kind, cause: statement.cause, objects }
        };
        self.hypotheses.stated.iter().map(describe).collect()
    }

    fn is_librarys(&self, origin: Origin) -> bool {
        let Origin::Declared(object) = origin else { return false };
        let object = &self.module().objects[object.index()];
        object.scope == Scope::Global && object.visible.is_none()
    }
}
