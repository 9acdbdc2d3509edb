// SPDX-License-Identifier: Apache-2.0
//! Describes the abstract states at lines of the source.

use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cfa::{Edge, NodeId, Span};
use cpa_core::domain::{Cfg, Domain, Interpretable};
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
#[derive(Clone, Copy, Debug)]
pub enum Selection {
    /// Every line.
    All,
    /// The line with this number.
    Line(u32),
    /// The lines at which an iteration of a loop begins. Their states are not described, but given
    /// to a reader all at once, so that each fact is an invariant of the loop.
    LoopHeads(Reader),
}

/// Data that the states of one domain yield at a place.
pub trait Reading: Any + Send + Sync {
    /// The domain whose states are read.
    type Domain: Interpretable;

    /// What holds in all of the `states` about what is in scope at a `place`.
    fn of(domain: &Self::Domain, states: &[&<Self::Domain as Domain>::State], place: Span) -> Self;
}

type AnyReading = Arc<dyn Any + Send + Sync>;

/// Makes one kind of [`Reading`], and nothing of the states of another domain.
#[derive(Clone, Copy, Debug)]
pub struct Reader(fn(&dyn AnyDomain, &[&State], Span) -> Option<AnyReading>);

impl Reader {
    /// The reader that makes an `R`.
    pub fn of<R: Reading>() -> Self {
        Self(|domain, states, place| {
            let domain = <dyn Any>::downcast_ref(domain)?;
            let states = Vec::from_iter(states.iter().map(|state| state.get::<R::Domain>()));
            Some(Arc::new(R::of(domain, &states, place)))
        })
    }
}

/// What a pass has found at the selected lines.
#[derive(Default, Debug)]
pub struct Described {
    /// The descriptions of the states.
    pub states: LineStates,
    readings: BTreeMap<(String, u32), AnyReading>,
}

impl Described {
    /// The readings of the type `R`, each with its file name and line number.
    pub fn readings<R: Reading>(&self) -> impl Iterator<Item = (&(String, u32), &R)> {
        self.readings.iter().filter_map(|(line, reading)| Some((line, reading.downcast_ref()?)))
    }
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
    /// What gets the states, if they are not described.
    reader: Option<Reader>,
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
            let (is_selected, reader) = match lines.selection {
                Selection::All => (true, None),
                Selection::Line(number) => (number == at.line, None),
                Selection::LoopHeads(reader) => (self.is_loop_head(edge.src), Some(reader)),
            };
            if is_selected
                && cfg.checked().is_users(edge.span)
                && lines.files.iter().any(|file| Path::new(&at.file).ends_with(file))
            {
                let line = Line { nodes: Vec::new(), place: edge.span, reader };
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
) -> Described {
    let visits = visits.iter().into_group_map_by(|visit| visit.node);
    let mut described = Described::default();
    for (line, Line { nodes, place, reader }) in lines {
        let here = nodes.iter().filter_map(|node| visits.get(node)).flatten();
        let states = Vec::from_iter(here.map(|visit| &visit.state));
        if let Some(Reader(read)) = reader {
            described.readings.extend(read(domain, &states, place).map(|it| (line, it)));
            continue;
        }
        let states_per_case = if states.len() > MAX_CASES { states.len() } else { 1 };
        let facts = states.chunks(states_per_case).map(|case| domain.describe(case, place));
        described.states.insert(line, facts.unique().collect());
    }
    described
}
