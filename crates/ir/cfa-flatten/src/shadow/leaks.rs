// SPDX-License-Identifier: Apache-2.0
//! Leak checks. A leaked object stays leaked, so it suffices to look where executions end and in
//! loops and recursions that may not end. A counter of live objects lets any analysis prove that
//! there are none, or that variables point to all of them.

use std::collections::BTreeSet;

use cfa::{
    AllocKind, BinOp, Check, CmpOp, EdgeId, ExprId, Fault, FuncId, HavocOrigin, NodeId, Op,
    Operands, RegionId, Roots, Scope, Span, VarId,
};
use cfa_analysis::memory::{Provenance, Tag};
use cfa_analysis::{CallGraph, PendingValues, StackSlots, slot_of};
use rustc_hash::FxHashSet;

use super::state::{Field, TAG};
use super::{Instrumenter, Local};

/// The maximum number of pointer variables for which the leak check counts the heap objects that
/// they keep reachable. With more variables, none are counted.
const MAX_COUNTED: usize = 8;

/// A place at which leaks are checked.
struct Site {
    /// The edge before which leaks are checked.
    edge: usize,
    roots: Roots,
    /// Whether the execution continues, so that objects may still be freed.
    continues: bool,
}

/// A root of the leak check: a variable that may keep a heap object reachable.
struct Root {
    var: VarId,
    /// For a local, the global that holds its object during calls that may end the process.
    mirror: Option<VarId>,
}

impl Instrumenter {
    pub(super) fn guard_leaks(&mut self) {
        let allocates =
            |&at: &usize| matches!(self.op(at), Op::Alloc { kind: AllocKind::Heap, .. });
        let is_wanted = self.has(Fault::MemoryLeak) || self.has(Fault::UnfreedMemory);
        if !is_wanted || !self.edges.iter().any(allocates) {
            return;
        }
        let counter = self.count_live_objects();
        let calls = CallGraph::of_edges(&self.module, self.edges.iter().copied());
        let mut sites =
            Vec::from_iter(self.edges.iter().filter_map(|&edge| match self.check(edge)? {
                Check::NoLeaks(roots) => {
                    let continues = self.annotations.leak_checks_in_cycles.contains(&edge);
                    Some(Site { edge, roots, continues })
                }
                _ => None,
            }));
        let with_stack = sites.iter().filter(|site| site.roots == Roots::StaticAndStack);
        let active = calls.reaching(with_stack.map(|site| self.module.func_of(site.edge)));
        for edge in self.calls_after_main(&active) {
            self.end_frame_before(edge);
            sites.push(Site { edge, roots: Roots::Static, continues: true });
        }
        let roots = self.root_variables(&active);
        self.clear_stack_slots(&active);
        let pending = PendingValues::new(&self.module);
        for at in self.edges.clone() {
            if matches!(self.op(at), Op::Call { callee, .. } if active.contains(&callee)) {
                for op in self.hold_pending_values(at, &pending) {
                    self.before(at, op);
                }
                self.publish_locals(at, &roots);
            }
        }
        for site in sites {
            let mut ops = self.forget_out_of_scope(site.edge);
            ops.extend(self.hold_pending_values(site.edge, &pending));
            if self.has(Fault::MemoryLeak) {
                let held = self.count_held(&site, &roots, &mut ops);
                let live = self.module.read(counter);
                let is_possible = match held {
                    Some(held) => self.module.exprs.cmp(CmpOp::Lt, held, live),
                    None => live,
                };
                ops.extend(self.leak_guard(site.edge, Fault::MemoryLeak, site.roots, is_possible));
            }
            if site.continues {
                let node = self.module.graph.edges[site.edge].src;
                self.at_nodes.entry(node).or_default().extend(ops);
                continue;
            }
            if self.has(Fault::UnfreedMemory) {
                let live = self.module.read(counter);
                ops.extend(self.leak_guard(site.edge, Fault::UnfreedMemory, Roots::None, live));
            }
            ops.into_iter().for_each(|op| self.before(site.edge, op));
        }
    }

    /// Adds a ghost variable that counts the live heap objects, updates it at allocations and
    /// frees, and returns the variable.
    fn count_live_objects(&mut self) -> VarId {
        let ty = self.module.machine.size_type();
        let var = self.module.ghost("__live_objects", ty, Scope::Global);
        self.heap_counter = Some(var);
        let (count, zero, one) = (self.module.read(var), self.module.word(0), self.module.word(1));
        self.prologue.push(Op::Assign { var, value: zero });
        for at in self.edges.clone() {
            let value = match self.op(at) {
                Op::Alloc { kind: AllocKind::Heap, .. } => {
                    self.module.exprs.binary(BinOp::Add, count, one)
                }
                Op::Free { addr } => {
                    let freed = self.module.exprs.ite(addr, one, zero);
                    self.module.exprs.binary(BinOp::Sub, count, freed)
                }
                Op::Object(op) if let cfa::ObjectOp::Close(pointer) = *op => {
                    let Some(is_freed) = self.is_opened_stream(pointer) else { continue };
                    let addr = self.module.exprs.ite(is_freed, pointer, zero);
                    self.before(at, Op::Free { addr });
                    let freed = self.module.exprs.ite(addr, one, zero);
                    self.module.exprs.binary(BinOp::Sub, count, freed)
                }
                _ => continue,
            };
            self.before(at, Op::Assign { var, value });
        }
        var
    }

    /// The condition that `pointer` points to a stream other than the standard ones, which is a heap
    /// object for these checks; `None` if it never does.
    fn is_opened_stream(&mut self, pointer: ExprId) -> Option<ExprId> {
        let targets = self.pointer(pointer);
        let objects = targets.objects().map(|object| self.provenance.objects[object]);
        let streams = Vec::from_iter(objects.filter(|object| object.tag == Tag::Stream));
        if streams.iter().all(|stream| stream.declared.is_some()) {
            return None;
        }
        let tag = self.metadata(pointer, Field::Tag);
        let mut is_opened = self.module.exprs.equals(tag, Tag::Stream as i128);
        for standard in streams.iter().filter_map(|stream| stream.declared) {
            let address = self.module.address(standard);
            let differs = self.module.exprs.cmp(CmpOp::Ne, pointer, address);
            is_opened = self.module.exprs.and(is_opened, differs);
        }
        Some(is_opened)
    }

    fn may_hold_heap_object(&self, var: VarId) -> bool {
        let pointer = self.provenance.vars.get(var.index());
        let mut objects = pointer.into_iter().flat_map(|pointer| pointer.objects());
        objects.any(|object| {
            let object = self.provenance.objects[object];
            matches!(object.tag, Tag::Heap | Tag::Stream) && object.declared.is_none()
        })
    }

    /// The variables that may keep heap objects reachable at a leak check: globals, and locals of
    /// the `active` functions. Empty if there are too many. Those locals are cleared on function
    /// entry, since values from earlier calls are not roots.
    fn root_variables(&mut self, active: &BTreeSet<FuncId>) -> Vec<Root> {
        let (word, mut roots) = (self.module.machine.size_type(), Vec::new());
        for var in (0..self.module.vars.len()).map(VarId::new) {
            let cfa::Var { scope, temporary, ty, .. } = self.module.vars[var.index()];
            if temporary || !self.may_hold_heap_object(var) {
                continue;
            }
            if let Scope::Local(func) = scope {
                if !active.contains(&func) {
                    continue;
                }
                self.clear_on_entry(func, var);
            }
            if ty == word {
                roots.push(Root { var, mirror: None });
            }
        }
        if roots.len() > MAX_COUNTED || !self.has(Fault::MemoryLeak) {
            return Vec::new();
        }
        let calls_active = |&&at: &&usize| matches!(self.op(at), Op::Call { callee, .. } if active.contains(&callee));
        let callers = self.edges.iter().filter(calls_active).map(|&at| self.module.func_of(at));
        let callers = FxHashSet::from_iter(callers.map(Scope::Local));
        for root in &mut roots {
            if !callers.contains(&self.module.vars[root.var.index()].scope) {
                continue;
            }
            let var = self.module.ghost("__held", word, Scope::Global);
            self.prologue.push(Op::Assign { var, value: self.module.word(0) });
            root.mirror = Some(var);
        }
        roots
    }

    /// The assignment of 0 to `var`.
    fn clearing(&mut self, var: VarId) -> Op {
        Op::Assign { var, value: self.module.exprs.constant(self.module.vars[var.index()].ty, 0) }
    }

    /// Sets the local `var` to 0 whenever `func` is entered, unless it is a parameter.
    fn clear_on_entry(&mut self, func: FuncId, var: VarId) {
        let function = &self.module.funcs[func.index()];
        if !function.params.contains(&var) {
            let entry = function.body.expect("it has variables").entry;
            let op = self.clearing(var);
            self.at_nodes.entry(entry).or_default().push(op);
        }
    }

    /// Lets the `active` functions forget what their earlier calls have allocated on the stack.
    fn clear_stack_slots(&mut self, active: &BTreeSet<FuncId>) {
        for (slot, allocations) in StackSlots::new(&self.module).iter() {
            let func = self.module.func_of(allocations[0].index());
            if active.contains(&func) {
                self.clear_on_entry(func, slot);
            }
        }
    }

    /// The operations that copy the pointers which are pending at the edge `at` to new variables.
    /// Unlike temporaries, those are roots. They are cleared after the edge.
    fn hold_pending_values(&mut self, at: usize, pending: &PendingValues) -> Vec<Op> {
        let (func, mut ops) = (self.module.func_of(at), Vec::new());
        for &temporary in pending.at(EdgeId::new(at)) {
            let is_root = !self.module.vars[temporary.index()].temporary;
            if is_root || !self.may_hold_heap_object(temporary) {
                continue;
            }
            let ty = self.module.vars[temporary.index()].ty;
            let root = self.module.ghost("pending", ty, Scope::Local(func));
            self.module.vars[root.index()].temporary = false;
            self.clear_on_entry(func, root);
            self.clear_on_entry(func, temporary);
            ops.push(Op::Assign { var: root, value: self.module.read(temporary) });
            let release = self.clearing(root);
            self.after(at, release);
        }
        ops
    }

    /// The base of the heap object that a variable points into or to the end of, or else 0.
    fn heap_object_of(&mut self, var: VarId) -> ExprId {
        let (pointer, zero) = (self.module.read(var), self.module.word(0));
        let [base, size, tag] =
            [Field::Base, Field::Size, Field::Tag].map(|field| self.metadata(pointer, field));
        let mut is_on_heap = self.module.exprs.equals(tag, Tag::Heap as i128);
        if let Some(is_stream) = self.is_opened_stream(pointer) {
            is_on_heap = self.module.exprs.or(is_on_heap, is_stream);
        }
        let (offset, exprs) = (self.offset(pointer), &mut self.module.exprs);
        let conditions = [is_on_heap, exprs.cmp(CmpOp::Le, offset, size)];
        let holds = conditions.into_iter().fold(pointer, |all, one| exprs.and(all, one));
        exprs.ite(holds, base, zero)
    }

    /// Copies the heap objects that the caller's local `roots` point to into ghost globals for the
    /// duration of the edge `call`. If the call ends the process, the leak check then sees these
    /// objects as reachable.
    fn publish_locals(&mut self, call: usize, roots: &[Root]) {
        for op in self.forget_out_of_scope(call) {
            self.before(call, op);
        }
        for root in roots {
            if let Some(var) = root.mirror
                && self.module.vars[root.var.index()].scope
                    == Scope::Local(self.module.func_of(call))
            {
                let (value, zero) = (self.heap_object_of(root.var), self.module.word(0));
                self.before(call, Op::Assign { var, value });
                self.after(call, Op::Assign { var, value: zero });
            }
        }
    }

    /// Builds an expression that counts the distinct live heap objects to which `roots` point at
    /// `site`; `None` if no root applies there. Appends to `ops` the operations that must run
    /// first.
    fn count_held(&mut self, site: &Site, roots: &[Root], ops: &mut Vec<Op>) -> Option<ExprId> {
        let (func, word) = (self.module.func_of(site.edge), self.module.machine.size_type());
        let (mut bases, mut count) = (Vec::new(), None);
        for &Root { var, mirror } in roots {
            let scope = self.module.vars[var.index()].scope;
            let base = match (site.roots, mirror) {
                _ if scope == Scope::Global => self.heap_object_of(var),
                (Roots::StaticAndStack, _) if scope == Scope::Local(func) => {
                    self.heap_object_of(var)
                }
                (Roots::StaticAndStack, Some(mirror)) => self.module.read(mirror),
                _ => continue,
            };
            let mut is_new = base;
            let pointer = self.provenance.vars[var.index()].clone();
            if let Some(object) = pointer.objects().find(|&object| self.may_die.contains(object)) {
                let table = self.table(object, Field::Tag);
                let (load, state) = self.load(site.edge, table, base, TAG);
                ops.push(load);
                is_new = self.module.exprs.equals(state, Tag::Heap as i128);
                if pointer.objects().any(|it| self.provenance.objects[it].tag == Tag::Stream) {
                    let is_stream = self.module.exprs.equals(state, Tag::Stream as i128);
                    let is_open = self.module.exprs.and(base, is_stream);
                    is_new = self.module.exprs.or(is_new, is_open);
                }
            }
            let exprs = &mut self.module.exprs;
            for &earlier in &bases {
                let differs = exprs.cmp(CmpOp::Ne, base, earlier);
                is_new = exprs.and(is_new, differs);
            }
            bases.push(base);
            let is_new = exprs.truth(is_new);
            let one = exprs.cast(is_new, word);
            count = Some(count.map_or(one, |count| exprs.binary(BinOp::Add, count, one)));
        }
        count
    }

    /// The operations that remove the pointers from the local objects of `func` for which
    /// `has_ended` holds. An allocated object is a root only while its slot has its address.
    fn forget_objects(&mut self, func: FuncId, has_ended: impl Fn(&Local) -> bool) -> Vec<Op> {
        let locals = self.annotations.scopes.locals.iter();
        let ended = locals.filter(|(_, local)| local.func == func && has_ended(local));
        let mut ops = Vec::new();
        for addr in Vec::from_iter(ended.map(|(&address, _)| address)) {
            if let Some(slot) = slot_of(&self.module, addr) {
                ops.push(self.clearing(slot));
            } else if let Some((object, _)) = self.module.exprs.as_address(addr) {
                let size = self.module.word(self.module.objects[object.index()].size.into());
                let Provenance { regions, members, .. } = &self.provenance;
                for (index, (contents, members)) in regions.iter().zip(members).enumerate() {
                    if members.contains(Provenance::declared(object))
                        && !contents.targets.is_disjoint(self.provenance.tagged(Tag::Heap))
                    {
                        ops.push(Op::Zero { addr, size, region: RegionId::new(index) });
                    }
                }
            }
        }
        ops
    }

    /// The operations that clear the pointers in the locals of the blocks which do not contain the
    /// edge `at`, since such locals are not roots of the leak check.
    fn forget_out_of_scope(&mut self, at: usize) -> Vec<Op> {
        let (place, func) = (self.span(at), self.module.func_of(at));
        let is_apart = |block: Span| block.end <= place.start || place.end <= block.start;
        let has_ended = |local: &Local| !local.in_expression && local.block.is_some_and(is_apart);
        let mut ops = self.forget_objects(func, has_ended);
        for &(var, block) in &self.annotations.scopes.block_variables {
            let data = &self.module.vars[var.index()];
            if is_apart(block)
                && data.scope == Scope::Local(func)
                && !data.temporary
                && self.provenance.vars[var.index()].objects().next().is_some()
            {
                ops.push(Op::Assign { var, value: self.module.exprs.constant(data.ty, 0) });
            }
        }
        ops
    }

    /// The two operations of a leak check at the edge `at`. The first chooses a heap object that is
    /// unreachable from `roots`, or 0. The second is a guard that reports `fault` if there is such
    /// an object and `is_possible` holds.
    fn leak_guard(
        &mut self,
        at: usize,
        fault: Fault,
        roots: Roots,
        is_possible: ExprId,
    ) -> [Op; 2] {
        let (word, scope) =
            (self.module.machine.size_type(), Scope::Local(self.module.func_of(at)));
        let var = self.module.ghost("leaked", word, scope);
        let leaked = self.module.read(var);
        let (cond, operands) =
            (self.module.exprs.and(is_possible, leaked), Operands::Value(leaked));
        [
            Op::Havoc { var, origin: HavocOrigin::LeakedObject(roots) },
            Check::Guard { fault, span: self.span(at), cond, operands, is_fatal: fault.is_fatal() }
                .into(),
        ]
    }

    /// Clears the locals of `main` before the edge `call`, which runs exit handlers. A check
    /// within a handler would otherwise take them for roots.
    fn end_frame_before(&mut self, call: usize) {
        let scope = Scope::Local(self.module.func_of(call));
        for var in (0..self.module.vars.len()).map(VarId::new) {
            let cfa::Var { scope: own, temporary, ty, .. } = self.module.vars[var.index()];
            if own == scope && !temporary && self.may_hold_heap_object(var) {
                let value = self.module.exprs.constant(ty, 0);
                self.before(call, Op::Assign { var, value });
            }
        }
        for op in self.forget_objects(self.module.func_of(call), |_| true) {
            self.before(call, op);
        }
    }

    /// The calls of exit handlers that follow the end of `main` and may not return, since they are
    /// `active` at a check.
    fn calls_after_main(&self, active: &BTreeSet<FuncId>) -> Vec<usize> {
        let edges = &self.module.graph.edges;
        let successors =
            |node: NodeId| self.leaving.of(node.index()).iter().map(|&at| edges[at as usize].dst);
        let returned = cfa::reachable(self.annotations.scopes.returns.iter().copied(), successors);
        let calls = self.edges.iter().filter(|&&at| {
            returned.contains(&edges[at].src)
                && matches!(self.op(at), Op::Call { callee, .. } if active.contains(&callee))
        });
        calls.copied().collect()
    }
}
