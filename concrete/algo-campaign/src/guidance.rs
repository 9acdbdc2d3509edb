// SPDX-License-Identifier: Apache-2.0
//! How much each basic block matters for the open checks.
//!
//! A block matters if it has an open check, and more if an open check that no run has reached is only a few
//! uncovered blocks behind it. This is directed fuzzing (Böhme et al., AFLGo, 2017, section 3.2), with all
//! open checks as its targets.

use std::collections::VecDeque;
use std::rc::Rc;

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

pub(crate) struct Guidance {
    blocks: Vec<Block>,
    predecessors: Vec<Vec<Counter>>,
    /// Whether some run has entered each block.
    pub(crate) is_covered: Vec<bool>,
    /// The operations with open checks; `None` as long as all are open.
    open: Option<Rc<FxHashSet<Span>>>,
    has_open_check: Vec<bool>,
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
        Self { blocks, predecessors, is_covered, open: None, has_open_check }
    }

    pub(crate) fn set_open(&mut self, open: FxHashSet<Span>) {
        self.has_open_check = self
            .blocks
            .iter()
            .map(|block| block.spans.iter().any(|span| open.contains(span)))
            .collect();
        self.open = Some(open.into());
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
        let is_target = |&block: &usize| self.has_open_check[block] && !self.is_covered[block];
        let mut queue = VecDeque::from_iter((0..self.blocks.len()).filter(is_target));
        let mut distances = vec![None; self.blocks.len()];
        queue.iter().for_each(|&block| distances[block] = Some(0u32));
        while let Some(block) = queue.pop_front() {
            let distance = distances[block].map(|distance| distance + 1);
            for predecessor in self.predecessors[block].iter().map(|counter| counter.index()) {
                if distances[predecessor].is_none() {
                    distances[predecessor] = distance;
                    queue.extend((!self.is_covered[predecessor]).then_some(predecessor));
                }
            }
        }
        let importance = |(distance, &has_open_check): (Option<u32>, &bool)| {
            let nearness =
                distance.map_or(0.0, |distance| NEAR_UNREACHED_CHECK / distance.max(1) as f32);
            BASE + nearness + if has_open_check { HAS_OPEN_CHECK } else { 0.0 }
        };
        distances.into_iter().zip(&self.has_open_check).map(importance).collect()
    }

    /// What the runs have reached of each function of `code`.
    pub(crate) fn coverage(&self, code: &Code) -> Vec<FunctionCoverage> {
        let mut all = Vec::from_iter(code.cut_off_spans().into_iter().map(|span| (span, false)));
        // The initialisers of literals and static variables run whether or not their lines are reached.
        let mut is_initialiser = vec![false; self.blocks.len()];
        let mut pending = Vec::from_iter(code.entry_counter(code.executable().module.main));
        while let Some(block) = pending.pop() {
            if !std::mem::replace(&mut is_initialiser[block.index()], true) {
                pending.extend(&self.blocks[block.index()].successors);
            }
        }
        for (index, block) in self.blocks.iter().enumerate().filter(|it| !is_initialiser[it.0]) {
            all.extend(block.spans.iter().map(|&span| (span, self.is_covered[index])));
        }
        all.sort_unstable_by_key(|&(span, is_covered)| (span, !is_covered));
        all.dedup_by_key(|&mut (span, _)| span);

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
