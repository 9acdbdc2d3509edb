// SPDX-License-Identifier: Apache-2.0
//! The code of the iterations that may be skipped.
//!
//! Only complete iterations are skipped, so code that leads out of the loop may do anything.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::{DeclarationKind, UnitModel};
use c_syntax::ast::{Expr, ExprRef, Range};
use cfa::{Edge, FuncId, NodeId, Op, Span, VarId};
use cfa_analysis::read_variables;

use super::functions::Functions;
use super::obstacles::Obstacles;
use super::opaque_calls::{self, Paths};
use super::stores::exprs_within;
use crate::context::Site;
use crate::emit::clauses_at;

/// What a skipped iteration of a loop may run.
pub(super) struct Code<'a> {
    pub(super) site: &'a Site<'a>,
    pub(super) functions: &'a Functions<'a>,
    /// The indices of the loop's edges that may lead from its head back to it.
    pub(super) edges: Vec<usize>,
    /// The expressions of the loop, without those of the first clause of a `for`.
    pub(super) exprs: Vec<ExprRef>,
    /// The paths of the callees that avoid opaque calls. Other callees may take any path.
    callees: BTreeMap<FuncId, Paths>,
    /// The opaque calls in the text of the loop and of its callees.
    pub(super) opaque_calls: BTreeSet<Range>,
    pub(super) sets_errno: bool,
    /// What must hold for the edges to show all effects.
    pub(super) assumptions: BTreeSet<&'static str>,
}

impl<'a> Code<'a> {
    /// The code of all complete iterations, which may do more than its edges show.
    pub(super) fn of(
        site: &'a Site<'a>,
        unit: UnitModel<'_>,
        functions: &'a Functions<'a>,
    ) -> Result<Self, String> {
        let Span { file, start, end } = site.statement.span;
        let clauses = clauses_at(site.file(), site.statement).expect("it is a precondition");
        let start = u32::try_from(clauses.init.end).map_or(start, |init| init.max(start));
        let mut code = Self {
            site,
            functions,
            edges: Vec::new(),
            callees: BTreeMap::new(),
            exprs: exprs_within(unit, (start, end)).collect(),
            opaque_calls: BTreeSet::new(),
            sets_errno: false,
            assumptions: BTreeSet::new(),
        };
        let mut edges = functions.bodies[site.statement.func.index()].clone();
        edges.retain(|&at| {
            let Edge { src, span, .. } = functions.edges[at];
            code.location(src).is_some_and(|node| site.graph.nodes.contains(&node))
                || span.file == file && start <= span.start && span.end <= end
        });
        code.edges = functions.leading_to(&edges, |node| code.is_head(node));
        if code.edges.is_empty() {
            return Err("the loop never repeats".to_owned());
        }
        Ok(code)
    }

    /// The indices of the edges that a skipped iteration may take in a function that it calls.
    pub(super) fn edges_of(&self, callee: FuncId) -> &[usize] {
        self.callees
            .get(&callee)
            .map_or(&self.functions.returning[callee.index()], |paths| &paths.edges)
    }

    /// The location of the program for a location of the module.
    pub(super) fn location(&self, node: NodeId) -> Option<NodeId> {
        self.site.program.derivation.nodes[node.index()]
    }

    pub(super) fn is_head(&self, node: NodeId) -> bool {
        self.location(node) == Some(self.site.graph.head)
    }

    /// Restricts the code to the iterations whose edges show all their effects. Fails with the
    /// reason if there are none, or if the emitted code could not tell them from the others.
    pub(super) fn exclude_opaque_calls(&mut self, unit: UnitModel<'_>) -> Result<(), String> {
        let (own, callees) = opaque_calls::avoid(self, unit)?;
        self.opaque_calls = own.opaque_calls;
        self.opaque_calls.extend(callees.values().flat_map(|paths| &paths.opaque_calls));
        (self.edges, self.callees) = (own.edges, callees);

        let mut remaining = Obstacles::new(self.site, self.functions);
        let called = remaining.check_with_callees(self, &self.edges)?;
        self.check_assumptions(&called)?;
        self.check_expressions(unit, &mut remaining)?;
        (self.sets_errno, self.assumptions) = (remaining.sets_errno, remaining.assumptions);
        Ok(())
    }

    /// Whether a path along `edges` may read the value that a local variable has at the loop head.
    pub(super) fn is_live(&self, var: VarId, edges: &[usize]) -> bool {
        let (program, all) = (self.site.program, self.functions.edges);
        let exprs = &program.checked.module.exprs;
        let reads = |op: &Op| read_variables(exprs, op).contains(&var);
        let uses = edges.iter().filter(|&&at| reads(&all[at].op)).map(|&at| all[at].src);
        let keeps = |op: &Op| op.written() != Some(var) || op.as_object().is_some();
        let keeping = edges.iter().copied().filter(|&at| keeps(&all[at].op));
        let live = self.functions.reaching(keeping, uses.collect());
        live.iter().any(|node| self.is_head(*node))
    }

    /// Fails if the edges of the loop or of the `called` functions rely on an assumption, other than
    /// one about a call that [`Obstacles`] accepts.
    fn check_assumptions(&self, called: &BTreeSet<FuncId>) -> Result<(), String> {
        let Site { program, facts, statement, .. } = self.site;
        let is_call = |at: &Span| program.calls.iter().any(|(.., call)| call == at);
        match facts.assumptions(statement.span, called).into_iter().find(|(at, _)| !is_call(at)) {
            Some((_, assumption)) => Err(format!("a summary would assume that {assumption}")),
            None => Ok(()),
        }
    }

    /// Checks the expressions of the loop that the automaton may have no trace of.
    fn check_expressions(
        &self,
        unit: UnitModel<'_>,
        obstacles: &mut Obstacles<'_>,
    ) -> Result<(), String> {
        let Site { program, graph, .. } = self.site;
        let listed = program.calls.iter().filter(|(_, node, _)| graph.nodes.contains(node));
        let listed = BTreeSet::from_iter(listed.map(|(.., span)| (span.start, span.end)));
        for &at in &self.exprs {
            match *unit.ast().expr(at) {
                Expr::Call(callee, _) if !listed.contains(&unit.ast().expr_range(at)) => {
                    let declared = unit.referent(callee);
                    if let Expr::Ident(name) = unit.ast().expr(callee)
                        && declared.is_none_or(|found| found.kind == DeclarationKind::Function)
                    {
                        obstacles.check_call(name)?;
                    }
                }
                Expr::Assembly(_) | Expr::Other(_) => {
                    return Err("the loop contains an expression with unknown effects".to_owned());
                }
                _ => {}
            }
        }
        Ok(())
    }
}
