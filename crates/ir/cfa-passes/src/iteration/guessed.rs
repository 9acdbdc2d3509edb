// SPDX-License-Identifier: Apache-2.0
//! Gives loops contracts with guessed invariants and inferred frames, and runs the passes again.
//!
//! This does what the front end does for a contract in the source. The invariant J(k) need hold only
//! after k > 0 iterations: `ENTRY; k = 0; if (*) { HAVOC; k = *; assume(J(k)); } BEGIN`, and
//! `STEP: k++; assert(J(k)); STOP`. A write outside the frame is unsupported.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use cfa::{
    BinOp, Builder, EdgeId, ExprId, ExprKind, Exprs, Fault, HavocOrigin, IntTy, LoopSites, Mark,
    Module, NodeId, ObjectId, ObjectOp, Op, PointerExpr, Program, Query, Scope, VarId,
};
use cfa_analysis::Bodies;
use itertools::Itertools;

use super::targets::{havoc_variable, input, load_if, value_of};
use super::{Adjacency, Base, LoopContract, NaturalLoop, entering, lazy_havoc};
use crate::{FrameState, FrameTest, Frames, Lowered, Permit, Sites, frames};

const COUNT: IntTy = IntTy { bits: 64, signed: false };

/// A loop with a guess at its invariant.
pub struct GuessedLoop {
    /// The loop's head in the module.
    pub head: NodeId,
    /// The indices of the variables that are declared in the loop.
    pub own: Range<usize>,
    /// The conjuncts of the invariant, in `exprs`.
    pub invariant: Vec<ExprId>,
    /// The store that holds the expressions of `invariant`.
    pub exprs: Exprs,
    /// What each variable of the invariant stands for. The variable for a pointer stands for its
    /// offset.
    pub quantities: BTreeMap<VarId, Quantity>,
}

/// A value that a guessed loop invariant can mention, measured at the loop head. Memory that cannot
/// be read counts as 0.
pub enum Quantity {
    /// The number of complete iterations, modulo 2^64.
    Count,
    /// An integer variable.
    Variable(VarId),
    /// The integer at a distance in bytes from a pointer.
    Cell(Base, i64, IntTy),
    /// The byte offset of this pointer within its object.
    Pointer(Base),
    /// The value that another quantity has when the loop is entered.
    First(Box<Quantity>),
}

/// The iteration counter and the invariant's failure nodes that were added to the module for a loop
/// with a guessed invariant.
pub struct Places {
    /// The variable that counts the loop's iterations. An execution is also an execution of the
    /// original program until such a counter is havocked.
    pub counter: VarId,
    /// For each conjunct, the node at which its assertion has failed. It has [`Mark::Obligation`].
    pub failures: Vec<NodeId>,
}

/// Whether loops may get guessed contracts. This is not so if the module has frames of other
/// contracts, into which guesses would not fit; if checks are selected whose state a guess would
/// not describe, such as leak checks; or if constructors run, since the state of guessed contracts
/// is initialised after them.
pub(crate) fn permits_guesses(Lowered { module, annotations, options, .. }: &Lowered) -> bool {
    use Fault::{MemoryLeak, NonTermination, UnfreedMemory, UninitializedRead, UnwindingBound};
    let stateful = [MemoryLeak, NonTermination, UnfreedMemory, UninitializedRead, UnwindingBound];
    let is_call = |at: usize| matches!(module.graph.edges[at].op, Op::Call { .. });
    annotations.frames.is_none()
        && !stateful.iter().any(|fault| options.faults.contains(fault))
        && !module.startup_edges().into_iter().any(is_call)
}

/// The program with one arbitrary iteration in place of each of the `loops`, of which each precedes
/// the loops that are nested in it. If the resulting program reaches no target, obligation or
/// unsupported construct, neither does the original. `None` if the passes fail.
pub fn abstract_loops(
    mut lowered: Lowered,
    loops: &[GuessedLoop],
) -> Option<(Program, Vec<Places>)> {
    let Lowered { module, annotations, sites, .. } = &mut lowered;
    let (leaving, entering) = (module.graph.leaving(), entering(module));
    let bodies = Bodies::new(module, &module.graph, 0..module.graph.edges.len());
    let (mut contracts, mut tested) = (Vec::new(), BTreeSet::new());
    for GuessedLoop { head, own, .. } in loops {
        let first = only_entry(module, *head, &leaving)?;
        let edges = NaturalLoop::of(module, first, &leaving, &entering).repeating;
        let called = bodies.called_edges(&module.graph, &edges);
        let written = |&at: &usize| module.graph.edges[at].op.written();
        let is_global = |var: &VarId| module.vars[var.index()].scope == Scope::Global;
        let outlives = |var: &VarId| is_global(var) || !own.contains(&var.index());
        let mut variables = Vec::from_iter(edges.iter().filter_map(written).filter(outlives));
        variables.extend(called.iter().filter_map(written).filter(is_global));
        let (own, is_inferred, is_guessed) = (own.clone(), true, true);
        contracts.push(LoopContract {
            first: EdgeId::new(first),
            own,
            is_inferred,
            is_guessed,
            variables,
            ..LoopContract::default()
        });
        tested.extend(without_own_stores(module, [edges, called].concat()));
    }

    let (first_generated, mut tests) = (module.graph.edges.len(), Vec::new());
    for at in tested {
        let op = &module.graph.edges[at].op;
        let needed =
            Permit::needed_by(op, &mut module.exprs, &module.vars, module.machine.size_type());
        if let Op::Call { callee, .. } = *op
            && annotations.stubs.iter().any(|stub| stub.func == callee)
        {
            module.graph.edges[at].op =
                Op::Unsupported { construct: "code without a body in a loop".into() };
        } else if let Some(needed) = needed {
            Builder::before(module, at, |code| tests.push(require_permit(code, needed)));
        }
    }
    let insert = |(guess, contract)| insert_contract(module, guess, contract, sites);
    let places = loops.iter().zip(&mut contracts).map(insert).collect();
    let (word, value) = (module.machine.size_type(), module.word(0));
    let vars @ [begin, is_in_loop, is_inferred] =
        [(); 3].map(|()| module.ghost("(frame)", word, Scope::Global));
    Builder::at_startup(module, vars.map(|var| Op::Assign { var, value }).into());
    let state = FrameState { begin, is_in_loop, is_inferred };
    annotations.frames = Some(Frames { tests, ..Frames::new(state) });
    annotations.loop_contracts.loops = contracts;
    frames::instrument(module, annotations, sites);
    // A dereference of an unknown pointer would need another lowering.
    for edge in &mut module.graph.edges[first_generated..] {
        if let Op::Havoc { origin: HavocOrigin::Unmodelled { .. }, .. } = edge.op {
            edge.op = Op::Unsupported { construct: "havoc of a pointer without an object".into() };
        }
    }
    lazy_havoc::apply(module);

    let mut program = lowered.load(Box::new(|_, _| LoopSites::default())).ok()?.into_program();
    for (guard, at) in &program.derivation.guards {
        // A failing check of the new code would end executions of the original. A pointer that is
        // havocked as a number has no object, so it would pass the other checks.
        if *at >= first_generated || guard.fault == cfa::Fault::UnknownPointer {
            program.marks.extend(guard.target.map(|target| (Mark::Obligation, target, guard.span)));
        }
    }
    Some((program, places))
}

/// The edge by which executions enter the loop at `head`. `None` if there are several. All other
/// edges to the head then start at nodes that the head dominates.
fn only_entry(module: &Module, head: NodeId, leaving: &Adjacency) -> Option<usize> {
    let body = module.funcs[module.graph.func(head).index()].body?;
    let edges_from = |node: NodeId| leaving.of(node.index()).iter().map(|&at| at as usize);
    let successors = |node| edges_from(node).map(|at| module.graph.edges[at].dst);
    let before = cfa::reachable([body.entry], |node| successors(node).filter(|&dst| dst != head));
    let edges = before.into_iter().flat_map(edges_from);
    edges.filter(|&at| module.graph.edges[at].dst == head).exactly_one().ok()
}

/// Removes from `edges` the stores and zeroings that directly name an object whose lifetime starts
/// within `edges`, such as an array declared in a loop body.
fn without_own_stores(module: &Module, mut edges: Vec<usize>) -> Vec<usize> {
    let started = |&at: &usize| match module.graph.edges[at].op.as_object() {
        Some(&ObjectOp::StorageLive(object)) => Some(object),
        _ => None,
    };
    let own: BTreeSet<ObjectId> = edges.iter().filter_map(started).collect();
    edges.retain(|&at| {
        let (Op::Store { mut addr, .. } | Op::Zero { mut addr, .. }) = module.graph.edges[at].op
        else {
            return true;
        };
        while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = module.exprs.get(addr).kind
        {
            addr = base;
        }
        module.exprs.as_address(addr).is_none_or(|(object, _)| !own.contains(&object))
    });
    edges
}

/// Inserts the code that assumes a loop's guessed invariant after the havoc and asserts it after an
/// iteration. Records the insertion points in `contract`, and returns the iteration counter and the
/// nodes at which the assertions fail.
fn insert_contract(
    module: &mut Module,
    guess: &GuessedLoop,
    contract: &mut LoopContract,
    sites: &mut Sites,
) -> Places {
    let (func, span) = (module.graph.func(guess.head), module.graph[contract.first].span);
    let counter = module.temporary("count", COUNT, Scope::Local(func));
    let (count, mut saved) = (module.read(counter), BTreeMap::new());
    Builder::after(module, contract.first.index(), |code| {
        contract.entry = marker(code);
        for (&var, quantity) in &guess.quantities {
            if let Quantity::First(_) = quantity {
                saved.insert(var, measure(code, quantity, count));
            }
        }
        let value = code.module.exprs.constant(COUNT, 0);
        code.emit(Op::Assign { var: counter, value });
        let is_later = code.havoc(input(), IntTy::INT);
        code.when(is_later, |code| {
            contract.havoc = marker(code);
            havoc_variable(code, counter, None);
            for holds in invariant(code, guess, &saved, count) {
                let blocked = code.fresh();
                code.branch(holds, blocked);
            }
        });
        contract.begin = marker(code);
    });
    contract.first = module.graph.last_edge();

    let (step, one) = (module.graph.node(func, false), module.exprs.constant(COUNT, 1));
    let (value, mut failures) = (module.exprs.binary(BinOp::Add, count, one), Vec::new());
    let mut code = Builder::new(module, step, span);
    contract.step = marker(&mut code);
    code.emit(Op::Assign { var: counter, value });
    for holds in invariant(&mut code, guess, &saved, count) {
        let failure = code.module.graph.node(func, true);
        code.branch(holds, failure);
        sites.marks.push((Mark::Obligation, failure, span));
        failures.push(failure);
    }
    contract.stop = marker(&mut code);
    Places { counter, failures }
}

/// Emits a skip edge, and returns it.
fn marker(code: &mut Builder<'_>) -> EdgeId {
    code.emit(Op::Skip);
    code.module.graph.last_edge()
}

/// Emits code that reaches an unsupported edge if the write `needed` has no object or lies outside
/// the current frame. Returns a placeholder test, which the frame instrumentation fills in later.
fn require_permit(code: &mut Builder<'_>, needed: Permit) -> FrameTest {
    let (var, value) = (code.temporary(IntTy::INT), code.module.exprs.truth_const(true));
    code.emit(Op::Assign { var, value });
    let (edge, object) = (code.module.graph.last_edge(), code.query(Query::Object, needed.start));
    let (is_outside, has_none) = (code.module.read(var), code.module.exprs.not(object));
    let is_refused = code.module.exprs.or(is_outside, has_none);
    code.unsupported_if(is_refused, "write outside the inferred frame of a loop");
    FrameTest { edge, needed }
}

/// Emits code that stores the current value of `quantity` in a new variable, and returns that
/// variable. `count` is the loop's iteration counter.
fn measure(code: &mut Builder<'_>, quantity: &Quantity, count: ExprId) -> VarId {
    let value = match *quantity {
        Quantity::First(ref quantity) => return measure(code, quantity, count),
        Quantity::Count => count,
        Quantity::Variable(var) => code.module.read(var),
        Quantity::Cell(ref base, offset, ty) => {
            let (base, bytes) = (value_of(code, base), code.module.word((ty.bits / 8).into()));
            let address = code.module.exprs.displace(base, offset.into());
            let is_readable = code.query(Query::Accessible { bytes, write: false }, address);
            load_if(code, is_readable, address, ty)
        }
        Quantity::Pointer(ref base) => {
            let pointer = value_of(code, base);
            code.query(Query::Offset, pointer)
        }
    };
    let var = code.temporary(code.module.exprs.ty(value));
    code.emit(Op::Assign { var, value });
    var
}

/// Emits code that measures the quantities of the guessed invariant, and returns its conjuncts as
/// expressions of the module. `saved` maps the quantities that were measured at loop entry to their
/// variables; `count` is the iteration counter.
fn invariant(
    code: &mut Builder<'_>,
    guess: &GuessedLoop,
    saved: &BTreeMap<VarId, VarId>,
    count: ExprId,
) -> Vec<ExprId> {
    let mut images = saved.clone();
    for (&var, quantity) in &guess.quantities {
        images.entry(var).or_insert_with(|| measure(code, quantity, count));
    }
    let import = |&holds| code.module.exprs.import(&guess.exprs, holds, &|var| images[&var]);
    guess.invariant.iter().map(import).collect()
}
