// SPDX-License-Identifier: Apache-2.0
//! Checks a proof for completeness and exports it as one ARG (section 5).
//!
//! The export contains each block graph once, with its reduced states, so it is finite for
//! recursive programs too. Calls lead to the root of the callee's graph, and returns to all return
//! sites. A loop entry is covered by the root of the loop's graph.

use std::collections::{BTreeMap, BTreeSet};

use cfa_analysis::BlockKind;
use cpa_core::{Arg, ArgId, Step};

use crate::bam::Bam;
use crate::block_graph::{BlockGraph, GraphId};
use crate::copy_on_write::RefinementMode;

/// The block graphs of a finished analysis, combined into one ARG of the whole program.
#[derive(Debug)]
pub struct Proof {
    /// The graph.
    pub arg: Arg,
    /// The block graph and the original node of each node.
    pub origins: Vec<(GraphId, ArgId)>,
}

impl Bam {
    /// The graphs that the proof consists of, the whole program first.
    pub(crate) fn used(&self) -> Vec<GraphId> {
        let mut found: Vec<GraphId> = self.main.into_iter().collect();
        let mut seen: BTreeSet<GraphId> = found.iter().copied().collect();
        let mut at = 0;
        while let Some(&id) = found.get(at) {
            at += 1;
            let inner = self.store.get(id).uses.values().flatten().map(|usage| usage.inner);
            found.extend(inner.filter(|&inner| seen.insert(inner)));
        }
        found
    }

    /// Checks that all used graphs are fully explored, free of targets, and have applied all
    /// summaries. With in-place refinement, a graph may have changed after it was used.
    ///
    /// # Errors
    /// Describes the first violated condition.
    pub(crate) fn verify(&self) -> Result<(), String> {
        let Some(main) = self.main else { return Err("nothing was explored".to_owned()) };
        let mut open = vec![main];
        let mut seen: BTreeSet<GraphId> = BTreeSet::from([main]);
        while let Some(id) = open.pop() {
            let graph = self.store.get(id);
            self.verify_graph(id, graph)?;
            for usage in graph.uses.values().flatten() {
                let inner = self.store.get(usage.inner);
                if usage.sealed
                    && self.settings.strategy == RefinementMode::InPlace
                    && !inner.settled
                {
                    continue;
                }
                if !inner.settled {
                    return Err(format!("{id} uses {}, which is not finished", usage.inner));
                }
                if !usage.sealed {
                    return Err(format!("{id} did not see the end of {}", usage.inner));
                }
                if self.settings.strategy == RefinementMode::CopyOnWrite
                    && !inner.new_exits(usage).is_empty()
                {
                    return Err(format!("{id} did not apply all exit states of {}", usage.inner));
                }
                if seen.insert(usage.inner) {
                    open.push(usage.inner);
                }
            }
        }
        Ok(())
    }

    fn verify_graph(&self, id: GraphId, graph: &BlockGraph) -> Result<(), String> {
        if test_assertions::enabled!() {
            graph.exploration.verify().map_err(|broken| format!("{id}: {broken}"))?;
        }
        if graph.exploration.waiting() > 0 {
            return Err(format!("nodes of {id} wait"));
        }
        if !graph.settled {
            return Err(format!("{id} is not finished"));
        }
        let arg = graph.arg();
        let block = self.blocks.get(graph.block);
        for node in arg.ids() {
            if arg.target(node).is_some() {
                return Err(format!("{node} of {id} is a target"));
            }
            if arg.covered_by(node).is_some() || self.cpa.steps(arg.state(node)).is_empty() {
                continue;
            }
            let location = arg.location(node);
            if block.ends_at(location) {
                if !graph.exits.contains(&node) {
                    return Err(format!(
                        "{node} of {id} is at the end of its block, but not known to be"
                    ));
                }
                continue;
            }
            let begins = self.blocks.of_head(location).is_some_and(|inner| inner != graph.block);
            // A call may lack a use: it enters nothing if its arguments are infeasible.
            if begins && !graph.uses.contains_key(&node) {
                return Err(format!("the block at {node} of {id} was not looked up"));
            }
        }
        Ok(())
    }

    /// Combines the block graphs in use into one ARG of the whole program. Returns `None` if some
    /// graph is not known to be fully explored and free of targets, as can happen after in-place
    /// refinement.
    pub fn proof(&self) -> Option<Proof> {
        let ids = self.used();
        if ids.iter().any(|&id| !self.store.get(id).settled) {
            return None;
        }
        let mut proof = Proof { arg: Arg::new(), origins: Vec::new() };
        let mut flat: BTreeMap<(GraphId, ArgId), ArgId> = BTreeMap::new();
        for &id in &ids {
            let arg = self.store.get(id).arg();
            let root = arg.root()?;
            for node in std::iter::once(root).chain(arg.ids().filter(|&node| node != root)) {
                if self.ends_loop(id, node) {
                    continue;
                }
                let parts = (arg.state(node).clone(), arg.precision(node).clone());
                flat.insert(
                    (id, node),
                    proof.arg.attach(&self.cpa, parts, arg.location(node), &[]),
                );
                proof.origins.push((id, node));
            }
        }
        for &id in &ids {
            let graph = self.store.get(id);
            let arg = graph.arg();
            for node in arg.ids() {
                let Some(&here) = flat.get(&(id, node)) else { continue };
                for &(parent, step) in arg.parents(node) {
                    for source in self.sources(&flat, (id, parent), step) {
                        proof.arg.connect(source, step, here);
                    }
                }
                let call = self.call_of(id, node);
                for usage in graph.uses.get(&node).into_iter().flatten() {
                    let root = flat[&(usage.inner, self.store.get(usage.inner).arg().root()?)];
                    match call {
                        Some(edge) => proof.arg.connect(here, Step::Enter(edge), root),
                        None => proof.arg.note_cover(here, root),
                    }
                }
                if let Some(by) = arg.covered_by(node) {
                    proof.arg.note_cover(here, flat[&(id, by)]);
                }
            }
        }
        Some(proof)
    }

    /// Whether a node is a loop exit, which the enclosing graph represents.
    fn ends_loop(&self, id: GraphId, node: ArgId) -> bool {
        let graph = self.store.get(id);
        let block = self.blocks.get(graph.block);
        matches!(block.kind, BlockKind::Loop(_)) && block.ends_at(graph.arg().location(node))
    }

    /// The nodes of the combined ARG from which the edge `step` out of `node` starts. If the edge
    /// stands for an inner block, these nodes lie at the end of that block. `flat` maps the nodes
    /// of block graphs to those of the combined ARG.
    fn sources(
        &self,
        flat: &BTreeMap<(GraphId, ArgId), ArgId>,
        (id, node): (GraphId, ArgId),
        step: Step,
    ) -> BTreeSet<ArgId> {
        let Some(uses) = self.store.get(id).uses.get(&node) else {
            return BTreeSet::from([flat[&(id, node)]]);
        };
        let call = self.call_of(id, node);
        let mut found = BTreeSet::new();
        for usage in uses {
            let inner = self.store.get(usage.inner);
            for exit in inner.exits() {
                if call.is_some() {
                    found.insert(flat[&(usage.inner, exit)]);
                    continue;
                }
                let before = inner.arg().parents(exit).iter().filter(|&&(_, last)| last == step);
                before.for_each(|&(parent, last)| {
                    found.extend(self.sources(flat, (usage.inner, parent), last))
                });
            }
        }
        found
    }
}
