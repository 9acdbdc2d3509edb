// SPDX-License-Identifier: Apache-2.0
//! A module after the passes, with its sources and the list of its guards.
//!
//! It is all that is needed to list the checks, to prove them by abstract interpretation, and to report
//! them. Only a search needs the [`Program`](crate::Program), which is built from it on demand.

use std::sync::Arc;

use crate::builder::RawGraph;
use crate::checks::{Category, Fault, Operands};
use crate::construct::Construct;
use crate::flow::FlowGraph;
use crate::ids::{EdgeId, FuncId, PointId, VarId};
use crate::ir::{Edge, Function, Linkage, Op, Span, Var};
use crate::location::{LineTable, Location};
use crate::marks::Mark;
use crate::names::Declaration;
use crate::objects::Module;
use crate::program::{Allocation, Options, Source};
use crate::termination::{CycleId, Cycles, ProbeId};

/// A module together with its flow graph, the list of its guards and its sources. "Checked" means
/// that the checks are inserted and listed, not that they are decided.
#[derive(Clone, Debug)]
pub struct CheckedModule {
    /// The module, with all evaluation orders and with the values that C leaves unspecified, but
    /// without shadow state. Its copies and fills are single operations.
    pub module: Module,
    /// The graph of the module before regions, dead stores, placement and evaluation orders made it
    /// depend on any analysis. Counterexamples are replayed on it, which checks those passes.
    pub replay_graph: RawGraph,
    /// The module's control flow, with the branches of its guards.
    pub flow: FlowGraph,
    /// The guards in the functions that the entry function may call.
    pub guards: Vec<ListedGuard>,
    /// The unsupported constructs, each with the point before it.
    pub unsupported: Vec<(Construct, PointId, Span)>,
    /// All reachable call sites, also of functions without a body: the name of the function and the
    /// point where the call happens next, its arguments being evaluated.
    pub calls: Vec<(Arc<str>, PointId, Span)>,
    /// All reachable labels.
    pub labels: Vec<(Arc<str>, PointId)>,
    /// All reachable marks.
    pub marks: Vec<(Mark, PointId, Span)>,
    /// The called functions and the labels in the source of each function, reachable or not.
    pub mentions: Vec<(Arc<str>, FuncId)>,
    /// The edges that evaluate two operands in an order that C leaves unspecified.
    pub unsequenced: Vec<UnsequencedEdges>,
    /// The module's loops and recursions, if termination is checked.
    pub cycles: Cycles,
    /// The front-end options with which the module was built.
    pub options: Options,
    /// The source files. From [`Module::library`] on, they are definitions of library functions.
    pub sources: Vec<Source>,
    /// Where the lines of the sources start.
    pub lines: Vec<LineTable>,
    /// The assumptions made beyond the C standard, as text for the report.
    pub assumptions: Vec<String>,
    /// The undefined functions whose behaviour is assumed, sorted by name.
    pub undefined: Vec<Arc<str>>,
    /// For the undefined functions that take or return a pointer, an entry of a specification that
    /// is guessed from the prototype, by the name of the function.
    pub drafts: std::collections::BTreeMap<Arc<str>, String>,
    /// The declarations, in source order.
    pub declarations: Vec<Declaration>,
}

/// The test for a fault before an operation of a module. It becomes a [`Guard`](crate::Guard) of the
/// program. A test in a library model is listed once for each call from the user's code.
#[derive(Clone, Copy, Debug)]
pub struct ListedGuard {
    /// The fault that the guard detects.
    pub fault: Fault,
    /// The operation in the user's code; for a guard in a library model, the call.
    pub span: Span,
    /// The edge that the guard checks.
    pub edge: EdgeId,
    /// The function that contains `span`.
    pub user: FuncId,
    /// A point that is reachable if the operation is; `None` if constant folding shows it is not.
    pub test: Option<PointId>,
    /// The point that is reached exactly on a fault; `None` if constant folding excludes one.
    pub target: Option<PointId>,
    /// The kind of operands that the guard has.
    pub subject: Subject,
    /// Whether an execution ends at the fault. Otherwise it goes on with the machine's result.
    pub is_fatal: bool,
}

/// The [`Operands`] of a guard without their expressions, which may read shadow state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subject {
    /// The guard has no operands.
    Nothing,
    /// An access or a deallocation.
    Access,
    /// The loop or recursion of a [`Fault::NonTermination`].
    Cycle(CycleId),
    /// The condition of a [`Fault::NoProgress`].
    Probe(ProbeId),
    /// The guard has operands that describe neither an access nor a cycle, such as the operands of
    /// an addition.
    Values,
}

impl From<Operands> for Subject {
    fn from(operands: Operands) -> Self {
        match operands {
            Operands::None => Self::Nothing,
            Operands::Access { .. } => Self::Access,
            Operands::Cycle(cycle) => Self::Cycle(cycle),
            Operands::Probe(probe) => Self::Probe(probe),
            Operands::Value(_)
            | Operands::Binary(..)
            | Operands::Conversion { .. }
            | Operands::Index { .. }
            | Operands::Room { .. }
            | Operands::Variant { .. }
            | Operands::Shared(_) => Self::Values,
        }
    }
}

/// The edge indices of one operand of a C expression and of all operands to its left, whose order
/// of evaluation C leaves unspecified.
#[derive(Clone, Debug)]
pub struct UnsequencedEdges {
    /// The edges of the operands to the left, which the module evaluates first.
    pub left: std::ops::Range<usize>,
    /// The edges of the right operand, which a compiler may as well evaluate first.
    pub right: std::ops::Range<usize>,
    /// Whether a call in one operand writes what another accesses. Results then hold under the
    /// reported assumption that the operands are evaluated from left to right.
    pub is_order_assumed: bool,
}

impl CheckedModule {
    /// An edge of the module.
    pub fn edge(&self, id: EdgeId) -> &Edge {
        &self.module.graph.edges[id.index()]
    }

    /// A variable.
    pub fn var(&self, id: VarId) -> &Var {
        &self.module.vars[id.index()]
    }

    /// A function.
    pub fn func(&self, id: FuncId) -> &Function {
        &self.module.funcs[id.index()]
    }

    /// The point at which a function is entered, if it has a body.
    pub fn entry(&self, func: FuncId) -> Option<PointId> {
        self.func(func).body.map(|body| body.entry.into())
    }

    /// The external function of the given name, or else the first internal one.
    pub fn find_func(&self, name: &str) -> Option<FuncId> {
        let find = |linkage| {
            self.module.funcs.iter().position(|f| &*f.name == name && f.linkage == linkage)
        };
        find(Linkage::External).or_else(|| find(Linkage::Internal)).map(FuncId::new)
    }

    /// The source location at which a span starts.
    pub fn location(&self, span: Span) -> Location {
        self.lines[span.file as usize].location(&self.sources[span.file as usize].name, span.start)
    }

    /// The source span of the operation that follows a point, or else of one that precedes it. Skip
    /// edges are passed over.
    pub fn span_at(&self, point: PointId) -> Option<Span> {
        let point = self.flow.after_skips(point);
        let before = || self.flow.before_skips(point).first().copied();
        self.flow.leaving(point).next().or_else(before).map(|link| self.edge(link.edge).span)
    }

    /// Whether a span is in a file that the user gave, and not in the definition of a library
    /// function.
    pub fn is_users(&self, span: Span) -> bool {
        (span.file as usize) < self.module.library
    }

    /// The source text of a span.
    pub fn text(&self, span: Span) -> &str {
        &self.sources[span.file as usize].text[span.start as usize..span.end as usize]
    }

    /// The name of a function without a body that the call at `span` may call.
    pub fn callee_without_body(&self, span: Span) -> Option<&Arc<str>> {
        let mut callees = self.calls.iter().filter(|call| call.2 == span).map(|(name, ..)| name);
        let lacks_body =
            |name: &str| self.find_func(name).is_some_and(|it| self.func(it).body.is_none());
        callees.find(|name| lacks_body(name))
    }

    /// Whether the module was loaded with guards for more than assertions.
    pub fn checks_run_time_errors(&self) -> bool {
        self.options.faults.iter().any(|fault| fault.category() != Category::Assertions)
    }

    /// The assumptions of a proof about allocation, as text for the report: that allocation does
    /// not fail, and that all allocations fit into the address space. Each is listed only if it
    /// concerns this program.
    pub fn allocation_assumptions(&self) -> impl Iterator<Item = String> + use<> {
        let ops = || self.flow.links().iter().map(|link| &self.edge(link.edge).op);
        let small = 1 << self.module.machine.pointer_bits.saturating_sub(32).min(16);
        let is_large = |size| self.module.exprs.as_const(size).is_none_or(|size| size > small);
        // Addresses are never reused, so the model can run out of them although the program does not.
        let may_wrap = ops().any(|op| matches!(op, Op::Free { .. }))
            && ops().any(|op| matches!(*op, Op::Alloc { size, .. } if is_large(size)));
        let fits = "all objects of an execution, also the freed ones, fit into the address space";
        self.excluded_failures().into_iter().chain(may_wrap.then_some(fits)).map(str::to_owned)
    }

    /// The text of the assumption that excludes allocation failures; `None` if allocation may fail
    /// or the program does not allocate.
    fn excluded_failures(&self) -> Option<&'static str> {
        let is_allocator = |name: &str| {
            self.module.has_behaviour(name, crate::Behaviour::Allocates)
                && self.find_func(name).is_none_or(|func| self.func(func).body.is_none())
        };
        let text = match self.options.allocation {
            Allocation::NeverFails => "allocation never fails",
            Allocation::FailsIfTooLarge => "allocation fails only if it exceeds the address space",
            Allocation::MayFail => return None,
        };
        self.calls.iter().any(|(name, ..)| is_allocator(name)).then_some(text)
    }
}
