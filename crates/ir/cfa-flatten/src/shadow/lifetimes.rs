// SPDX-License-Identifier: Apache-2.0
//! The escape analysis that decides which lifetimes are tracked, and the tables that record their ends.

use cfa::{
    AllocKind, Construct, EdgeId, ExprId, ExprKind, FuncId, Module, ObjectId, ObjectOp, Op, Scope,
    VarId,
};
use cfa_analysis::memory::{ObjectSet, Offset, Provenance, Survey, Tag};
use cfa_analysis::{CallGraph, may_accumulate};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use super::state::Field;
use super::{Instrumenter, Local, Scopes};

/// The declared locals whose addresses may outlive them, in ascending order. The `survey` may lack
/// calls of `module` that pass no pointers, such as those of handlers.
pub fn escaping_objects(module: &Module, scopes: &Scopes, survey: &Survey) -> Vec<ObjectId> {
    let (provenance, calls) =
        (survey.provenance(), CallGraph::of_edges(module, module.reachable_edges()));
    let escaping = escaping(&survey.module, scopes, provenance, &calls, survey.edges());
    escaping.iter().filter_map(|&at| provenance.objects[at].declared).sorted().collect()
}

/// The abstract objects of the locals whose address reaches a variable or object that may outlive them.
/// `edges` are the reachable edges after the startup.
fn escaping(
    module: &Module,
    scopes: &Scopes,
    provenance: &Provenance,
    calls: &CallGraph,
    edges: impl Iterator<Item = usize>,
) -> FxHashSet<usize> {
    let (mut locals, mut slots) = (FxHashMap::default(), FxHashMap::default());
    for (&address, &local) in &scopes.locals {
        if let Some((object, _)) = module.exprs.as_address(address) {
            locals.insert(Provenance::declared(object), local);
        } else if let ExprKind::Var(slot) = module.exprs.get(address).kind {
            slots.insert(slot, local);
        }
    }
    for at in edges {
        if let Op::Alloc { var, kind, .. } = module.graph.edges[at].op
            && kind != AllocKind::Heap
            && !kind.is_supplied()
        {
            let func = module.func_of(at);
            let alloca = Local { func, declared_at: 0, block: None, in_expression: false };
            let local = *slots.get(&var).unwrap_or(&alloca);
            locals.extend(provenance.sites.get(&at).map(|&site| (site, local)));
        }
    }
    let mut of_function: FxHashMap<FuncId, Vec<usize>> = FxHashMap::default();
    for (&object, local) in &locals {
        of_function.entry(local.func).or_default().push(object);
    }
    let mut escaping: FxHashSet<usize> =
        locals.keys().copied().filter(|object| locals[object].in_expression).collect();
    // What global variables hold, and objects other than locals.
    let mut lasting = ObjectSet::default();
    for (index, pointer) in provenance.vars.iter().enumerate() {
        let (var, data) = (VarId::new(index), &module.vars[index]);
        let Scope::Local(func) = data.scope else {
            lasting.union_with(&pointer.targets);
            continue;
        };
        if data.temporary && module.funcs[func.index()].ret != Some(var) {
            continue;
        }
        // The variables of callers receive addresses only through results, globals and memory.
        let own = of_function.get(&func).into_iter().flatten().copied();
        escaping.extend(own.filter(|&object| {
            pointer.targets.contains(object)
                && (data.temporary
                    || !locals[&object].encloses(scopes.declared_at.get(&var).copied()))
        }));
    }
    let (all_locals, mut ancestors) = (locals.keys().copied().collect(), FxHashMap::default());
    for (pointer, members) in provenance.regions.iter().zip(&provenance.members) {
        let members = members.iter().filter(|&member| member > Tag::Null as usize);
        let Some(holders) = members.map(|member| locals.get(&member)).collect::<Option<Vec<_>>>()
        else {
            lasting.union_with(&pointer.targets);
            continue;
        };
        for object in pointer.targets.among(&all_locals) {
            let local = &locals[&object];
            let ancestors = ancestors
                .entry(local.func)
                .or_insert_with(|| calls.reaching(calls.callers(local.func).iter().copied()));
            let outlives = |holder: &&Local| {
                scopes.has_threads
                    || ancestors.contains(&holder.func)
                    || holder.func == local.func && !local.encloses(Some(holder.declared_at))
            };
            if holders.iter().any(outlives) {
                escaping.insert(object);
            }
        }
    }
    escaping.extend(lasting.among(&all_locals));
    // Only exit handlers and other threads run after the entry function.
    let is_last = |func| {
        func == module.main
            && calls.callers(func).is_empty()
            && !scopes.has_exit_handlers
            && !scopes.has_threads
    };
    escaping.retain(|object| locals[object].block.is_some() || !is_last(locals[object].func));
    escaping
}

/// Whether an operation is the call of a function whose effects are not modelled.
fn is_unsupported_call(op: &Op) -> bool {
    let Op::Unsupported { construct } = op else { return false };
    matches!(construct.innermost(), Construct::UndefinedCall(_) | Construct::UnmodelledCall(..))
}

/// The kinds of objects that can be freed or closed.
pub(super) const RELEASABLE: [Tag; 4] = [Tag::Heap, Tag::Stream, Tag::Library, Tag::ReadOnly];

/// An edge that frees or closes an object.
pub(super) struct Release {
    edge: usize,
    /// One of the abstract objects that the edge may release, which all have the same metadata
    /// table.
    object: usize,
    /// The base address under which the metadata table lists the released object.
    base: ExprId,
}

impl Instrumenter {
    /// The pointer whose object an edge frees or closes.
    fn released(&self, at: usize) -> Option<ExprId> {
        match &self.module.graph.edges[at].op {
            &Op::Free { addr } => Some(addr),
            Op::Object(op) => match **op {
                ObjectOp::Close(stream) => Some(stream),
                _ => None,
            },
            _ => None,
        }
    }

    /// Adds the objects that may be freed or closed to `may_die`. An unsupported call, or a release
    /// through an unknown pointer, is taken to release any object of a suitable kind.
    pub(super) fn find_freed_objects(&mut self) {
        for &at in &self.edges {
            let op = &self.module.graph.edges[at].op;
            let mut releases_any = is_unsupported_call(op);
            if let Some(pointer) = self.released(at).map(|addr| self.pointer(addr)) {
                let is_releasable =
                    |&object: &usize| RELEASABLE.contains(&self.provenance.objects[object].tag);
                self.may_die.extend(pointer.objects().filter(is_releasable));
                releases_any = pointer.may_be(Tag::Unknown);
            }
            if releases_any {
                let tags =
                    if matches!(op, Op::Free { .. }) { &[Tag::Heap][..] } else { &RELEASABLE };
                for &tag in tags {
                    self.may_die.union_with(self.provenance.tagged(tag));
                }
            }
        }
    }

    /// The allocation edges of the locals that may be used after their lifetime. All such locals
    /// have one, since [`escaping_objects`] has found those that were declared.
    pub(super) fn find_escaping_locals(&mut self) -> Vec<usize> {
        let Self { module, annotations, provenance, edges, startup, .. } = self;
        if !provenance
            .sites
            .iter()
            .any(|(at, &site)| provenance.objects[site].tag == Tag::Stack && !startup.contains(at))
        {
            return Vec::new();
        }
        let later = edges.iter().copied().filter(|at| !startup.contains(at));
        let escaping = escaping(
            module,
            &annotations.scopes,
            provenance,
            &CallGraph::of_edges(module, edges.iter().copied()),
            later,
        );
        let escapes =
            |at: &usize| provenance.sites.get(at).is_some_and(|site| escaping.contains(site));
        let sites = Vec::from_iter(edges.iter().copied().filter(escapes));
        self.may_die.extend(sites.iter().map(|at| provenance.sites[at]));
        sites
    }

    /// The edges that end the lifetime of the local at each address.
    fn ends_of_locals(&self) -> FxHashMap<ExprId, Vec<usize>> {
        let mut ends: FxHashMap<ExprId, Vec<usize>> = FxHashMap::default();
        for &at in &self.edges {
            if let Some(&ObjectOp::StorageDead(address)) =
                self.module.graph.edges[at].op.as_object()
            {
                ends.entry(address).or_default().push(at);
            }
        }
        ends
    }

    /// Whether an escaping local may be allocated again before its lifetime has ended.
    pub(super) fn may_repeat_escaping_allocation(&self) -> bool {
        self.escaping
            .iter()
            .any(|&site| may_accumulate(&self.module, &self.leaving, EdgeId::new(site)))
    }

    /// Lists the edges that free or close an object, each with the base address of the object.
    /// Computing a base address may request further shadow state.
    pub(super) fn releases(&mut self) -> Vec<Release> {
        let mut releases = Vec::new();
        for edge in self.edges.clone() {
            let Some(address) = self.released(edge) else { continue };
            let pointer = self.pointer(address);
            let Some(object) = pointer.objects().next() else { continue };
            // `free` needs the start of an object, whereas `munmap` may get any of its pages.
            let is_at_start =
                pointer.offset == Offset::Constant(0) || matches!(self.op(edge), Op::Free { .. });
            let base = if is_at_start {
                address
            } else {
                let (has_object, base) =
                    (self.has_object(address), self.metadata(address, Field::Base));
                self.module.exprs.ite(has_object, base, address)
            };
            releases.push(Release { edge, object, base });
        }
        releases
    }

    /// Records in the metadata tables when objects are released or leave their scope.
    pub(super) fn end_lifetimes(&mut self, releases: Vec<Release>) {
        for Release { edge, object, base } in releases {
            let freed = self.tag_constant(Tag::Freed);
            if let Some(op) = self.update(object, Field::Tag, base, freed) {
                self.before(edge, op);
            }
        }
        let ends = self.ends_of_locals();
        for site in self.escaping.clone() {
            let func = self.module.func_of(site);
            let latest =
                self.module.ghost("local", self.module.machine.size_type(), Scope::Local(func));
            let (base, expired) = (self.module.read(latest), self.tag_constant(Tag::OutOfScope));
            let Some(expire) = self.update(self.provenance.sites[&site], Field::Tag, base, expired)
            else {
                continue;
            };
            let reset = Op::Assign { var: latest, value: self.module.word(0) };
            let entry = self.module.funcs[func.index()].body.expect("it has edges").entry;
            self.at_nodes.entry(entry).or_default().push(reset.clone());
            let address = self.module.read(self.op(site).written().expect("it allocates"));
            // Only the latest object of a site is remembered.
            if may_accumulate(&self.module, &self.leaving, EdgeId::new(site)) {
                let construct = "repeated stack allocation whose address escapes".into();
                self.before(site, ObjectOp::When(base, Op::Unsupported { construct }).into());
            }
            self.after(site, Op::Assign { var: latest, value: address });
            for &at in ends.get(&address).into_iter().flatten() {
                self.after(at, expire.clone());
                self.after(at, reset.clone());
            }
        }
    }
}
