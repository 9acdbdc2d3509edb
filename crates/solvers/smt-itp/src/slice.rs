// SPDX-License-Identifier: Apache-2.0
//! Path slices and their live variables.
//!
//! A dropped assumption becomes `Skip` and a dropped assignment becomes `Havoc`, so a slice
//! over-approximates its path (Dietsch et al., 2017). Blocks are acyclic, so liveness takes one
//! backward sweep.

use fixedbitset::FixedBitSet;
use rustc_hash::FxHashMap;

use crate::graph::Path;
use smt::path::Stmt;
use smt::term::{SymId, TermId, Terms};

/// Which statements of a path are kept.
#[derive(Clone, Debug)]
pub(crate) struct Slice {
    keep: Vec<Vec<bool>>,
}

impl Slice {
    /// The full or the empty slice. Array assignments are always kept, since a havocked array
    /// cannot be eliminated.
    pub(crate) fn uniform(path: &Path<'_>, keep: bool) -> Self {
        let mut slice = Slice {
            keep: path.query.blocks.iter().map(|dag| vec![keep; dag.edges.len()]).collect(),
        };
        for &(block, edge) in &path.memory {
            slice.keep(block, edge);
        }
        slice
    }

    pub(crate) fn keep(&mut self, block: usize, edge: u32) {
        self.keep[block][edge as usize] = true;
    }

    pub(crate) fn keeps(&self, block: usize, edge: u32) -> bool {
        self.keep[block][edge as usize]
    }

    /// The statement of an edge as the slice sees it: a dropped assumption becomes a skip, and a
    /// dropped assignment a havoc.
    pub(crate) fn stmt(&self, path: &Path<'_>, block: usize, edge: u32) -> Stmt {
        match path.dag(block).edges[edge as usize].stmt {
            Stmt::Assume(_) if !self.keeps(block, edge) => Stmt::Skip,
            Stmt::Assign(sym, _) if !self.keeps(block, edge) => Stmt::Havoc(sym),
            stmt => stmt,
        }
    }
}

/// A cache of the program variables in terms.
#[derive(Default)]
pub(crate) struct Reads {
    memo: FxHashMap<TermId, Box<[SymId]>>,
}

impl Reads {
    pub(crate) fn of(&mut self, terms: &Terms, term: TermId) -> &[SymId] {
        self.memo.entry(term).or_insert_with(|| {
            terms.symbols(term).into_iter().filter(|s| s.1 == 0).map(|s| s.0).collect()
        })
    }
}

/// The live variables at each node of a slice.
pub(crate) struct Liveness {
    syms: Vec<SymId>,
    position: FxHashMap<SymId, usize>,
    /// Per block and node, a set of positions in `syms`.
    bits: Vec<Vec<FixedBitSet>>,
}

impl Liveness {
    pub(crate) fn new(terms: &Terms, path: &Path<'_>, slice: &Slice) -> Self {
        let syms = path.symbols(terms);
        let position: FxHashMap<SymId, usize> =
            syms.iter().enumerate().map(|(i, &s)| (s, i)).collect();
        let mut reads = Reads::default();
        let none = FixedBitSet::with_capacity(syms.len());
        let mut bits: Vec<Vec<FixedBitSet>> = Vec::with_capacity(path.len());
        for b in (0..path.len()).rev() {
            let (dag, graph) = (path.dag(b), &path.graphs[b]);
            let mut at = vec![none.clone(); dag.nodes as usize - 1];
            at.push(bits.last().map_or(&none, |next| &next[0]).clone());
            for node in (0..dag.nodes - 1).rev() {
                for &e in graph.outs(node) {
                    let mut live = at[dag.edges[e as usize].to as usize].clone();
                    let stmt = slice.stmt(path, b, e);
                    if let Some(sym) = stmt.target() {
                        live.remove(position[&sym]);
                    }
                    if let Some(t) = stmt.term() {
                        live.extend(reads.of(terms, t).iter().map(|sym| position[sym]));
                    }
                    at[node as usize].union_with(&live);
                }
            }
            bits.push(at);
        }
        bits.reverse();
        Liveness { syms, position, bits }
    }

    /// Whether the variable is live at the node.
    pub(crate) fn is_live(&self, block: usize, node: u32, sym: SymId) -> bool {
        self.bits[block][node as usize].contains(self.position[&sym])
    }

    /// The variables that are live at the entry of a block, in the order of their ids.
    pub(crate) fn at_entry(&self, block: usize) -> Vec<SymId> {
        self.syms.iter().copied().filter(|&sym| self.is_live(block, 0, sym)).collect()
    }
}
