// SPDX-License-Identifier: Apache-2.0
//! Describes the abstract states at lines of the source.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use cfa::{Edge, NodeId, Span};
use cpa_core::domain::Cfg;
use itertools::Itertools;

use crate::Analyser;
use crate::erased::{AnyDomain, State};
use crate::findings::Visit;

/// More states at a line are described by their join.
const MAX_CASES: usize = 4;

/// A selection of lines in the user's source.
#[derive(Clone, Debug)]
pub struct Lines {
    /// A file is selected if its path ends with one of these paths.
    pub files: Vec<PathBuf>,
    /// The lines within each file.
    pub selection: Selection,
}

/// Which lines of a file are selected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Selection {
    /// Every line.
    All,
    /// The line with this number.
    Line(u32),
    /// The lines at which an iteration of a loop begins. All states at such a line are described as
    /// one case, so that each fact is an invariant of the loop.
    LoopHeads,
}

/// The states at lines, by file name and line number. Each state is a list of facts in terms of the
/// source. A line in dead code has no states, and a line without code that may run has no entry.
pub type LineStates = BTreeMap<(String, u32), Vec<Vec<String>>>;

/// The selected lines, by file name and line number.
pub(crate) type LineNodes = BTreeMap<(String, u32), Line>;

/// A line whose states are described.
#[derive(Clone)]
pub(crate) struct Line {
    /// The nodes in each function that has the line.
    pub(crate) nodes: Vec<NodeId>,
    /// The place of the first node.
    place: Span,
    /// Whether all states are described as one case.
    is_joined: bool,
}

impl Analyser<dyn AnyDomain> {
    /// The nodes that represent lines: the heads of the loops on a line, or else the line's start.
    pub(crate) fn nodes_at(&self, lines: &Lines) -> LineNodes {
        let cfg = &self.functions.cfg;
        let mut edges = edges_breadth_first(cfg);
        edges.sort_by_cached_key(|edge| !self.is_loop_head(edge.src));
        let mut found = LineNodes::new();
        for edge in edges {
            let (at, func) = (cfg.checked().location(edge.span), cfg.func_of(edge.src));
            let is_selected = match lines.selection {
                Selection::All => true,
                Selection::Line(number) => number == at.line,
                Selection::LoopHeads => self.is_loop_head(edge.src),
            };
            if is_selected
                && cfg.checked().is_users(edge.span)
                && lines.files.iter().any(|file| Path::new(&at.file).ends_with(file))
            {
                let is_joined = lines.selection == Selection::LoopHeads;
                let line = Line { nodes: Vec::new(), place: edge.span, is_joined };
                let nodes = &mut found.entry((at.file, at.line)).or_insert(line).nodes;
                // The head of a `do` loop lies on the first line of the body, which may be a loop too.
                let is_new_head = self.is_loop_head(edge.src) && !nodes.contains(&edge.src);
                if is_new_head || nodes.iter().all(|&node| cfg.func_of(node) != func) {
                    nodes.push(edge.src);
                }
            }
        }
        found
    }
}

/// The edges of all function bodies, in an order in which the start of a statement precedes its
/// branches. The initialisers of static objects lead to the entry function, and so are left out.
fn edges_breadth_first(cfg: &Cfg) -> Vec<&Edge> {
    let all = cfg.reachable_edges().into_iter().map(|edge| cfg.edge(edge));
    let mut leaving = all.into_group_map_by(|edge| edge.src);
    let mut waiting = VecDeque::from_iter(cfg.funcs().iter().filter_map(|it| Some(it.body?.entry)));
    let mut edges = Vec::new();
    while let Some(node) = waiting.pop_front() {
        for edge in leaving.remove(&node).unwrap_or_default() {
            waiting.push_back(edge.dst);
            edges.push(edge);
        }
    }
    edges
}

/// Describes the states at some lines. `visits` must include every visit of the lines' nodes.
pub(crate) fn describe(
    domain: &mut dyn AnyDomain,
    lines: LineNodes,
    visits: &[Visit<State>],
) -> LineStates {
    let visits = visits.iter().into_group_map_by(|visit| visit.node);
    let mut described = LineStates::new();
    for (line, Line { nodes, place, is_joined }) in lines {
        let here = nodes.iter().filter_map(|node| visits.get(node)).flatten();
        let states = Vec::from_iter(here.map(|visit| &visit.state));
        let is_joined = is_joined || states.len() > MAX_CASES;
        let states_per_case = if is_joined { states.len().max(1) } else { 1 };
        let facts = states.chunks(states_per_case).map(|case| domain.describe(case, place));
        described.insert(line, facts.unique().collect());
    }
    described
}
