// SPDX-License-Identifier: Apache-2.0
//! The record of loop statements that loop abstraction needs, kept while the graph is built.

use std::collections::BTreeSet;

use c_syntax::ast::{Ast, Range, Stmt, StmtRef};
use cfa::{Finished, LoopGraph, LoopSite, LoopSites, LoopSyntax, NodeId, Op, SiteKind, Span};
use rustc_hash::FxHashMap;

use crate::Assumption;

/// Collects descriptions of the loop statements (*sites*) during lowering, for loop abstraction.
/// Nodes and edges refer to the unfinished graph.
#[derive(Default)]
pub struct Sites {
    wanted: bool,
    /// The description so far; the graphs of its sites are still missing.
    pub result: LoopSites,
    /// For each site: its header, and the number of nodes when its lowering was complete.
    extents: Vec<(Header, usize)>,
    open: Vec<usize>,
    opaque_accesses: Vec<(NodeId, String)>,
    /// The index of the first node that was inserted into an existing path after the functions were
    /// lowered.
    first_inserted: usize,
}

/// The parts of a loop statement, and the locations described in [`LoopGraph`].
pub struct Header {
    /// The kind of statement.
    pub kind: SiteKind,
    /// The whole statement.
    pub range: Range,
    /// The first clause of a `for`.
    pub init: Option<StmtRef>,
    /// The body; for a loop of `goto`, its last statement.
    pub body: StmtRef,
    /// Where the condition is evaluated.
    pub test: NodeId,
    /// Where the body starts.
    pub start: NodeId,
    /// Where execution continues after the loop.
    pub after: NodeId,
}

impl Header {
    /// The features of the statement that matter for rewriting it.
    pub fn syntax(&self, ast: &Ast<'_>) -> LoopSyntax {
        if let SiteKind::Goto { .. } = self.kind {
            return LoopSyntax { labels: true, header_statements: false };
        }
        let body = ast.stmt_range(self.body);
        let inside = |outer: Range, range: Range| outer.0 <= range.0 && range.1 <= outer.1;
        let within: Vec<&(Stmt<'_>, Range)> =
            ast.stmts.iter().filter(|(_, range)| inside(self.range, *range)).collect();
        let init = self.init.map(|init| ast.stmt_range(init));
        let mut syntax = LoopSyntax::default();
        for (stmt, range) in &within {
            let encloses = |(other, _): &&(Stmt<'_>, Range)| matches!(other, Stmt::Switch(_, cases) if inside(ast.stmt_range(*cases), *range));
            match stmt {
                Stmt::Labeled(..) | Stmt::Jump { is_named: true, .. } => syntax.labels = true,
                Stmt::Case(..) => syntax.labels |= !within.iter().any(encloses),
                _ => {}
            }
            let in_header = !inside(body, *range) && *range != self.range && init != Some(*range);
            syntax.header_statements |= in_header;
        }
        syntax
    }
}

impl Sites {
    /// Creates an empty collector, which records loops only if `wanted`.
    pub fn new(wanted: bool) -> Self {
        Self { wanted, ..Self::default() }
    }

    /// Whether the recording of loop sites is enabled.
    pub fn wanted(&self) -> bool {
        self.wanted
    }

    /// Records an access to a variable of an unmodelled type.
    pub fn opaque_access(&mut self, node: NodeId, name: &str) {
        self.opaque_accesses.extend(self.wanted.then(|| (node, name.to_owned())));
    }

    /// Records that a construct relies on an assumption.
    pub fn assumption(&mut self, span: Span, assumption: &Assumption) {
        self.result.assumptions.extend(self.wanted.then(|| (span, assumption.to_string())));
    }

    /// The index of the innermost loop that is being lowered.
    pub fn innermost(&self) -> Option<usize> {
        self.open.last().copied()
    }

    /// The node after the innermost open loop, if that is a loop of `goto` whose last statement is
    /// `statement`.
    pub fn after_goto_loop(&self, statement: StmtRef) -> Option<NodeId> {
        let (header, _) = &self.extents[self.innermost()?];
        let ends = matches!(header.kind, SiteKind::Goto { .. }) && header.body == statement;
        ends.then_some(header.after)
    }

    /// Records the start of lowering a loop, which becomes the innermost open site.
    pub fn open(&mut self, site: LoopSite, header: Header) {
        self.open.push(self.extents.len());
        self.result.sites.push(site);
        self.extents.push((header, 0));
    }

    /// Records the end of lowering the innermost loop, if any, and returns its site. `nodes` is the
    /// current number of nodes in the graph.
    pub fn close(&mut self, nodes: usize) -> Option<&mut LoopSite> {
        let at = self.open.pop()?;
        self.extents[at].1 = nodes;
        Some(&mut self.result.sites[at])
    }

    /// Records the number of `nodes` after all functions are lowered. Later nodes count as inserted
    /// into existing paths.
    pub fn seal(&mut self, nodes: usize) {
        self.first_inserted = nodes;
    }

    /// Returns the collected loop sites with their subgraphs, renumbered for the finished `graph`,
    /// whose skip edges must not have been contracted.
    pub fn finish(mut self, graph: &Finished, dead_stores: Vec<(usize, Op)>) -> LoopSites {
        if !self.wanted {
            return self.result;
        }
        let map = |node: NodeId| graph.map[node.index()];
        let raw: FxHashMap<NodeId, usize> =
            graph.map.iter().enumerate().filter_map(|(raw, node)| Some(((*node)?, raw))).collect();
        let subgraph = |site: &LoopSite, (header, end): &(Header, usize)| {
            // The paths of `goto` statements are added at the end of their function.
            let is_on_own_jump = |node: NodeId| {
                let mut spans =
                    graph.nodes[node.index()].leaving.iter().map(|id| graph.edges[id.index()].span);
                site.syntax.labels
                    && raw[&node] >= *end
                    && spans.any(|span| site.span.start <= span.start && span.end <= site.span.end)
            };
            let first = match header.kind {
                SiteKind::While | SiteKind::For => header.test,
                SiteKind::DoWhile | SiteKind::Goto { .. } => header.start,
            };
            let (head, exit) = (map(first)?, map(header.after));
            let mut nodes = BTreeSet::new();
            let mut worklist = vec![head];
            while let Some(node) = worklist.pop() {
                let inside = (first.index()..*end).contains(&raw[&node])
                    || raw[&node] >= self.first_inserted
                    || is_on_own_jump(node);
                if inside && Some(node) != exit && nodes.insert(node) {
                    worklist.extend(
                        graph.nodes[node.index()]
                            .leaving
                            .iter()
                            .map(|id| graph.edges[id.index()].dst),
                    );
                }
            }
            Some(LoopGraph { head, test: map(header.test)?, body: map(header.start)?, exit, nodes })
        };
        for (site, extent) in self.result.sites.iter_mut().zip(&self.extents) {
            site.graph = subgraph(site, extent);
        }
        let stores =
            dead_stores.into_iter().filter_map(|(edge, op)| Some((graph.edge_map[edge]?, op)));
        let accesses =
            self.opaque_accesses.into_iter().filter_map(|(node, name)| Some((map(node)?, name)));
        LoopSites {
            dead_stores: stores.collect(),
            opaque_accesses: accesses.collect(),
            ..self.result
        }
    }
}
