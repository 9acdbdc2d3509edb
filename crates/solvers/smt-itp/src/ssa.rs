// SPDX-License-Identifier: Apache-2.0
//! The labelled SSA encoding of a slice, with one label per assumption and assignment.
//!
//! Nodes and edges have reachability literals; dominators of the exit are reached unconditionally.
//! A taken edge implies its source and, under its label, its statement. A reached node implies one
//! of its incoming edges. Live variables that differ at a join get unlabelled phi equations.
//!
//! Under a set of labels, the formula is satisfiable exactly if the slice of those statements is
//! feasible. Array assignments are unlabelled and substituted, so that read-over-write
//! simplification applies.

use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::graph::Path;
use crate::slice::{Liveness, Slice};
use smt::path::PathFormula;
use smt::path::Stmt;
use smt::term::{Sort, SymId, TermId, Terms};

/// The name of the Boolean symbol whose instances are the activation literals of statements.
const LABEL: &str = "label!";
const REACH: &str = "reach!";

/// The activation literal of one statement of a path. The statement takes effect only if the
/// literal is assumed, so an unsatisfiable core selects statements.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Label {
    pub(crate) block: usize,
    pub(crate) edge: u32,
    /// The literal to assume.
    pub(crate) literal: TermId,
}

/// An SSA encoding of a path in which the statements have activation literals (labels).
pub(crate) struct LabelledSsa {
    /// The formulas to assert.
    pub(crate) asserts: Vec<TermId>,
    /// The labels of the statements, in execution order.
    pub(crate) labels: Vec<Label>,
    /// The values at the end; `None` when the end cannot be reached.
    end: Option<PathFormula>,
}

/// A reachability literal with the current SSA versions.
#[derive(Clone)]
struct Point {
    reach: TermId,
    values: PathFormula,
}

struct SsaBuilder<'a, 'q> {
    terms: &'a mut Terms,
    path: &'a Path<'q>,
    slice: &'a Slice,
    is_live: &'a dyn Fn(usize, u32, SymId) -> bool,
    out: LabelledSsa,
    next_version: FxHashMap<SymId, u32>,
    next_reach: u32,
    label_sym: SymId,
    reach_sym: SymId,
}

impl LabelledSsa {
    /// The encoding of a slice of the path.
    pub(crate) fn new(terms: &mut Terms, path: &Path<'_>, slice: &Slice) -> Self {
        let liveness = Liveness::new(terms, path, slice);
        Self::of_blocks(terms, path, slice, 0..path.len(), &|block, node, sym| {
            liveness.is_live(block, node, sym)
        })
    }

    /// Encodes one block, treating all variables as live.
    pub(crate) fn of_block(
        terms: &mut Terms,
        path: &Path<'_>,
        slice: &Slice,
        block: usize,
    ) -> Self {
        Self::of_blocks(terms, path, slice, block..block + 1, &|_, _, _| true)
    }

    fn of_blocks(
        terms: &mut Terms,
        path: &Path<'_>,
        slice: &Slice,
        blocks: std::ops::Range<usize>,
        is_live: &dyn Fn(usize, u32, SymId) -> bool,
    ) -> Self {
        let label_sym = terms.symbol(LABEL, Sort::Bool);
        let reach_sym = terms.symbol(REACH, Sort::Bool);
        let mut builder = SsaBuilder {
            terms,
            path,
            slice,
            is_live,
            out: LabelledSsa {
                asserts: Vec::new(),
                labels: Vec::new(),
                end: Some(PathFormula::empty()),
            },
            next_version: FxHashMap::default(),
            next_reach: 1,
            label_sym,
            reach_sym,
        };
        for b in blocks {
            let Some(start) = builder.out.end.take() else { break };
            builder.out.end = builder.block(b, start);
        }
        if builder.out.end.is_none() {
            builder.out.asserts.push(TermId::FALSE);
        }
        builder.out
    }

    /// Instantiates a term over program variables with the final versions.
    pub(crate) fn at_end(&self, terms: &mut Terms, term: TermId) -> TermId {
        self.end.as_ref().map_or(term, |values| values.instantiate(terms, term))
    }
}

fn is_array(terms: &Terms, sym: SymId) -> bool {
    matches!(terms.symbol_sort(sym), Sort::Array { .. })
}

impl SsaBuilder<'_, '_> {
    fn block(&mut self, b: usize, start: PathFormula) -> Option<PathFormula> {
        let (dag, graph) = (self.path.dag(b), &self.path.graphs[b]);
        if !graph.is_connected() {
            return None;
        }
        let mut arriving: Vec<Vec<Point>> = vec![Vec::new(); dag.nodes as usize];
        arriving[0].push(Point { reach: TermId::TRUE, values: start });
        for node in 0..dag.nodes {
            let mut points = std::mem::take(&mut arriving[node as usize]);
            let here = match points.len() {
                0 => continue,
                1 => points.pop().expect("there is one"),
                _ => self.join(&points, graph.dominates_exit(node), b, node),
            };
            if node == dag.nodes - 1 {
                return Some(here.values);
            }
            let outs = graph.outs(node);
            for &e in outs {
                let mut next = here.clone();
                // A single outgoing edge shares the literal of its source.
                if outs.len() > 1 {
                    next.reach = self.reach();
                    let implied = self.terms.implies(next.reach, here.reach);
                    self.out.asserts.push(implied);
                }
                self.edge(&mut next, b, e, self.slice.stmt(self.path, b, e));
                arriving[dag.edges[e as usize].to as usize].push(next);
            }
        }
        None
    }

    fn reach(&mut self) -> TermId {
        let literal = self.terms.var(self.reach_sym, self.next_reach);
        self.next_reach += 1;
        literal
    }

    fn fresh(&mut self, sym: SymId) -> TermId {
        let version = self.next_version.entry(sym).or_insert(0);
        *version += 1;
        self.terms.var(sym, *version)
    }

    fn edge(&mut self, point: &mut Point, block: usize, edge: u32, stmt: Stmt) {
        let constraint = match stmt {
            Stmt::Skip => return,
            Stmt::Havoc(sym) => {
                let fresh = self.fresh(sym);
                return point.values.set(self.terms, sym, fresh);
            }
            Stmt::Assume(cond) => point.values.instantiate(self.terms, cond),
            Stmt::Assign(sym, _) if is_array(self.terms, sym) => {
                return point.values.apply(self.terms, &stmt);
            }
            Stmt::Assign(sym, value) => {
                let value = point.values.instantiate(self.terms, value);
                let target = self.fresh(sym);
                point.values.set(self.terms, sym, target);
                self.terms.eq(target, value)
            }
        };
        if constraint == TermId::TRUE {
            return;
        }
        let number = u32::try_from(self.out.labels.len()).expect("fewer than 2^32 statements");
        let literal = self.terms.var(self.label_sym, number + 1);
        self.out.labels.push(Label { block, edge, literal });
        let (skip, avoid) = (self.terms.not(literal), self.terms.not(point.reach));
        let clause = self.terms.or_all(&[avoid, skip, constraint]);
        self.out.asserts.push(clause);
    }

    fn join(&mut self, points: &[Point], dominates_exit: bool, block: usize, node: u32) -> Point {
        let incoming: Vec<TermId> = points.iter().map(|p| p.reach).collect();
        let any_incoming = self.terms.or_all(&incoming);
        let reach = if dominates_exit { TermId::TRUE } else { self.reach() };
        let reached = self.terms.implies(reach, any_incoming);
        self.out.asserts.push(reached);
        let mut values = points[0].values.clone();
        let differing = points[1..].iter().flat_map(|p| p.values.changed(&points[0].values));
        for sym in differing.sorted().dedup() {
            // A dead variable takes any of its versions.
            if !(self.is_live)(block, node, sym) {
                continue;
            }
            if is_array(self.terms, sym) {
                let mut array = points[0].values.value(self.terms, sym);
                for point in &points[1..] {
                    let other = point.values.value(self.terms, sym);
                    array = self.terms.ite(point.reach, other, array);
                }
                values.set(self.terms, sym, array);
                continue;
            }
            let target = self.fresh(sym);
            values.set(self.terms, sym, target);
            for point in points {
                let source = point.values.value(self.terms, sym);
                let equal = self.terms.eq(target, source);
                let equation = self.terms.implies(point.reach, equal);
                self.out.asserts.push(equation);
            }
        }
        Point { reach, values }
    }
}
