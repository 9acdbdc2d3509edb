// SPDX-License-Identifier: Apache-2.0
//! The guesses at the ranking function of a cycle, and the probes that test them.
//!
//! Any function of the state may be guessed: a wrong guess only has a probe that is not proved.

use cfa::objects::{Check, Query};
use cfa::termination::{CycleId, Direction, ProbeId, Quantity, Ranking};
use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, Exprs, Fault, IntTy, Module, Op, Operands, RegionId, Scope,
    Span, VarId,
};
use cfa_counters::{Counter, Place};
use itertools::{Itertools, iproduct};
use rustc_hash::FxHashSet;

use super::cycles::Cycle;
use super::lassos::State;
use super::{Arguments, Overview, arguments_of, substituted};
use crate::Annotations;
use crate::builder::Builder;

/// The most variables, objects and differences that are tried for one cycle.
const MAX_VARIABLES: usize = 6;
const MAX_CELLS: usize = 4;
const MAX_DIFFERENCES: usize = 2;
/// So many of the first candidates are also tried in pairs.
const MAX_PAIRED: usize = 3;
/// The most nested calls in which a store is looked for.
const MAX_CALL_DEPTH: u32 = 3;
pub(super) const DIRECTIONS: [Direction; 2] = [Direction::Increases, Direction::Decreases];

/// A quantity, and how it is computed.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) quantity: Quantity,
    first: Counter,
    /// What is added or subtracted.
    second: Option<(BinOp, Counter)>,
}

/// Two candidates are the same if they have the same value, whichever text they are shown by.
impl PartialEq for Candidate {
    fn eq(&self, other: &Self) -> bool {
        (self.first, self.second) == (other.first, other.second)
    }
}

impl Candidate {
    /// The candidates for a cycle, the most likely first.
    pub(super) fn all(
        module: &mut Module,
        annotations: &Annotations,
        overview: &Overview,
        cycle: &Cycle,
        State(state): &State,
    ) -> Vec<Self> {
        let cells = cells(module, annotations, overview, &cycle.edges, MAX_CALL_DEPTH);
        let conditions = cycle.edges.iter().filter_map(|&at| match module.graph.edges[at].op {
            Op::Assume { cond, .. } => Some(cond),
            _ => None,
        });
        let conditions = Vec::from_iter(conditions.unique());
        let is_named = |var: &VarId| {
            let data = &module.vars[var.index()];
            state.contains(var) && !data.temporary && data.float.is_none()
        };
        let tested = conditions.iter().flat_map(|&cond| module.exprs.vars(cond));
        let variables = tested.chain(state.iter().copied()).filter(is_named).unique();
        let variables = Vec::from_iter(variables.take(MAX_VARIABLES));
        let scalar = |var: VarId| Counter {
            place: Place::Variable(var),
            ty: module.vars[var.index()].ty,
            is_pointer: overview.is_pointer[var.index()],
        };
        let single = |quantity, first| Self { quantity, first, second: None };
        let pair = |quantity, op, [one, other]: [VarId; 2]| Self {
            quantity,
            first: scalar(one),
            second: Some((op, scalar(other))),
        };
        let mut all =
            Vec::from_iter(variables.iter().map(|&it| single(Quantity::Variable(it), scalar(it))));
        let cells = cells.into_iter().take(MAX_CELLS);
        all.extend(cells.map(|(cell, span)| single(Quantity::Lvalue(span), cell)));
        let compared = conditions.iter().filter_map(|&cond| match module.exprs.get(cond).kind {
            ExprKind::Cmp(_, lesser, greater) => {
                Some([module.exprs.converted_var(greater)?, module.exprs.converted_var(lesser)?])
            }
            _ => None,
        });
        for both in compared.filter(|both| both.iter().all(is_named)).unique().take(MAX_DIFFERENCES)
        {
            all.push(pair(Quantity::Difference(both[0], both[1]), BinOp::Sub, both));
        }
        if let [one, other, ..] = variables[..] {
            all.push(pair(Quantity::Sum(one, other), BinOp::Add, [one, other]));
        }
        all
    }

    /// What it reads, unless it is a sum or a difference.
    pub(super) fn counter(&self) -> Option<Counter> {
        self.second.is_none().then_some(self.first)
    }

    /// What a single scalar becomes in the callee of the call on an edge.
    pub(super) fn passed_by(&self, module: &mut Module, call: usize) -> Option<Self> {
        let arguments = arguments_of(module, call).into_iter().sorted();
        let parameter = |module: &Module, var: VarId| {
            if module.vars[var.index()].scope == Scope::Global {
                return Some(var);
            }
            let has_type =
                |param: VarId| module.vars[param.index()].ty == module.vars[var.index()].ty;
            let mut passed =
                arguments.clone().filter(|&(_, it)| module.exprs.vars(it).contains(&var));
            passed.find(|&(param, _)| has_type(param)).map(|(param, _)| param)
        };
        let (quantity, place) = match (self.first.place, self.second) {
            (_, Some(_)) => return None,
            (Place::Variable(var), None) => {
                let param = parameter(module, var)?;
                (Quantity::Variable(param), Place::Variable(param))
            }
            (Place::Memory(addr), None) => {
                let mut renamed = Arguments::default();
                for var in module.exprs.vars(addr) {
                    let param = parameter(module, var)?;
                    renamed.insert(var, module.read(param));
                }
                (self.quantity, Place::Memory(substituted(&mut module.exprs, addr, &renamed)))
            }
        };
        Some(Self { quantity, first: Counter { place, ..self.first }, second: None })
    }

    /// The type of its values. That of two narrow operands holds all their sums.
    pub(super) fn ty(&self) -> IntTy {
        match self.second {
            None => self.first.ty,
            Some((_, second)) if self.first.ty.bits.max(second.ty.bits) < 64 => {
                IntTy { bits: 64, signed: true }
            }
            Some((_, second)) => {
                IntTy { bits: 64, signed: self.first.ty.signed && second.ty.signed }
            }
        }
    }

    /// Emits the code that computes it for the next iteration.
    pub(super) fn value(&self, code: &mut Builder<'_>, arguments: &Arguments) -> ExprId {
        let first = value_of(self.first, code, arguments);
        let Some((op, second)) = self.second else { return first };
        let (second, exprs) = (value_of(second, code, arguments), &mut code.module.exprs);
        let [first, second] = [first, second].map(|it| exprs.cast(it, self.ty()));
        exprs.binary(op, first, second)
    }
}

/// Emits the code that reads a counter for the next iteration. One in memory is 0 if it cannot be read.
fn value_of(counter: Counter, code: &mut Builder<'_>, arguments: &Arguments) -> ExprId {
    let value = match counter.place {
        Place::Variable(var) => {
            let value = code.module.read(var);
            substituted(&mut code.module.exprs, value, arguments)
        }
        Place::Memory(addr) => {
            let addr = substituted(&mut code.module.exprs, addr, arguments);
            let (var, value) =
                (code.temporary(counter.ty), code.module.exprs.constant(counter.ty, 0));
            code.module.vars[var.index()].ghost = true;
            code.emit(Op::Assign { var, value });
            let bytes = code.module.word((counter.ty.bits / 8).into());
            let is_valid = code.query(Query::Accessible { bytes, write: false }, addr);
            let load = Op::Load { var, addr, region: RegionId::SHARED };
            code.when(is_valid, |code| code.emit(load));
            code.module.read(var)
        }
    };
    if !counter.is_pointer {
        return value;
    }
    let offset = code.query(Query::Offset, value);
    code.module.exprs.cast(offset, counter.ty)
}

/// The scalars in memory that some edges or their callees both read and write, at addresses that those edges
/// do not change. Each has the text of a read.
fn cells(
    module: &mut Module,
    annotations: &Annotations,
    overview: &Overview,
    edges: &[usize],
    depth: u32,
) -> Vec<(Counter, Span)> {
    let (mut stored, mut loads, mut written) =
        (FxHashSet::default(), Vec::new(), FxHashSet::default());
    let mut in_callees = Vec::new();
    for &at in edges {
        let cfa::Edge { ref op, span, .. } = module.graph.edges[at];
        written.extend(op.written());
        match *op {
            Op::Store { addr, .. } => _ = stored.insert(addr),
            Op::Load { var, addr, .. } => loads.push((var, addr, span)),
            Op::Call { callee, .. } if depth > 0 && overview.is_users(module, callee) => {
                in_callees.push((callee, at));
            }
            _ => {}
        }
    }
    let mut found = Vec::new();
    for (var, addr, span) in loads.into_iter().filter(|(_, addr, _)| stored.contains(addr)) {
        let data = &module.vars[var.index()];
        if data.float.is_none() {
            let is_pointer = overview.is_pointer[var.index()];
            let cell = Counter { place: Place::Memory(addr), ty: data.ty, is_pointer };
            found.push((cell, lvalue(annotations, addr, span)));
        }
    }
    for (callee, call) in in_callees.into_iter().unique_by(|&(callee, _)| callee) {
        let (own, arguments) = (&overview.edges[callee.index()], arguments_of(module, call));
        for (cell, span) in cells(module, annotations, overview, own, depth - 1) {
            let Place::Memory(addr) = cell.place else { continue };
            let is_passed = |var: &VarId| {
                arguments.contains_key(var) || module.vars[var.index()].scope == Scope::Global
            };
            let is_local = |(object, _): (cfa::ObjectId, i64)| {
                module.objects[object.index()].scope != Scope::Global
            };
            if module.exprs.vars(addr).iter().all(is_passed)
                && !module.exprs.as_address(addr).is_some_and(is_local)
            {
                let place = Place::Memory(substituted(&mut module.exprs, addr, &arguments));
                found.push((Counter { place, ..cell }, span));
            }
        }
    }
    let mut sources = FxHashSet::default();
    found.retain(|(cell, _)| {
        let Place::Memory(addr) = cell.place else { return false };
        !module.exprs.vars(addr).iter().any(|var| written.contains(var)) && sources.insert(addr)
    });
    found
}

/// The text of the lvalue that has an address, within that of an operation.
fn lvalue(annotations: &Annotations, addr: ExprId, operation: Span) -> Span {
    let Span { file, start, end } = operation;
    let known = annotations.lvalues.get(&addr);
    let first = known.and_then(|all| all.range((file, start)..(file, end.max(start))).next());
    first.map_or(operation, |(&(_, start), &end)| Span { file, start, end })
}

/// Whether a quantity must change, or may also stay the same.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    Strict,
    Weak,
}

impl Progress {
    /// The condition that the step from an old value to a new one is no such progress.
    pub(super) fn fails(
        self,
        exprs: &mut Exprs,
        direction: Direction,
        [old, new]: [ExprId; 2],
    ) -> ExprId {
        let op = if self == Self::Strict { CmpOp::Le } else { CmpOp::Lt };
        match direction {
            Direction::Increases => exprs.cmp(op, new, old),
            Direction::Decreases => exprs.cmp(op, old, new),
        }
    }
}

/// Emits a probe that fails under a condition.
pub(super) fn emit_probe(code: &mut Builder<'_>, probe: ProbeId, cond: ExprId, span: Span) {
    let (fault, operands) = (Fault::NoProgress, Operands::Probe(probe));
    code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
}

/// What a probe requires of an iteration. The numbers are those of candidates.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Claim {
    /// A quantity changes in a direction.
    Strict(usize, Direction),
    /// It does that, or stays the same.
    Weak(usize, Direction),
    /// If the first stays the same, the second changes in a direction.
    Otherwise(usize, usize, Direction),
}

/// The probes of one cycle.
pub(super) struct Probes {
    span: Span,
    /// Each with the variable for its value at the start of the iteration.
    candidates: Vec<(Candidate, VarId)>,
    claims: Vec<Claim>,
    /// The number of the first probe. The others follow in the order of their claims.
    first: u32,
}

impl Probes {
    /// `count` is the number of all probes so far.
    pub(super) fn new(
        module: &mut Module,
        cycle: &Cycle,
        candidates: Vec<Candidate>,
        count: &mut u32,
    ) -> Self {
        let (all, paired) = (0..candidates.len(), 0..candidates.len().min(MAX_PAIRED));
        let mut claims =
            Vec::from_iter(iproduct!(all, DIRECTIONS).map(|(at, to)| Claim::Strict(at, to)));
        if paired.len() > 1 {
            for (at, to) in iproduct!(paired.clone(), DIRECTIONS) {
                claims.push(Claim::Weak(at, to));
                let others = paired.clone().filter(|&other| other != at);
                claims.extend(others.map(|other| Claim::Otherwise(other, at, to)));
            }
        }
        let scope = Scope::Local(module.graph.func(cycle.head));
        let with_variable = |candidate: Candidate| {
            let var = module.ghost("rank", candidate.ty(), scope);
            (candidate, var)
        };
        let candidates = candidates.into_iter().map(with_variable).collect();
        let first = *count;
        *count += claims.len() as u32;
        Self { span: cycle.span, candidates, claims, first }
    }

    fn probe(&self, claim: Claim) -> ProbeId {
        let at = self.claims.iter().position(|&known| known == claim).expect("it has a probe");
        ProbeId(self.first + at as u32)
    }

    /// The ranking functions that the probes can show, those with one component first.
    pub(super) fn rankings(&self, cycle: CycleId) -> Vec<Ranking> {
        let component = |at: usize, direction| (self.candidates[at].0.quantity, direction);
        let mut rankings = Vec::new();
        for &claim in &self.claims {
            match claim {
                Claim::Strict(at, direction) => rankings.push(Ranking {
                    cycle,
                    components: vec![component(at, direction)],
                    probes: vec![self.probe(claim)],
                }),
                Claim::Weak(..) => {}
                Claim::Otherwise(first, second, direction) => {
                    rankings.extend(DIRECTIONS.map(|leading| Ranking {
                        cycle,
                        components: vec![component(first, leading), component(second, direction)],
                        probes: vec![self.probe(Claim::Weak(first, leading)), self.probe(claim)],
                    }));
                }
            }
        }
        rankings
    }

    /// Emits the code for an entry of the loop, which may bypass its head.
    pub(super) fn reset(&self, code: &mut Builder<'_>) {
        for &(ref candidate, var) in &self.candidates {
            let value = code.module.exprs.constant(candidate.ty(), 0);
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the code for the head.
    pub(super) fn remember(&self, code: &mut Builder<'_>) {
        for &(ref candidate, var) in &self.candidates {
            let value = candidate.value(code, &Arguments::default());
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the probes for the end of an iteration.
    pub(super) fn test(&self, code: &mut Builder<'_>, arguments: &Arguments) {
        let mut values = Vec::new();
        for &(ref candidate, var) in &self.candidates {
            values.push([code.module.read(var), candidate.value(code, arguments)]);
        }
        for &claim in &self.claims {
            let exprs = &mut code.module.exprs;
            let fails = match claim {
                Claim::Strict(at, direction) => {
                    Progress::Strict.fails(exprs, direction, values[at])
                }
                Claim::Weak(at, direction) => Progress::Weak.fails(exprs, direction, values[at]),
                Claim::Otherwise(first, second, direction) => {
                    let stays = exprs.cmp(CmpOp::Eq, values[first][0], values[first][1]);
                    let fails = Progress::Strict.fails(exprs, direction, values[second]);
                    exprs.and(stays, fails)
                }
            };
            emit_probe(code, self.probe(claim), fails, self.span);
        }
    }
}
