// SPDX-License-Identifier: Apache-2.0
//! Records loop statements and the names in scope there, if [`cfa::Options::loop_sites`] is set.

use std::collections::BTreeSet;

use c_sema::parts::{parts, scalar};
use cfa::builder::Finished;
use cfa::ids::NodeId;
use cfa::ir::{Op, Span};
use cfa::sites::{
    FileFunction, FileVariable, LoopGraph, LoopSite, LoopSites, LoopSyntax, SiteKind, Visible,
    VisibleStorage,
};
use rustc_hash::FxHashMap;

use crate::ast::{Declarator, Item, Range, Stmt, StmtRef};
use crate::types::Type;

use super::assumptions::Assumption;
use super::lvalue::{Place, Slot};
use super::{Binding, Lower};

/// What was recorded so far, in terms of the nodes and edges of the unfinished graph.
#[derive(Default)]
pub(super) struct Sites {
    wanted: bool,
    result: LoopSites,
    /// For each site: its header, and the number of nodes when its lowering was complete.
    extents: Vec<(Header, usize)>,
    open: Vec<usize>,
    opaque_accesses: Vec<(NodeId, String)>,
    /// The nodes from this one on were inserted into existing paths by later passes.
    first_inserted: usize,
}

/// The parts of a loop statement, and the locations described in [`LoopGraph`].
pub(super) struct Header {
    pub(super) kind: SiteKind,
    pub(super) range: Range,
    pub(super) init: Option<StmtRef>,
    pub(super) body: StmtRef,
    pub(super) test: NodeId,
    pub(super) start: NodeId,
    pub(super) after: NodeId,
}

impl Sites {
    pub(super) fn new(wanted: bool) -> Self {
        Self { wanted, ..Self::default() }
    }

    /// Whether anything is recorded.
    pub(super) fn wanted(&self) -> bool {
        self.wanted
    }

    pub(super) fn opaque_access(&mut self, node: NodeId, name: &str) {
        self.opaque_accesses.extend(self.wanted.then(|| (node, name.to_owned())));
    }

    pub(super) fn assumption(&mut self, span: Span, assumption: &Assumption) {
        self.result.assumptions.extend(self.wanted.then(|| (span, assumption.to_string())));
    }

    /// Records that all functions are lowered, to this many nodes.
    pub(super) fn seal(&mut self, nodes: usize) {
        self.first_inserted = nodes;
    }

    /// Translates the records to the finished graph, whose skips must not have been contracted.
    pub(super) fn finish(mut self, graph: &Finished, dead_stores: Vec<(usize, Op)>) -> LoopSites {
        if !self.wanted {
            return self.result;
        }
        let map = |node: NodeId| graph.map[node.index()];
        let raw: FxHashMap<NodeId, usize> =
            graph.map.iter().enumerate().filter_map(|(raw, node)| Some(((*node)?, raw))).collect();
        let subgraph = |(header, end): &(Header, usize)| {
            let first = if header.kind == SiteKind::DoWhile { header.start } else { header.test };
            let (head, exit) = (map(first)?, map(header.after));
            let mut nodes = BTreeSet::new();
            let mut worklist = vec![head];
            while let Some(node) = worklist.pop() {
                let inside = (first.index()..*end).contains(&raw[&node])
                    || raw[&node] >= self.first_inserted;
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
            site.graph = subgraph(extent);
        }
        let stores = dead_stores
            .into_iter()
            .filter_map(|(edge, op)| Some((*graph.edge_map.get(&edge)?, op)));
        let accesses =
            self.opaque_accesses.into_iter().filter_map(|(node, name)| Some((map(node)?, name)));
        LoopSites {
            dead_stores: stores.collect(),
            opaque_accesses: accesses.collect(),
            ..self.result
        }
    }
}

impl<'a> Lower<'a> {
    /// Opens a loop statement. Its head must be the first node that was created for it.
    pub(super) fn begin_site(&mut self, header: Header) {
        if !self.sites.wanted || self.file >= self.library {
            return;
        }
        let mut locals: Vec<Visible> = Vec::new();
        let mut seen: BTreeSet<&str> = BTreeSet::new();
        let mut hidden = BTreeSet::new();
        for scope in self.scopes[1..].iter().rev() {
            let mut names: Vec<_> = scope.names.iter().collect();
            names.sort_unstable_by_key(|(name, _)| **name);
            for (name, binding) in names {
                if !seen.insert(name) {
                    continue;
                }
                match self.visible(name, binding) {
                    Some(visible) => locals.push(visible),
                    None => {
                        hidden.insert((*name).to_owned());
                    }
                }
            }
        }
        let site = LoopSite {
            kind: header.kind,
            span: self.span(header.range),
            func: self.cx.func,
            parent: self.sites.open.last().copied(),
            graph: None,
            syntax: self.loop_syntax(&header),
            inner_vars: self.vars.len()..self.vars.len(),
            inner_objects: self.memory.objects.len()..self.memory.objects.len(),
            locals,
            hidden,
        };
        self.sites.open.push(self.sites.extents.len());
        self.sites.result.sites.push(site);
        self.sites.extents.push((header, 0));
    }

    /// Closes the innermost open loop statement.
    pub(super) fn end_site(&mut self) {
        if let Some(at) = self.sites.open.pop() {
            self.sites.extents[at].1 = self.graph.len();
            let site = &mut self.sites.result.sites[at];
            site.inner_vars.end = self.vars.len();
            site.inner_objects.end = self.memory.objects.len();
        }
    }

    fn loop_syntax(&self, header: &Header) -> LoopSyntax {
        let ast = self.ast();
        let body = ast.stmt_range(header.body);
        let inside = |outer: Range, range: Range| outer.0 <= range.0 && range.1 <= outer.1;
        let within: Vec<&(Stmt<'_>, Range)> =
            ast.stmts.iter().filter(|(_, range)| inside(header.range, *range)).collect();
        let init = header.init.map(|init| ast.stmt_range(init));
        let mut syntax = LoopSyntax::default();
        for (stmt, range) in &within {
            let encloses = |(other, _): &&(Stmt<'_>, Range)| matches!(other, Stmt::Switch(_, cases) if inside(ast.stmt_range(*cases), *range));
            match stmt {
                Stmt::Labeled(..) => syntax.labels = true,
                Stmt::Case(..) => syntax.labels |= !within.iter().any(encloses),
                _ => {}
            }
            let in_header = !inside(body, *range) && *range != header.range && init != Some(*range);
            syntax.header_statements |= in_header;
        }
        syntax
    }

    /// Records the variables and functions of the current file.
    pub(super) fn record_file(&mut self) {
        if !self.sites.wanted {
            return;
        }
        let weak = self.symbols.externals().filter(|(_, symbol)| symbol.weak);
        self.sites.result.weak = weak.map(|(name, _)| name.to_owned()).collect();
        let slots =
            self.signatures.iter().filter_map(|signature| signature.ret_parts.as_deref()).flatten();
        self.sites.result.return_slots.extend(slots.map(|slot| slot.var));
        let mut declared: FxHashMap<&str, u32> = FxHashMap::default();
        for item in &self.ast().items {
            let declarators: Vec<_> = match item {
                Item::Decl(decl) => decl.items.iter().map(|(declarator, ..)| declarator).collect(),
                Item::Function { declarator, .. } => vec![declarator],
            };
            for (name, range) in declarators.into_iter().filter_map(Declarator::name) {
                declared.entry(name).or_insert(range.1);
            }
        }
        let mut names: Vec<_> = self.scopes[0].names.iter().collect();
        names.sort_unstable_by_key(|(name, _)| **name);
        let file = u32::try_from(self.file).expect("few files");
        let (mut variables, mut functions) = (Vec::new(), Vec::new());
        for (name, binding) in names {
            let Some(&declared) = declared.get(name) else { continue };
            if let Some(variable) = self.visible(name, binding) {
                variables.push(FileVariable { file, declared, variable });
            }
            if let Binding::Func(func) = binding {
                let signature = &self.signatures[func.index()];
                let returns = match &signature.ret {
                    Type::Void => Some(None),
                    ty => scalar(ty).map(Some),
                };
                functions.push(FileFunction {
                    file,
                    declared,
                    name: (*name).to_owned(),
                    returns,
                    plain: signature.unspecified
                        || (signature.params.is_empty() && !signature.variadic),
                });
            }
        }
        self.sites.result.variables.extend(variables);
        self.sites.result.functions.extend(functions);
    }

    fn visible(&self, name: &str, binding: &Binding) -> Option<Visible> {
        let (storage, ty) = match binding {
            Binding::Var(var, ty) => (VisibleStorage::Vars(vec![(0, *var)]), ty),
            Binding::Place(Place::Vars(slots, 0), ty) => (
                VisibleStorage::Vars(
                    slots.iter().map(|slot: &Slot| (slot.offset, slot.var)).collect(),
                ),
                ty,
            ),
            Binding::Place(Place::Memory(addr), ty) => {
                let object = self.exprs.as_address(*addr).map(|(object, _)| object);
                (object.map_or(VisibleStorage::Elsewhere, VisibleStorage::Object), ty)
            }
            Binding::Place(..) => (VisibleStorage::Elsewhere, &Type::Void),
            Binding::Opaque(ty) => (VisibleStorage::Elsewhere, ty),
            Binding::Typedef(_) | Binding::Func(_) | Binding::Const(..) => return None,
        };
        let in_memory = !matches!(storage, VisibleStorage::Vars(_));
        let parts = parts(name, ty, in_memory, &self.records, self.machine);
        Some(Visible { name: name.to_owned(), storage, parts })
    }
}
