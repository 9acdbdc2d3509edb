// SPDX-License-Identifier: Apache-2.0
//! A points-to analysis ahead of the other passes, which tells what each edge accesses.

use crate::orders::Expansions;
use cfa::cursor::Builder;
use cfa::{ExprId, ExprKind, Module, ObjectOp, Op, Options, PointerExpr, Scope};
use cfa_analysis::memory::{self, Partition, Pointer, Provenance, Tag};
use rustc_hash::FxHashSet;

use crate::copies;
use crate::{Annotations, NeedsExternalsInMemory, regions, stubs};

pub(crate) struct Survey {
    /// A copy of the module with regions and with the bodies of stubs, but without dead stores. Its
    /// copies and fills are expanded. It has the edges of the original at the same indices.
    pub(crate) module: Module,
    /// The result of [`memory::regions`].
    pub(crate) partition: Partition,
    /// The reachable edges of the original.
    edges: Vec<usize>,
    expansions: Expansions,
}

impl Survey {
    pub(crate) fn new(
        original: &Module,
        annotations: &Annotations,
        options: &Options,
    ) -> Result<Self, NeedsExternalsInMemory> {
        let mut module = original.clone();
        let expansions = copies::expand_units(&mut module);
        let partition = memory::regions(&module, &annotations.environment(options))
            .ok_or(NeedsExternalsInMemory)?;
        stubs::define(&mut module, &annotations.stubs, annotations.frame_state, &partition);
        regions::assign(&mut module, &partition);
        let (mut edges, startup) = (original.reachable_edges(), original.startup_edges());
        edges.retain(|at| startup.binary_search(at).is_err());
        Ok(Self { module, partition, edges, expansions })
    }

    /// The reachable edges of the original, after its startup.
    pub(crate) fn edges(&self) -> impl Iterator<Item = usize> {
        self.edges.iter().copied()
    }

    /// The objects that its pointers may have.
    pub(crate) fn provenance(&self) -> Provenance {
        let (edges, startup) = (self.module.reachable_edges(), self.module.startup_edges());
        Provenance::new(
            &self.module,
            self.partition.regions.len(),
            &edges,
            &startup.into_iter().collect(),
        )
    }

    /// The loads and stores that can only access local objects whose addresses stay in local variables. A region
    /// may join those with all others, as soon as one `memcpy` has been given both.
    pub(crate) fn private_accesses(&self) -> FxHashSet<usize> {
        let (module, provenance) = (&self.module, self.provenance());
        let is_global = |&(index, _): &(usize, _)| module.vars[index].scope == Scope::Global;
        let globals = provenance.vars.iter().enumerate().filter(is_global).map(|(_, held)| held);
        let mut escaped =
            FxHashSet::from_iter(globals.chain(&provenance.regions).flat_map(Pointer::objects));
        for id in module.exprs.ids() {
            if let ExprKind::Pointer(PointerExpr::Expose(pointer)) = module.exprs.get(id).kind {
                escaped.extend(provenance.value(module, pointer).objects());
            }
        }
        let is_private = |object: usize| {
            let declared = provenance.objects[object].declared;
            declared.is_some_and(|it| module.objects[it.index()].scope != Scope::Global)
                && !escaped.contains(&object)
        };
        let mut edges = module.reachable_edges();
        edges.retain(|&at| match module.graph.edges[at].op {
            Op::Load { addr, .. } | Op::Store { addr, .. } => {
                let pointer = provenance.value(module, addr);
                let may_be_number = pointer.may_be(Tag::Unknown) || pointer.may_be(Tag::Invalid);
                !may_be_number && pointer.objects().all(is_private)
            }
            _ => false,
        });
        edges.into_iter().collect()
    }

    /// The edges of `original`, after its startup, whose counterparts here satisfy a predicate, each with that
    /// counterpart. A copy or fill with such a step is expanded, and those steps stand for it.
    ///
    /// One `memcpy` serves all its callers, and a pointer that is copied in bytes loses its object in most analyses. So the
    /// operation stays whole in the executions for which `needs_steps` gives a condition that does not hold. That gets its pointers.
    pub(crate) fn select(
        &self,
        original: &mut Module,
        annotations: &mut Annotations,
        is_selected: impl Fn(usize) -> bool,
        needs_steps: impl Fn(&mut Builder<'_>, &[ExprId]) -> ExprId,
    ) -> Vec<(usize, usize)> {
        let mut selected = Vec::new();
        for &at in &self.edges {
            let Some(steps) = self.expansions.get(&at) else {
                selected.extend(is_selected(at).then_some((at, at)));
                continue;
            };
            if steps.clone().any(&is_selected) {
                keep_whole(original, at, &needs_steps);
                let own = copies::expand_unit(original, at).expect("it was expanded here");
                let pairs = own.clone().zip(steps.clone());
                selected.extend(pairs.filter(|&(_, step)| is_selected(step)));
                annotations.sequencing.expanded.insert(at, own);
            }
        }
        selected
    }
}

/// Lets executions pass a copy or a fill by another edge with the same operation, unless they need its steps.
fn keep_whole(
    module: &mut Module,
    at: usize,
    needs_steps: impl Fn(&mut Builder<'_>, &[ExprId]) -> ExprId,
) {
    let cfa::Edge { op, dst, .. } = module.graph.edges[at].clone();
    let pointers = match op.as_object() {
        Some(&ObjectOp::Copy { to, from, .. }) => vec![to, from],
        Some(&ObjectOp::Fill { to, .. }) => vec![to],
        _ => unreachable!("only these have steps"),
    };
    Builder::before(module, at, |code| {
        let is_divided = needs_steps(code, &pointers);
        let is_whole = code.module.exprs.not(is_divided);
        code.when(is_whole, |code| {
            code.emit(op);
            code.flow_to(dst);
            code.current = code.fresh();
        });
    });
}
