// SPDX-License-Identifier: Apache-2.0
//! The layer of leaks: a state accounts for each live object on the heap.
//!
//! An allocation gives its anchor the obligation [`must_be_freed`](crate::state::Object::must_be_freed),
//! and `free` through that anchor meets it. An [owning range](crate::shapes) has the obligations of the
//! objects that it summarises. A state that drops an obligation sets [`Flags::LEAKED`] for good. So
//! at a check for leaks, it remains to show that the objects with an obligation are reachable.

use cfa::{EdgeId, Fault, Role, Roots, Scope, VarId};
use cpa_core::domain::{Cause, Env, Known, Loss, Origin};
use mem_unknowns::{Heap, Kind};
use mem_values::flags::{Changes, Flags};
use mem_values::targets::{Class, TargetSet};

use crate::state::{Cell, ObjectIndex, State, Value};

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
    /// Notes that a live object with one of the `targets` may no longer be accounted for.
    pub(crate) fn note_leak(&mut self, heap: &mut Heap, targets: TargetSet) {
        add_leak(heap, &mut self.changes, targets);
    }

    /// Notes that a join drops the objects for which `is_kept` fails.
    pub(crate) fn lose_objects_but(
        &mut self,
        heap: &mut Heap,
        is_kept: impl Fn(ObjectIndex) -> bool,
    ) {
        if let Some(lost) = self.indices().find(|&it| self.object(it).must_be_freed && !is_kept(it))
        {
            self.note_leak(heap, self.object(lost).targets);
        }
    }

    /// The changes of flags as a callee must see them, which cannot account for the caller's objects.
    pub(crate) fn changes_for_callee(&self, heap: &mut Heap) -> Changes {
        let mut changes = self.changes.clone();
        if let Some(object) = self.objects.iter().find(|object| object.must_be_freed) {
            add_leak(heap, &mut changes, object.targets);
        }
        changes
    }

    /// Removes the variables other than the `live` ones. A named variable stays if it has the last
    /// pointer to an object that must be freed, since it keeps that reachable at a call of `exit`.
    pub(crate) fn forget_dead_but_roots(&mut self, heap: &Heap, live: &[VarId]) {
        let is_dead = |entry: &mut (VarId, Value)| live.binary_search(&entry.0).is_err();
        for (var, value) in Vec::from_iter(self.frame_mut().extract_if(.., is_dead)) {
            if let Some(object) = value.object
                && self.object(object).must_be_freed
                && !heap.module().vars[var.index()].temporary
                && self.references_to(object) == 0
            {
                self.set_local(var, value);
            }
        }
    }

    /// Raises the alarms for the objects that may be live at a check for leaks, and that may
    /// not be reachable from `roots`.
    pub(crate) fn check_leaks(&self, heap: &mut Heap, roots: Roots, env: &mut Env<'_>) {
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
            let holes = self.ranges_of(holder).filter_map(|range| range.hole);
            Vec::from_iter(pointees.chain(holes).filter(|_| self.is_live(holder)))
        };
        let reachable = cfa::reachable(self.root_objects(heap, roots, calls), successors);
        let object =
            self.indices().find(|it| self.object(*it).must_be_freed && !reachable.contains(it));
        let range = self.shapes.ranges.iter().find(|range| {
            self.may_own(range)
                && !(reachable.contains(&range.holder) && self.is_live(range.holder))
        });
        object.map(|it| self.object(it).targets).or(range.map(|it| it.pointers.targets))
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
