// SPDX-License-Identifier: Apache-2.0
//! Grafts summaries into the CFA.
//!
//! The graph is copied on demand from the function entries. At the head of an abstracted loop the
//! summary is lowered instead. Each use of the loop's condition or body is an *instance*: a fresh
//! copy of that subgraph with its boundary locations bound to locations of the summary. A jump out
//! of the loop resolves in the enclosing instance.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use cfa::{
    ExprId, HavocOrigin, IntTy, LoopGraph, LoopSite, NodeId, Op, Program, Rewriter, Scope, Var,
    VarId,
};

use crate::augment::{Augmented, Choice, ChoiceId};
use crate::loops::Loops;
use crate::modified::Storage;
use crate::strategy::Strategy;
use crate::summary::{Fidelity, Guard, Stmt, Summary};

/// The growth factor of the graph at which no further choices between strategies are added,
/// provided that the graph has more than `MIN_EDGE_LIMIT` edges. A limit is needed because choices
/// in nested loops multiply.
const MAX_GROWTH: usize = 20;
const MIN_EDGE_LIMIT: usize = 1 << 13;

/// Where an edge of the rewritten program comes from: its role, and the over-approximating summary
/// that contains it, if any.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tag {
    pub(crate) role: Role,
    /// The loop and the strategy of the outermost over-approximating summary that contains the
    /// edge; see [`Augmented::approximation`].
    pub(crate) approximation: Option<(usize, Strategy)>,
}

/// What an edge is for. The indices refer to [`Choice::strategies`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// A copy of an original edge.
    Copy,
    /// A statement of a summary.
    Summary,
    /// Assigns the selector that the following `Enter` and `Decline` edges test.
    Select(ChoiceId, usize),
    Enter(ChoiceId, usize),
    Decline,
    /// Leads to the location where a proof obligation has failed.
    Violation,
}

/// Builds a copy of `program` with loop summaries inserted into the CFA. For each loop index,
/// `plan` lists the applicable strategies to offer; several strategies become a choice.
pub(crate) fn graft(
    program: &Program,
    loops: &Loops,
    plan: impl Fn(usize) -> Vec<Strategy>,
) -> Augmented {
    if program.loop_sites.sites.is_empty() {
        let tag = Tag { role: Role::Copy, approximation: None };
        let tags = program.edge_ids().map(|edge| (edge, tag)).collect();
        let program = Arc::new(program.clone());
        return Augmented { program, choices: Vec::new(), tags, guesses: BTreeMap::new() };
    }
    let planned = |(site, statement): (usize, &LoopSite)| {
        let (head, strategies) = (statement.graph.as_ref()?.head, plan(site));
        strategies
            .iter()
            .any(|one| *one != Strategy::Base)
            .then_some((head, Choice { site, strategies }))
    };
    let plans: BTreeMap<NodeId, Choice> =
        program.loop_sites.sites.iter().enumerate().filter_map(planned).collect();
    let mut grafter = Grafter {
        program,
        loops,
        out: Rewriter::new(program),
        instances: vec![Instance { within: None, nodes: BTreeMap::new() }],
        worklist: VecDeque::new(),
        choices: Vec::new(),
        replacements: Vec::new(),
    };
    for node in program.boundaries() {
        grafter.resolve(0, node);
    }
    let limit = (program.edges.len() * MAX_GROWTH).max(MIN_EDGE_LIMIT);
    while let Some((instance, original, copy)) = grafter.worklist.pop_front() {
        let within = grafter.instances[instance].within;
        let approximation = within.and_then(|cx| cx.approximation);
        if let Some(plan) = plans.get(&original)
            && within.is_none_or(|cx| cx.graph.head != original)
            && (plan.strategies.len() == 1 || grafter.out.edge_count() < limit)
        {
            let statement = &program.loop_sites.sites[plan.site];
            let graph = statement.graph.as_ref().expect("planned loops have a subgraph");
            let replacement = grafter.replacements.len();
            let cx = Context { replacement, statement, graph, parent: instance, approximation };
            grafter.replace(cx, plan, copy);
            continue;
        }
        let successors = grafter.out.successors(original).into_iter();
        let images = successors.map(|next| (next, grafter.resolve(instance, next))).collect();
        grafter.out.copy_edges(original, copy, &images, Tag { role: Role::Copy, approximation });
    }
    let (mut program, tags) = grafter.out.finish();
    for (&edge, _) in tags.iter().filter(|(_, tag)| tag.role == Role::Violation) {
        let cfa::Edge { dst, span, .. } = *program.edge(edge);
        program.marks.push((cfa::Mark::Obligation, dst, span));
    }
    Augmented {
        program: Arc::new(program),
        choices: grafter.choices,
        tags,
        guesses: BTreeMap::new(),
    }
}

/// The loop that is being replaced.
#[derive(Clone, Copy)]
struct Context<'p> {
    /// An index into [`Grafter::replacements`].
    replacement: usize,
    statement: &'p LoopSite,
    graph: &'p LoopGraph,
    /// The index of the `Instance`, a copy of code, that contains the loop.
    parent: usize,
    approximation: Option<(usize, Strategy)>,
}

/// A copy of a part of a loop, or of the whole program.
struct Instance<'p> {
    within: Option<Context<'p>>,
    /// From original locations to those of the result.
    nodes: BTreeMap<NodeId, NodeId>,
}

struct Grafter<'p> {
    program: &'p Program,
    loops: &'p Loops,
    out: Rewriter<Tag>,
    instances: Vec<Instance<'p>>,
    /// Locations whose edges are still to be copied: instance, original, copy.
    worklist: VecDeque<(usize, NodeId, NodeId)>,
    choices: Vec<Choice>,
    /// For each copy of a summary, the variables of the result for its auxiliary variables.
    replacements: Vec<BTreeMap<VarId, VarId>>,
}

impl<'p> Grafter<'p> {
    /// Returns the copy of the location `original` in an instance, creating it and queueing its
    /// edges if it is new. A location outside the instance's loop is looked up in the enclosing
    /// instance.
    fn resolve(&mut self, instance: usize, original: NodeId) -> NodeId {
        let Instance { within, nodes } = &mut self.instances[instance];
        if let Some(known) = nodes.get(&original) {
            return *known;
        }
        if let Some(cx) = within.filter(|cx| !cx.graph.nodes.contains(&original)) {
            return self.resolve(cx.parent, original);
        }
        let copy = self.out.copy_node(original);
        nodes.insert(original, copy);
        self.worklist.push_back((instance, original, copy));
        copy
    }

    /// Starts a new copy of the loop's subgraph at the original location `entry`, and adds a jump
    /// to it from `from`. In the copy, the loop's exit becomes `exit`. `stop` may pair another
    /// original location, at which copying ends, with the new location that replaces it.
    fn instantiate(
        &mut self,
        cx: Context<'p>,
        from: NodeId,
        entry: NodeId,
        stop: Option<(NodeId, NodeId)>,
        exit: NodeId,
    ) {
        let nodes =
            cx.graph.exit.map(|original| (original, exit)).into_iter().chain(stop).collect();
        self.instances.push(Instance { within: Some(cx), nodes });
        let entry = self.resolve(self.instances.len() - 1, entry);
        self.jump(cx, from, entry);
    }

    /// Adds the CFA edges for the summary of each strategy in `plan`, starting at `at`, with
    /// branches that choose among them if there are several.
    fn replace(&mut self, cx: Context<'p>, plan: &Choice, mut at: NodeId) {
        let choice = self.choices.len();
        if plan.strategies.len() > 1 {
            self.choices.push(plan.clone());
        }
        for (index, &strategy) in plan.strategies.iter().enumerate() {
            let summary =
                self.loops.summary(plan.site, strategy).expect("planned strategies apply");
            let own = (summary.fidelity == Fidelity::Over).then_some((plan.site, strategy));
            let replacement = self.replacements.len();
            self.replacements.push(BTreeMap::new());
            let inner = Context { replacement, approximation: cx.approximation.or(own), ..cx };
            let mut entry = at;
            if index + 1 < plan.strategies.len() {
                let (var, cond) = self.variable(cx, "__strategy", IntTy::INT, true);
                let branch = self.append(cx, at, nondet(var), Role::Select(choice, index));
                entry = self.append(
                    inner,
                    branch,
                    Op::Assume { cond, truth: true },
                    Role::Enter(choice, index),
                );
                at = self.append(cx, branch, Op::Assume { cond, truth: false }, Role::Decline);
            }
            let end = self.block(inner, summary, &summary.stmts, entry);
            if let Some(exit) = cx.graph.exit {
                let exit = self.resolve(cx.parent, exit);
                self.jump(inner, end, exit);
            }
        }
    }

    /// Lowers statements starting at `at`; returns the location after them.
    fn block(&mut self, cx: Context<'p>, summary: &Summary, stmts: &[Stmt], at: NodeId) -> NodeId {
        stmts.iter().fold(at, |at, stmt| self.stmt(cx, summary, stmt, at))
    }

    fn stmt(&mut self, cx: Context<'p>, summary: &Summary, stmt: &Stmt, at: NodeId) -> NodeId {
        match stmt {
            Stmt::Havoc(target) => self.havoc(cx, &target.storage, at),
            Stmt::Let(auxiliary, ty, value) => {
                let (var, _) = self.variable(cx, &summary.names[auxiliary].text, *ty, false);
                self.replacements[cx.replacement].insert(*auxiliary, var);
                let op = value.map_or(nondet(var), |value| Op::Assign {
                    var,
                    value: self.expr(cx, summary, value),
                });
                self.append(cx, at, op, Role::Summary)
            }
            Stmt::Assign(var, value) => {
                let value = self.expr(cx, summary, *value);
                self.assign(cx, at, *var, value)
            }
            Stmt::Assume(guard, truth) => {
                let [yes, no] = self.branch(cx, summary, *guard, at);
                if *truth { yes } else { no }
            }
            Stmt::Assert(guard) => {
                let [holds, fails] = self.branch(cx, summary, *guard, at);
                // An edge other than a skip keeps its tag when the graph is contracted.
                let (var, _) = self.variable(cx, "__violation", IntTy::INT, true);
                self.append(cx, fails, nondet(var), Role::Violation);
                holds
            }
            Stmt::Iteration(then) => {
                let [test, exit] = [(); 2].map(|()| self.out.node(cx.statement.func));
                self.instantiate(cx, at, cx.graph.body, Some((cx.graph.test, test)), exit);
                let end = self.block(cx, summary, then, test);
                self.jump(cx, end, exit);
                exit
            }
            Stmt::If(guard, then, otherwise) => {
                let join = self.out.node(cx.statement.func);
                for (entry, block) in
                    self.branch(cx, summary, *guard, at).into_iter().zip([then, otherwise])
                {
                    let end = self.block(cx, summary, block, entry);
                    self.jump(cx, end, join);
                }
                join
            }
            Stmt::LastIteration => {
                let test = self.out.node(cx.statement.func);
                let [_, exit] = self.branch(cx, summary, Guard::LoopCondition, test);
                self.instantiate(cx, at, cx.graph.body, Some((cx.graph.test, test)), exit);
                exit
            }
            Stmt::Comment(_) => at,
            Stmt::Stop => self.out.node(cx.statement.func),
            Stmt::Loop => {
                let exit = self.out.node(cx.statement.func);
                self.instantiate(cx, at, cx.graph.head, None, exit);
                exit
            }
        }
    }

    /// Adds the edges that evaluate a summary's condition from `at` on. Returns the new locations
    /// where it is true and where it is false.
    fn branch(
        &mut self,
        cx: Context<'p>,
        summary: &Summary,
        guard: Guard,
        at: NodeId,
    ) -> [NodeId; 2] {
        let [yes, no] = [(); 2].map(|()| self.out.node(cx.statement.func));
        match guard {
            Guard::LoopCondition => {
                self.instantiate(cx, at, cx.graph.test, Some((cx.graph.body, yes)), no)
            }
            Guard::Expr(cond) | Guard::AsWritten(cond) => {
                let cond = self.expr(cx, summary, cond);
                self.out.branch(at, cond, [yes, no], cx.statement.span, cx.tag(Role::Summary));
            }
        }
        [yes, no]
    }

    fn havoc(&mut self, cx: Context<'p>, storage: &Storage, at: NodeId) -> NodeId {
        match storage {
            Storage::Var(var) => self.append(cx, at, nondet(*var), Role::Summary),
            Storage::Bool(var) => {
                let (input, value) = self.variable(cx, "__havoc", IntTy::INT, true);
                let at = self.append(cx, at, nondet(input), Role::Summary);
                let value = self.out.exprs().truth(value);
                self.assign(cx, at, *var, value)
            }
            Storage::Memory(cells) => cells.iter().fold(at, |at, &(cell, bits)| {
                let (input, value) =
                    self.variable(cx, "__havoc", IntTy { bits, signed: false }, true);
                let at = self.append(cx, at, nondet(input), Role::Summary);
                let next = self.out.node(cx.statement.func);
                self.out.store([at, next], cell, value, cx.statement.span, cx.tag(Role::Summary));
                next
            }),
        }
    }

    fn assign(&mut self, cx: Context<'p>, at: NodeId, var: VarId, value: ExprId) -> NodeId {
        let value = self.out.exprs().cast(value, self.program.var(var).ty);
        self.append(cx, at, Op::Assign { var, value }, Role::Summary)
    }

    fn expr(&mut self, cx: Context<'p>, summary: &Summary, id: ExprId) -> ExprId {
        let replacement = &self.replacements[cx.replacement];
        self.out.exprs().import(&summary.exprs, id, &|var| *replacement.get(&var).unwrap_or(&var))
    }

    /// A new local variable and the expression that reads it.
    fn variable(
        &mut self,
        cx: Context<'p>,
        name: &str,
        ty: IntTy,
        temporary: bool,
    ) -> (VarId, ExprId) {
        let func = cx.statement.func;
        let name = format!("{}::{name}", self.program.func(func).name).into();
        let var = self.out.var(Var { temporary, ..Var::temporary(name, ty, Scope::Local(func)) });
        (var, self.out.exprs().var(var, ty))
    }

    fn append(&mut self, cx: Context<'p>, at: NodeId, op: Op, role: Role) -> NodeId {
        let next = self.out.node(cx.statement.func);
        self.out.edge(at, next, op, cx.statement.span, cx.tag(role));
        next
    }

    fn jump(&mut self, cx: Context<'p>, from: NodeId, to: NodeId) {
        self.out.edge(from, to, Op::Skip, cx.statement.span, cx.tag(Role::Summary));
    }
}

impl Context<'_> {
    fn tag(self, role: Role) -> Tag {
        Tag { role, approximation: self.approximation }
    }
}

fn nondet(var: VarId) -> Op {
    Op::Havoc { var, origin: HavocOrigin::Nondet { function: "(loop summary)".into() } }
}
