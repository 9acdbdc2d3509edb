// SPDX-License-Identifier: Apache-2.0
//! How much each basic block matters for the open checks.
//!
//! A block matters if it has an open check, and more if an open check that no run has reached is only a few
//! uncovered blocks behind it. This is directed fuzzing (Böhme et al., AFLGo, 2017, section 3.2), with all
//! open checks as its targets.
//!
//! A campaign that aims at a change also has *suspects*: the operations that the change affects, and those that have
//! lost their proofs. Most work then goes to the seeds that reach a suspect, or come near one.

use std::cell::OnceCell;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

use algo_concolic::Preferred;
use cfa::{FuncId, Span};
use cfa_vm::{Block, Code, Counter};
use rustc_hash::FxHashSet;

use crate::report::FunctionCoverage;

/// The base importance of every basic block. `HAS_OPEN_CHECK` is added for an open check in the
/// block.
const BASE: f32 = 1.0;
const HAS_OPEN_CHECK: f32 = 1.0;
/// The importance that a block gains from an unreached open check in a later block, before division
/// by the distance.
const NEAR_UNREACHED_CHECK: f32 = 6.0;
/// If fewer than one in so many blocks have an open check, these gains grow, so that the proved code does not take all the work.
const SPARSE_CHECKS: f32 = 100.0;

/// The same for a suspect, which also gives its own block this importance.
const NEAR_SUSPECT: f32 = 60.0;
/// The weight of a seed that misses all suspects by one block, against one that reaches a suspect.
const NEAR_MISS: f32 = 0.25;
/// The solver prefers the blocks that lead to an unreached suspect within so many blocks.
const MAX_PREFERRED_DISTANCE: u32 = 12;

/// The least number of blocks from a run to a suspect; 0 if it reaches one, or if there is none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Relevance(u32);

impl Relevance {
    pub(crate) fn reaches_change(self) -> bool {
        self.0 == 0
    }

    /// The factor for the weight of a seed.
    pub(crate) fn factor(self) -> f32 {
        if self.reaches_change() {
            1.0
        } else {
            NEAR_MISS / self.0.min(MAX_PREFERRED_DISTANCE) as f32
        }
    }
}

pub(crate) struct Guidance {
    blocks: Vec<Block>,
    predecessors: Vec<Vec<Counter>>,
    /// The result of [`Self::list_operations`], which each report needs.
    operations: OnceCell<Vec<(Span, Option<Counter>)>>,
    /// Whether some run has entered each block.
    pub(crate) is_covered: Vec<bool>,
    /// The operations with open checks; `None` as long as all are open.
    open: Option<Rc<FxHashSet<Span>>>,
    has_open_check: Vec<bool>,
    /// The definition of each function, and whether it is [worth aiming at](Self::is_worth_aiming_at).
    functions: Vec<(Span, bool)>,
    pub(crate) suspects: Rc<FxHashSet<Span>>,
    /// The distance of each block to a suspect; empty if no block has one.
    suspect_distances: Vec<Option<u32>>,
}

impl Guidance {
    pub(crate) fn new(code: &Code) -> Self {
        let blocks = code.blocks();
        let mut predecessors = vec![Vec::new(); blocks.len()];
        for (index, block) in blocks.iter().enumerate() {
            for successor in &block.successors {
                predecessors[successor.index()].push(Counter::new(index));
            }
        }
        let (is_covered, has_open_check) = (vec![false; blocks.len()], vec![true; blocks.len()]);
        let (suspects, suspect_distances) = Default::default();
        Self {
            blocks,
            predecessors,
            operations: OnceCell::new(),
            is_covered,
            open: None,
            has_open_check,
            functions: code.executable().module.funcs.iter().map(|it| (it.span, true)).collect(),
            suspects,
            suspect_distances,
        }
    }

    pub(crate) fn add_suspects(&mut self, operations: impl Iterator<Item = Span>) {
        Rc::make_mut(&mut self.suspects).extend(operations);
        let is_suspect =
            |block: usize| self.blocks[block].spans.iter().any(|it| self.suspects.contains(it));
        self.suspect_distances = self.distances(is_suspect, |_| true);
        if !self.suspect_distances.contains(&Some(0)) {
            self.suspect_distances.clear();
        }
        self.select_functions();
    }

    /// Whether a `function` has a suspect or, if there is none, an open check.
    pub(crate) fn is_worth_aiming_at(&self, function: FuncId) -> bool {
        self.functions[function.index()].1
    }

    fn select_functions(&mut self) {
        let wanted = Some(&self.suspects).filter(|it| !it.is_empty()).or(self.open.as_ref());
        let Some(wanted) = wanted else { return };
        let starts = BTreeSet::from_iter(wanted.iter().map(|span| (span.file, span.start)));
        for (Span { file, start, end }, is_selected) in &mut self.functions {
            *is_selected =
                starts.range((*file, *start)..=(*file, *end.max(start))).next().is_some();
        }
    }

    /// The blocks with a suspect in the `definition` of a function.
    pub(crate) fn suspects_in(&self, definition: Span) -> Vec<Counter> {
        let is_inside = |it: &Span| {
            it.file == definition.file && (definition.start..definition.end).contains(&it.start)
        };
        let is_own = |&block: &usize| {
            self.is_suspect(block) && self.blocks[block].spans.iter().any(is_inside)
        };
        (0..self.blocks.len()).filter(is_own).map(Counter::new).collect()
    }

    fn is_suspect(&self, block: usize) -> bool {
        self.suspect_distances.get(block) == Some(&Some(0))
    }

    /// How near the run with these block `counts` comes to a suspect.
    pub(crate) fn relevance(&self, counts: &[u8]) -> Relevance {
        let entered = self.suspect_distances.iter().zip(counts).filter(|&(_, &count)| count > 0);
        Relevance(entered.map(|(distance, _)| distance.unwrap_or(u32::MAX)).min().unwrap_or(0))
    }

    /// The suspects, and the blocks on the way to those that no run has reached.
    pub(crate) fn preferred(&self) -> Preferred {
        if self.suspect_distances.is_empty() {
            return Preferred::default();
        }
        let distances = self.distances_to_unreached(|block| self.is_suspect(block));
        let is_near =
            |block: &usize| distances[*block].is_some_and(|it| it <= MAX_PREFERRED_DISTANCE);
        let blocks = (0..self.blocks.len()).filter(is_near).map(Counter::new).collect();
        Preferred { operations: FxHashSet::clone(&self.suspects), blocks }
    }

    /// The number of blocks from each block to one that `is_target`, on a path through blocks that are `passable`.
    fn distances(
        &self,
        is_target: impl Fn(usize) -> bool,
        is_passable: impl Fn(usize) -> bool,
    ) -> Vec<Option<u32>> {
        let mut queue = VecDeque::from_iter((0..self.blocks.len()).filter(|&it| is_target(it)));
        let mut distances = vec![None; self.blocks.len()];
        queue.iter().for_each(|&block| distances[block] = Some(0u32));
        while let Some(block) = queue.pop_front() {
            let distance = distances[block].map(|distance| distance + 1);
            for predecessor in self.predecessors[block].iter().map(|counter| counter.index()) {
                if distances[predecessor].is_none() {
                    distances[predecessor] = distance;
                    queue.extend(is_passable(predecessor).then_some(predecessor));
                }
            }
        }
        distances
    }

    /// The distances to the targets that no run has reached, through the blocks that no run has reached.
    fn distances_to_unreached(&self, is_target: impl Fn(usize) -> bool) -> Vec<Option<u32>> {
        self.distances(|it| is_target(it) && !self.is_covered[it], |it| !self.is_covered[it])
    }

    pub(crate) fn set_open(&mut self, open: FxHashSet<Span>) {
        self.has_open_check = self
            .blocks
            .iter()
            .map(|block| block.spans.iter().any(|span| open.contains(span)))
            .collect();
        self.open = Some(open.into());
        self.select_functions();
    }

    /// A test for whether an operation has an open check.
    pub(crate) fn is_open(&self) -> Box<dyn Fn(Span) -> bool> {
        let open = self.open.clone();
        Box::new(move |span| open.as_ref().is_none_or(|open| open.contains(&span)))
    }

    /// Whether the run with these block `counts` has entered a block that is not covered yet.
    pub(crate) fn has_new_block(&self, counts: &[u8]) -> bool {
        self.is_covered.iter().zip(counts).any(|(&is_covered, &count)| count > 0 && !is_covered)
    }

    /// Records the blocks of a run. Returns whether one is new.
    pub(crate) fn cover(&mut self, counts: &[u8]) -> bool {
        let mut is_new = false;
        for (is_covered, &count) in self.is_covered.iter_mut().zip(counts) {
            is_new |= count > 0 && !*is_covered;
            *is_covered |= count > 0;
        }
        is_new
    }

    /// A score for each basic block, from which seeds get their weights. A block scores higher if
    /// it has an open check, or if it is close to an open check that no run has reached.
    pub(crate) fn importance(&self) -> Vec<f32> {
        let nearness = |weight: f32, distance: Option<u32>| {
            distance.map_or(0.0, |distance| weight / distance.max(1) as f32)
        };
        let open = self.has_open_check.iter().filter(|&&it| it).count().max(1);
        // The weight of a seed is the square root of its scores.
        let emphasis = (self.blocks.len() as f32 / open as f32 / SPARSE_CHECKS).max(1.0).powi(2);
        let of_check = |(distance, &has_open_check): (Option<u32>, &bool)| {
            let own = if has_open_check { HAS_OPEN_CHECK } else { 0.0 };
            BASE + emphasis * (nearness(NEAR_UNREACHED_CHECK, distance) + own)
        };
        let distances = self.distances_to_unreached(|block| self.has_open_check[block]);
        let mut scores =
            Vec::from_iter(distances.into_iter().zip(&self.has_open_check).map(of_check));
        if !self.suspect_distances.is_empty() {
            let distances = self.distances_to_unreached(|block| self.is_suspect(block));
            for (block, distance) in distances.into_iter().enumerate() {
                let distance = if self.is_suspect(block) { Some(0) } else { distance };
                scores[block] += nearness(NEAR_SUSPECT, distance);
            }
        }
        scores
    }

    /// The operations of `code` in ascending order, once for each of their blocks. One that is cut off has none.
    fn list_operations(&self, code: &Code) -> Vec<(Span, Option<Counter>)> {
        let mut all = Vec::from_iter(code.cut_off_spans().into_iter().map(|span| (span, None)));
        // The initialisers of literals and static variables run whether or not their lines are reached.
        let mut is_initialiser = vec![false; self.blocks.len()];
        let mut pending = Vec::from_iter(code.entry_counter(code.executable().module.main));
        while let Some(block) = pending.pop() {
            if !std::mem::replace(&mut is_initialiser[block.index()], true) {
                pending.extend(&self.blocks[block.index()].successors);
            }
        }
        for (index, block) in self.blocks.iter().enumerate().filter(|it| !is_initialiser[it.0]) {
            all.extend(block.spans.iter().map(|&span| (span, Some(Counter::new(index)))));
        }
        all.sort_unstable_by_key(|&(span, _)| span);
        all
    }

    /// What the runs have reached of each function of `code`.
    pub(crate) fn coverage(&self, code: &Code) -> Vec<FunctionCoverage> {
        let operations = self.operations.get_or_init(|| self.list_operations(code));
        let all = Vec::from_iter(operations.chunk_by(|one, other| one.0 == other.0).map(|same| {
            let mut blocks = same.iter().filter_map(|&(_, block)| block);
            (same[0].0, blocks.any(|block| self.is_covered[block.index()]))
        }));
        let mut coverage = Vec::new();
        for (index, function) in code.executable().module.funcs.iter().enumerate() {
            let Some(entry) = code.entry_counter(FuncId::new(index)) else { continue };
            let Span { file, start, end } = function.span;
            let position =
                |offset| all.partition_point(|(it, _)| (it.file, it.start) < (file, offset));
            coverage.push(FunctionCoverage {
                name: function.name.clone(),
                definition: function.span,
                is_entered: self.is_covered[entry.index()],
                operations: all[position(start)..position(end)].to_vec(),
            });
        }
        coverage.retain(|it| (it.definition.file as usize) < code.executable().module.library);
        coverage
    }
}
