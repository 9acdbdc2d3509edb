// SPDX-License-Identifier: Apache-2.0
//! Leaks: a state accounts for each live object on the heap.
//!
//! An allocation gives its anchor an [`Obligation`],
//! and `free` through that anchor meets it. An owning range has the obligations of the
//! objects that it summarises. A state that drops an obligation sets [`Flags::LEAKED`] for good. So
//! at a check for leaks, it remains to show that the objects with an obligation are reachable.

use cfa::{AllocKind, Check, EdgeId, Fault, FuncId, Role, Roots, Scope, VarId};
use cpa_core::domain::{Cause, Env, Known, Loss, Origin};
use mem_invariants::{Heap, Kind};
use mem_values::{Changes, Class, Flags, TargetSet};
use module_interp::{Instance, Mismatch, require};
use serde::{Deserialize, Serialize};

use crate::facts::{Birth, Fact, Lifetime, Outcome, Shapes};
use crate::join::{Join, Joined, Side};
use crate::membership::Membership;
use crate::state::{Cell, Object, ObjectIndex, State, Value};
use crate::units::Import;

/// All data of this fact is in the objects and the flags.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Leaks;

/// What must still happen to an object.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Obligation {
    /// Whether the object may be a live one on the heap that nothing else accounts for.
    must_be_freed: bool,
}

/// The edge by which the user knows an allocated object with one of the `targets`.
fn allocation_of(heap: &Heap, targets: TargetSet) -> Option<EdgeId> {
    heap.sets.get(targets).iter().find_map(|target| match heap.class(target.class).origin? {
        Origin::Allocated(edge) => Some(edge),
        Origin::Declared(_) => None,
    })
}

/// Notes in `changes` that an object with one of the `targets` is no longer accounted for.
fn add_leak(heap: &mut Heap, changes: &mut Changes, targets: TargetSet) {
    if heap.tables.checks_leaks && heap.has_fields() {
        let status = heap.status(Class::GLOBALS);
        heap.note_cause(status, Flags::LEAKED, allocation_of(heap, targets));
        changes.add(status, Flags::LEAKED);
    }
}

/// Whether `edge` certainly lies in the block of the local `class`. That is not asked of an
/// allocation on the stack, since states record the end of its lifetime.
fn is_in_block(heap: &Heap, class: Class, edge: EdgeId) -> bool {
    let Some(object) = heap.class(class).declared() else { return true };
    let place = heap.ir.edge(edge).span;
    let block = heap.module().objects[object.index()].visible;
    block.is_some_and(|block| {
        block.file == place.file && (block.start..block.end).contains(&place.start)
    })
}

impl State {
    /// Removes the variables other than the `live` ones. A named variable stays if it has the last
    /// pointer to an object that must be freed, since it keeps that reachable at a call of `exit`.
    fn forget_dead_but_roots(&mut self, heap: &Heap, live: &[VarId]) {
        let is_dead = |entry: &mut (VarId, Value)| live.binary_search(&entry.0).is_err();
        for (var, value) in Vec::from_iter(self.frame_mut().extract_if(.., is_dead)) {
            if let Some(object) = value.object
                && self.object(object).facts.leaks.must_be_freed
                && !heap.module().vars[var.index()].temporary
                && self.references_to(object) == 0
            {
                self.set_local(var, value);
            }
        }
    }

    /// Raises the alarms for the objects that may be live at a check for leaks, and that may
    /// not be reachable from `roots`.
    fn check_leaks(&self, heap: &mut Heap, roots: Roots, env: &mut Env<'_>) {
        if !heap.tables.checks_leaks || !heap.has_fields() {
            return;
        }
        let status = heap.status(Class::GLOBALS);
        let has_leaked = self.flags_of(heap, status).contains(Flags::LEAKED);
        for (fault, roots) in [(Fault::MemoryLeak, roots), (Fault::UnfreedMemory, Roots::None)] {
            let allocation = match self.unreachable_object(heap, roots, env.calls) {
                Some(targets) => allocation_of(heap, targets),
                None if has_leaked => heap.cause(status, Flags::LEAKED),
                None => continue,
            };
            let known = allocation.map_or(Known::Nothing, |edge| Known::Lost(Loss::Leaked, edge));
            env.alarms.raise(fault, Cause::Leak, known);
        }
    }

    /// The targets of an object with an obligation that is not certainly reachable from `roots`.
    fn unreachable_object(&self, heap: &Heap, roots: Roots, calls: &[EdgeId]) -> Option<TargetSet> {
        let successors = |holder: ObjectIndex| {
            let cells =
                self.cells.iter().filter(|it| it.object == holder && self.is_named(heap, it));
            let pointees = cells.filter_map(|cell| self.held_object(&cell.value));
            let holes =
                self.folded().into_iter().filter(|it| it.holder == holder).filter_map(|it| it.hole);
            Vec::from_iter(pointees.chain(holes).filter(|_| self.is_live(holder)))
        };
        let reachable = cfa::reachable(self.root_objects(heap, roots, calls), successors);
        let object = self
            .indices()
            .find(|it| self.object(*it).facts.leaks.must_be_freed && !reachable.contains(it));
        let is_lost = |holder| !(reachable.contains(&holder) && self.is_live(holder));
        object.map(|it| self.object(it).targets).or_else(|| Shapes::folded_targets(self, &is_lost))
    }

    /// The object that `value` keeps reachable, if its anchor has one.
    fn held_object(&self, value: &Value) -> Option<ObjectIndex> {
        value.object.filter(|_| self.is_within_object(value))
    }

    /// Whether `cell` is storage of the program, and no temporary global variable.
    fn is_named(&self, heap: &Heap, cell: &Cell) -> bool {
        if self.object(cell.object).declared != Some(Class::GLOBALS) {
            return true;
        }
        let var = heap.ir.var(Heap::variable_at(cell.offset.constant as i64));
        !var.temporary || var.role == Role::LeakRoot
    }

    /// The objects that are among `roots`, or to which a variable among them points.
    fn root_objects(&self, heap: &Heap, roots: Roots, calls: &[EdgeId]) -> Vec<ObjectIndex> {
        let positions = || std::iter::once(&heap.edge).chain(calls.iter().rev());
        let is_root = |&index: &ObjectIndex| {
            let Some(class) = heap.sets.only_class(self.object(index).targets) else {
                return false;
            };
            match roots {
                Roots::None => false,
                _ if heap.is_local(class) => {
                    roots == Roots::StaticAndStack
                        && positions().any(|&edge| is_in_block(heap, class, edge))
                }
                _ => heap.class(class).kind == Kind::Declared,
            }
        };
        let mut objects = Vec::from_iter(self.indices().filter(is_root));
        if roots == Roots::StaticAndStack {
            for (frame, &edge) in self.frames[1..].iter().rev().zip(positions()) {
                let span = heap.ir.edge(edge).span;
                let in_scope = heap.ir.names_at(span.file, span.start);
                let is_in_scope = |var: &VarId| {
                    in_scope.contains_key(var) && heap.ir.var(*var).scope != Scope::Global
                };
                let pending = heap.tables.pending_values.at(edge);
                let variables =
                    frame.iter().filter(|(var, _)| is_in_scope(var) || pending.contains(var));
                objects.extend(variables.filter_map(|(_, value)| self.held_object(value)));
            }
        }
        objects
    }
}

impl Leaks {
    /// If shapes are tracked, removes variables that are not `live`, in place of the core. Returns
    /// whether it has.
    pub(crate) fn forget_dead(state: &mut State, heap: &Heap, live: &[VarId]) -> bool {
        if heap.tracks_shapes() {
            state.forget_dead_but_roots(heap, live);
        }
        heap.tracks_shapes()
    }

    /// The state has lost track of a live object with one of the `targets`.
    pub(crate) fn on_loss(state: &mut State, heap: &mut Heap, targets: TargetSet) {
        add_leak(heap, &mut state.changes, targets);
    }

    /// Tests that each live object on the heap is `folded` or has an obligation, unless the state
    /// admits a leak.
    pub(crate) fn admits_folded(
        test: &Membership<'_>,
        folded: &[Instance],
    ) -> Result<(), Mismatch> {
        let status = test.heap.known_status(Class::GLOBALS);
        let flags = status.and_then(|status| test.flags_of(status)).unwrap_or(Flags::LEAKED);
        if !test.heap.tables.checks_leaks || flags.contains(Flags::LEAKED) {
            return Ok(());
        }
        let anchors =
            test.state.indices().filter(|&it| test.state.object(it).facts.leaks.must_be_freed);
        let obliged = Vec::from_iter(anchors.map(|anchor| test.instances[anchor.index()]));
        let is_lost = |it: &Instance| !folded.contains(it) && !obliged.contains(&Some(*it));
        // An anchor whose object is not known may stand for any one.
        let unknown = obliged.iter().filter(|instance| instance.is_none()).count();
        require(test.execution.allocated().filter(is_lost).count() <= unknown, || {
            "nothing accounts for a live object on the heap".into()
        })
    }
}

impl Fact for Leaks {
    fn decides(heap: &Heap, fault: Fault) -> bool {
        fault.is_leak() && heap.tables.checks_leaks && heap.has_fields()
    }

    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome> {
        let Check::NoLeaks(roots) = check else { return None };
        state.check_leaks(heap, roots, env);
        Some(Ok(()))
    }

    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        match event {
            Lifetime::Birth(object, birth) => {
                state.object_mut(object).facts.leaks.must_be_freed = heap.tables.checks_leaks
                    && matches!(birth, Birth::Allocated(AllocKind::Heap) | Birth::Unfolded);
            }
            Lifetime::Disposal(object) => {
                state.object_mut(object).facts.leaks.must_be_freed = false;
            }
            _ => {}
        }
    }

    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object) {
        result.facts.leaks.must_be_freed = join.heap.tables.checks_leaks
            && join.objects_of(pair).any(|object| object.facts.leaks.must_be_freed);
    }

    /// A callee cannot account for the objects of its caller.
    fn export(_: &State, heap: &mut Heap, entry: &mut State, changes: &mut Changes) {
        for object in &mut entry.objects {
            if std::mem::take(&mut object.facts.leaks.must_be_freed) {
                add_leak(heap, changes, object.targets);
            }
        }
    }

    /// Lets the caller account for the objects that the callee has not freed.
    fn import_rest(import: &mut Import<'_>, _: FuncId) {
        for index in import.exit.indices() {
            if import.exit.object(index).facts.leaks.must_be_freed {
                let (object, _) = import.object(index);
                import.caller.object_mut(object).facts.leaks.must_be_freed = true;
            }
        }
    }

    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        // Otherwise `Shapes` asks, once it has found the folded objects.
        if test.heap.has_fields() && test.state.folded().is_empty() {
            Self::admits_folded(test, &[])?;
        }
        Ok(())
    }

    fn around_commits(
        joined: &mut Joined<'_, '_>,
        heap: &mut Heap,
        proceed: impl FnOnce(&mut Joined<'_, '_>, &mut Heap),
    ) {
        proceed(joined, heap);
        for (side, state) in joined.sides.iter_mut().enumerate() {
            let is_kept = |index| joined.pairs.iter().any(|pair| pair[side].index() == Some(index));
            if let Some(lost) = state
                .indices()
                .find(|&it| state.object(it).facts.leaks.must_be_freed && !is_kept(it))
            {
                Self::on_loss(state, heap, state.object(lost).targets);
            }
        }
    }
}
