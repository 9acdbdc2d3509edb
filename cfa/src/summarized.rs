// SPDX-License-Identifier: Apache-2.0
//! CFA summarisation for large-block encoding (Wendler, 2010, section 2.5).
//!
//! Rule 0 removes edges that leave targets, rule 1 composes edges sequentially through a location
//! with one predecessor, and rule 2 merges parallel edges into a choice. Loop heads, targets,
//! function entries, return sites and joins of blocks from different origins remain. Sub-blocks are
//! shared.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::ids::NodeId;
use crate::ir::Op;
use crate::program::Program;
use crate::step::Step;

/// A loop-free part of the CFA that large-block encoding treats as the operation of a single edge.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LargeBlock {
    /// One step of the original CFA.
    Single(Step),
    /// Sequential composition.
    Sequence(Arc<LargeBlock>, Arc<LargeBlock>),
    /// Nondeterministic choice.
    Choice(Arc<LargeBlock>, Arc<LargeBlock>),
}

/// A program whose edges are large blocks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SummarizedCfa {
    /// Where the program starts.
    pub entry: NodeId,
    /// The edges, by source and destination.
    pub leaving: BTreeMap<NodeId, BTreeMap<NodeId, Arc<LargeBlock>>>,
}

impl SummarizedCfa {
    /// Summarises the reachable part of `program` by composing sequential and parallel edges until
    /// no more can be composed. `targets` are the error locations.
    pub fn new(program: &Program, targets: &BTreeSet<NodeId>) -> Self {
        let mut rules = Rules::of(program, targets);
        rules.apply();
        rules.leaving.retain(|_, edges| !edges.is_empty());
        Self { entry: program.entry, leaving: rules.leaving }
    }

    /// The locations that remain after summarisation.
    pub fn nodes(&self) -> BTreeSet<NodeId> {
        let arrivals = self.leaving.values().flat_map(BTreeMap::keys);
        arrivals.chain(self.leaving.keys()).chain([&self.entry]).copied().collect()
    }

    /// Prints one edge per line, with `;` for sequence and `||` for choice. Shared blocks are
    /// named.
    pub fn dump(&self, program: &Program) -> String {
        let mut notation = Notation {
            program,
            uses: FxHashMap::default(),
            names: FxHashMap::default(),
            out: String::new(),
        };
        let blocks = || self.leaving.values().flat_map(BTreeMap::values);
        blocks().for_each(|block| notation.count(block));
        blocks().for_each(|block| notation.define(block));
        for (from, edges) in &self.leaving {
            for (to, block) in edges {
                let line = format!("{from} -> {to}: {}\n", notation.text(block, true));
                notation.out.push_str(&line);
            }
        }
        notation.out
    }
}

/// Prints large blocks, and gives each composite block that is used more than once a name such as
/// `b1`. Blocks are identified by the addresses of their `Arc`s.
struct Notation<'a> {
    program: &'a Program,
    uses: FxHashMap<*const LargeBlock, u32>,
    names: FxHashMap<*const LargeBlock, usize>,
    out: String,
}

impl Notation<'_> {
    /// Counts the uses of each block.
    fn count(&mut self, block: &Arc<LargeBlock>) {
        let uses = self.uses.entry(Arc::as_ptr(block)).or_default();
        *uses += 1;
        if *uses == 1 {
            block.parts().for_each(|part| self.count(part));
        }
    }

    /// Prints the definitions of shared sub-blocks.
    fn define(&mut self, block: &Arc<LargeBlock>) {
        if self.names.contains_key(&Arc::as_ptr(block)) {
            return;
        }
        block.parts().for_each(|part| self.define(part));
        if self.uses[&Arc::as_ptr(block)] > 1 && !matches!(**block, LargeBlock::Single(_)) {
            let name = self.names.len() + 1;
            let line = format!("b{name} = {}\n", self.text(block, true));
            self.out.push_str(&line);
            self.names.insert(Arc::as_ptr(block), name);
        }
    }

    fn text(&self, block: &Arc<LargeBlock>, whole: bool) -> String {
        if let Some(name) = self.names.get(&Arc::as_ptr(block)).filter(|_| !whole) {
            return format!("b{name}");
        }
        match &**block {
            LargeBlock::Single(taken) => display(self.program, *taken),
            LargeBlock::Sequence(first, second) => {
                format!("{}; {}", self.text(first, false), self.text(second, false))
            }
            LargeBlock::Choice(one, other) => {
                format!("({} || {})", self.text(one, false), self.text(other, false))
            }
        }
    }
}

impl LargeBlock {
    /// The sub-blocks of which this block is composed.
    fn parts(&self) -> impl Iterator<Item = &Arc<LargeBlock>> {
        match self {
            LargeBlock::Single(_) => None,
            LargeBlock::Sequence(one, other) | LargeBlock::Choice(one, other) => Some([one, other]),
        }
        .into_iter()
        .flatten()
    }
}

fn display(program: &Program, taken: Step) -> String {
    match taken {
        Step::Edge(edge) | Step::Enter(edge) => program.display_op(&program.edge(edge).op),
        Step::Leave(edge) => match &program.edge(edge).op {
            Op::Call { callee, .. } => format!("return from {}", program.func(*callee).name),
            other => program.display_op(other),
        },
    }
}

/// The graph to which the summarisation rules are applied, with the edges that remain so far.
struct Rules {
    leaving: BTreeMap<NodeId, BTreeMap<NodeId, Arc<LargeBlock>>>,
    /// The predecessors of each location.
    sources: BTreeMap<NodeId, BTreeSet<NodeId>>,
    /// The locations that summarisation must not remove.
    fixed: BTreeSet<NodeId>,
}

impl Rules {
    /// The reachable edges of a program, without the edges that leave `targets` (rule 0).
    fn of(program: &Program, targets: &BTreeSet<NodeId>) -> Self {
        let mut from: Vec<Vec<(NodeId, Step)>> = vec![Vec::new(); program.nodes.len()];
        for id in program.edge_ids() {
            let edge = program.edge(id);
            match edge.op {
                Op::Call { callee, .. } => {
                    let body = program.func(callee).body.expect("called functions have bodies");
                    from[edge.src.index()].push((body.entry, Step::Enter(id)));
                    from[body.exit.index()].push((edge.dst, Step::Leave(id)));
                }
                _ => from[edge.src.index()].push((edge.dst, Step::Edge(id))),
            }
        }
        let mut rules =
            Self { leaving: BTreeMap::new(), sources: BTreeMap::new(), fixed: targets.clone() };
        rules.fixed.insert(program.entry);
        let mut open = vec![program.entry];
        let mut seen = BTreeSet::from([program.entry]);
        while let Some(node) = open.pop() {
            if targets.contains(&node) {
                continue;
            }
            for &(to, taken) in &from[node.index()] {
                if !matches!(taken, Step::Edge(_)) {
                    rules.fixed.insert(to);
                }
                rules.connect(node, to, Arc::new(LargeBlock::Single(taken)));
                if seen.insert(to) {
                    open.push(to);
                }
            }
        }
        rules
    }

    /// Adds an edge. If a parallel edge exists, merges the two into a choice (rule 2).
    fn connect(&mut self, from: NodeId, to: NodeId, block: Arc<LargeBlock>) {
        self.sources.entry(to).or_default().insert(from);
        self.leaving
            .entry(from)
            .or_default()
            .entry(to)
            .and_modify(|before| {
                *before = Arc::new(LargeBlock::Choice(Arc::clone(before), Arc::clone(&block)))
            })
            .or_insert(block);
    }

    /// The source of the only edge to `node`, if sequential composition (rule 1) can remove `node`.
    fn only_source(&self, node: NodeId) -> Option<NodeId> {
        let sources = self.sources.get(&node)?;
        let &source = sources.first()?;
        (sources.len() == 1 && source != node && !self.fixed.contains(&node)).then_some(source)
    }

    /// Applies sequential composition and choice (rules 1 and 2) until a fixpoint is reached.
    fn apply(&mut self) {
        // Reverse post-order handles predecessors first.
        let mut open: BTreeSet<NodeId> = self.sources.keys().copied().collect();
        while let Some(node) = open.pop_first() {
            let Some(source) = self.only_source(node) else { continue };
            self.sources.remove(&node);
            let first = self.leaving.get_mut(&source).and_then(|edges| edges.remove(&node));
            let first = first.expect("the edge is in both tables");
            for (to, second) in self.leaving.remove(&node).unwrap_or_default() {
                if let Some(sources) = self.sources.get_mut(&to) {
                    sources.remove(&node);
                }
                self.connect(
                    source,
                    to,
                    Arc::new(LargeBlock::Sequence(Arc::clone(&first), second)),
                );
                open.insert(to);
            }
        }
    }
}
