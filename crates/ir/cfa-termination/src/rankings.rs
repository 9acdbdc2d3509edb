// SPDX-License-Identifier: Apache-2.0
//! The guesses at the ranking function of a cycle, and the probes that test them.
//!
//! Any function of the state may be guessed: a wrong guess only has a probe that is not proved.

use std::ops::Range;
use std::rc::Rc;

use crate::counters::{Counter, Place};
use cfa::termination::{CycleId, Direction, ProbeId, Quantity, Ranking};
use cfa::{
    BinOp, Check, CmpOp, ExprId, ExprKind, Exprs, Fault, IntTy, Module, Op, Operands, Query,
    RegionId, Scope, Span, VarId,
};
use itertools::{Itertools, iproduct};
use rustc_hash::FxHashSet;

use crate::Annotations;
use crate::cycles::{Cycle, Shape};
use crate::lassos::State;
use crate::stated::Code;
use crate::{Arguments, Overview, arguments_of, substituted};
use cfa::Builder;

/// The maximum number of variables that are tried as ranking functions for one cycle. The next
/// constants likewise limit scalars in memory and differences.
const MAX_VARIABLES: usize = 6;
const MAX_CELLS: usize = 4;
const MAX_DIFFERENCES: usize = 2;
/// The number of leading candidates for a ranking function that are also tried in lexicographic
/// pairs.
const MAX_PAIRED: usize = 3;
/// The maximum call depth to which the search for ranking-function candidates in memory follows
/// callees.
const MAX_CALL_DEPTH: u32 = 3;
pub(crate) const DIRECTIONS: [Direction; 2] = [Direction::Increases, Direction::Decreases];

/// A candidate for a ranking function, such as `i` or `n - i`: its description for reports, and the
/// formula that computes it.
#[derive(Clone)]
pub(crate) struct Candidate {
    pub(crate) quantity: Quantity,
    formula: Formula,
}

#[derive(Clone, PartialEq)]
enum Formula {
    Single(Counter),
    /// A sum or a difference.
    Pair(BinOp, Counter, Counter),
    Stated(Rc<Code>),
}

/// Two candidates are the same if they have the same value, whichever text they are shown by.
impl PartialEq for Candidate {
    fn eq(&self, other: &Self) -> bool {
        self.formula == other.formula
    }
}

impl Candidate {
    /// A term of a clause `decreases`.
    pub(crate) fn stated(quantity: Quantity, code: Rc<Code>) -> Self {
        Self { quantity, formula: Formula::Stated(code) }
    }

    /// Guesses the quantities that may serve as ranking functions for `cycle`, the most likely
    /// first: variables and scalars in memory that it changes, and some sums and differences.
    pub(crate) fn all(
        module: &mut Module,
        annotations: &Annotations<'_>,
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
        let single = |quantity, counter| Self { quantity, formula: Formula::Single(counter) };
        let pair = |quantity, op, [one, other]: [VarId; 2]| Self {
            quantity,
            formula: Formula::Pair(op, scalar(one), scalar(other)),
        };
        let mut all =
            Vec::from_iter(variables.iter().map(|&it| single(Quantity::Variable(it), scalar(it))));
        let cells = cells.into_iter().take(MAX_CELLS);
        all.extend(cells.map(|(cell, span)| single(Quantity::Lvalue(span), cell)));
        // What an iteration only loads, as the character of a lexer, is no rank, but would take the place of one in the pairs.
        let is_computed = |var| {
            cycle.edges.iter().any(|&at| match module.graph.edges[at].op {
                Op::Assign { var: own, value } => {
                    own == var
                        && module
                            .exprs
                            .vars(value)
                            .iter()
                            .all(|it| !module.vars[it.index()].temporary)
                }
                _ => false,
            })
        };
        let is_loop = matches!(cycle.shape, Shape::Loop { .. });
        all.sort_by_key(
            |it| matches!(it.quantity, Quantity::Variable(var) if is_loop && !is_computed(var)),
        );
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

    /// What the candidate reads, if it is a single scalar.
    pub(crate) fn counter(&self) -> Option<Counter> {
        match self.formula {
            Formula::Single(counter) => Some(counter),
            _ => None,
        }
    }

    /// Translates this candidate into the callee of the edge `call`, by replacing locals with the
    /// parameters that receive them. `None` if the candidate is not a single scalar or is not
    /// passed on.
    pub(crate) fn passed_by(&self, module: &mut Module, call: usize) -> Option<Self> {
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
        let counter = self.counter()?;
        let (quantity, place) = match counter.place {
            Place::Variable(var) => {
                let param = parameter(module, var)?;
                (Quantity::Variable(param), Place::Variable(param))
            }
            Place::Memory(addr) => {
                let mut renamed = Arguments::default();
                for var in module.exprs.vars(addr) {
                    let param = parameter(module, var)?;
                    renamed.insert(var, module.read(param));
                }
                (self.quantity, Place::Memory(substituted(&mut module.exprs, addr, &renamed)))
            }
        };
        Some(Self { quantity, formula: Formula::Single(Counter { place, ..counter }) })
    }

    /// The type of the candidate's values. For a pair of narrow operands, the type holds all their
    /// sums.
    pub(crate) fn ty(&self) -> IntTy {
        match &self.formula {
            Formula::Single(counter) => counter.ty,
            Formula::Pair(_, first, second) => {
                let is_narrow = first.ty.bits.max(second.ty.bits) < 64;
                IntTy { bits: 64, signed: is_narrow || first.ty.signed && second.ty.signed }
            }
            Formula::Stated(term) => term.ty,
        }
    }

    /// Emits code that evaluates the candidate, and returns its value. Before a recursive call,
    /// `arguments` replaces the parameters; otherwise it is empty. A pointer yields its offset in
    /// its object.
    pub(crate) fn value(&self, code: &mut Builder<'_>, arguments: &Arguments) -> ExprId {
        match &self.formula {
            &Formula::Single(counter) => value_of(counter, code, arguments),
            &Formula::Pair(op, first, second) => {
                let values = [first, second].map(|counter| value_of(counter, code, arguments));
                let [first, second] = values.map(|it| code.module.exprs.cast(it, self.ty()));
                code.module.exprs.binary(op, first, second)
            }
            Formula::Stated(term) => {
                let value = term.emit(code);
                if term.is_pointer { offset_of(code, value) } else { value }
            }
        }
    }
}

/// Emits code that reads `counter`, with `arguments` in place of the parameters, and returns its
/// value. A pointer yields its offset in its object.
fn value_of(counter: Counter, code: &mut Builder<'_>, arguments: &Arguments) -> ExprId {
    let value = match counter.place {
        Place::Variable(var) => {
            let value = code.module.read(var);
            substituted(&mut code.module.exprs, value, arguments)
        }
        Place::Memory(addr) => {
            let addr = substituted(&mut code.module.exprs, addr, arguments);
            let var = code.temporary(counter.ty);
            code.module.vars[var.index()].ghost = true;
            emit_load(code, var, addr);
            code.module.read(var)
        }
    };
    if counter.is_pointer { offset_of(code, value) } else { value }
}

fn offset_of(code: &mut Builder<'_>, pointer: ExprId) -> ExprId {
    let (offset, ty) = (code.query(Query::Offset, pointer), code.module.exprs.ty(pointer));
    code.module.exprs.cast(offset, ty)
}

/// Emits a load that yields 0 if the address cannot be read.
pub(crate) fn emit_load(code: &mut Builder<'_>, var: VarId, addr: ExprId) {
    let ty = code.module.vars[var.index()].ty;
    let (value, bytes) =
        (code.module.exprs.constant(ty, 0), code.module.word((ty.bits / 8).into()));
    code.emit(Op::Assign { var, value });
    let is_valid = code.query(Query::Accessible { bytes, write: false }, addr);
    code.when(is_valid, |code| code.emit(Op::Load { var, addr, region: RegionId::SHARED }));
}

/// The ranking-function candidates in memory: scalars that `edges`, or their callees up to `depth`
/// calls deep, both read and write at an address that the edges do not change. Each comes with the
/// source span of a read.
fn cells(
    module: &mut Module,
    annotations: &Annotations<'_>,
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
            found.push((cell, cfa::lvalue_span(annotations.lvalues, span, addr)));
        }
    }
    for (callee, call) in in_callees.into_iter().unique_by(|&(callee, _)| callee) {
        let (own, arguments) = (overview.bodies.of(callee), arguments_of(module, call));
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

/// Whether a quantity must change, or may also stay the same.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Progress {
    Strict,
    Weak,
}

impl Progress {
    /// The condition that the step from an old value to a new one does not make the required
    /// progress in `direction`.
    pub(crate) fn fails(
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
pub(crate) fn emit_probe(code: &mut Builder<'_>, probe: ProbeId, cond: ExprId, span: Span) {
    let (fault, operands) = (Fault::NoProgress, Operands::Probe(probe));
    code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
}

/// What a probe requires of an iteration: if some candidates stay the same, another one makes progress.
#[derive(Clone, PartialEq, Eq)]
struct Claim {
    unchanged: Vec<usize>,
    candidate: usize,
    direction: Direction,
    progress: Progress,
}

/// A lexicographic ranking function, by the numbers of its candidates.
type Guess = Vec<(usize, Direction)>;

/// The conditions under which `guess` is a lexicographic ranking function. Whenever all earlier
/// components stay the same, a component must not move the wrong way, and the last must make strict
/// progress.
fn claims_of(guess: &Guess) -> impl Iterator<Item = Claim> {
    guess.iter().enumerate().map(|(position, &(candidate, direction))| Claim {
        unchanged: guess[..position].iter().map(|&(earlier, _)| earlier).collect(),
        candidate,
        direction,
        progress: if position + 1 == guess.len() { Progress::Strict } else { Progress::Weak },
    })
}

/// The ranking functions to try: each of the `candidates` alone, and the first few in pairs.
fn guesses(candidates: Range<usize>) -> Vec<Guess> {
    let paired = iproduct!(candidates.clone().take(MAX_PAIRED), DIRECTIONS);
    let pairs = iproduct!(paired.clone(), paired).filter(|(first, second)| first.0 != second.0);
    let singles = iproduct!(candidates, DIRECTIONS).map(|single| vec![single]);
    singles.chain(pairs.map(|(first, second)| vec![first, second])).collect()
}

/// The guessed ranking functions of one loop or recursion, and the hidden guards (probes) that test
/// them.
pub(crate) struct Probes {
    span: Span,
    /// The candidate quantities, each with the variable for its value at the start of the
    /// iteration.
    candidates: Vec<(Candidate, VarId)>,
    /// The guessed ranking functions. The one that the user has stated comes first, followed by the
    /// simplest.
    guesses: Vec<Guess>,
    claims: Vec<Claim>,
    /// The number of the first probe. The others follow in the order of their claims.
    first: u32,
}

impl Probes {
    /// Creates the probes of `cycle`. `terms` are those of the clause `decreases`, if there is one.
    /// `count` is the number of all probes so far.
    pub(crate) fn new(
        module: &mut Module,
        cycle: &Cycle,
        terms: Vec<Candidate>,
        candidates: Vec<Candidate>,
        count: &mut u32,
    ) -> Self {
        let mut guesses = guesses(terms.len()..terms.len() + candidates.len());
        if !terms.is_empty() {
            guesses.insert(0, (0..terms.len()).map(|at| (at, Direction::Decreases)).collect());
        }
        let mut claims = Vec::new();
        for claim in guesses.iter().flat_map(claims_of) {
            if !claims.contains(&claim) {
                claims.push(claim);
            }
        }
        let scope = Scope::Local(module.graph.func(cycle.head));
        let with_variable = |candidate: Candidate| {
            let var = module.ghost("rank", candidate.ty(), scope);
            (candidate, var)
        };
        let candidates = terms.into_iter().chain(candidates).map(with_variable).collect();
        let first = *count;
        *count += claims.len() as u32;
        Self { span: cycle.span, candidates, guesses, claims, first }
    }

    fn probe(&self, claim: &Claim) -> ProbeId {
        let at = self.claims.iter().position(|known| known == claim).expect("it has a probe");
        ProbeId(self.first + at as u32)
    }

    /// The guessed ranking functions of `cycle`, each with the probes that must all be proved to
    /// establish it.
    pub(crate) fn rankings(&self, cycle: CycleId) -> impl Iterator<Item = Ranking> {
        self.guesses.iter().map(move |guess| Ranking {
            cycle,
            components: guess
                .iter()
                .map(|&(at, to)| (self.candidates[at].0.quantity, to))
                .collect(),
            probes: claims_of(guess).map(|claim| self.probe(&claim)).collect(),
        })
    }

    /// Emits code that sets the saved values of the candidates to 0 on entry to the loop, since a
    /// jump into the body bypasses the head that saves them.
    pub(crate) fn reset(&self, code: &mut Builder<'_>) {
        for &(ref candidate, var) in &self.candidates {
            let value = code.module.exprs.constant(candidate.ty(), 0);
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the code that saves the values of the candidates at the head of the cycle.
    pub(crate) fn remember(&self, code: &mut Builder<'_>) {
        for &(ref candidate, var) in &self.candidates {
            let value = candidate.value(code, &Arguments::default());
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the probes at the end of an iteration, which fail if the candidates have not made the
    /// claimed progress since the head. For a recursion, `arguments` has the new values of the
    /// parameters.
    pub(crate) fn test(&self, code: &mut Builder<'_>, arguments: &Arguments) {
        let mut values = Vec::new();
        for &(ref candidate, var) in &self.candidates {
            values.push([code.module.read(var), candidate.value(code, arguments)]);
        }
        for claim in &self.claims {
            let exprs = &mut code.module.exprs;
            let mut fails = claim.progress.fails(exprs, claim.direction, values[claim.candidate]);
            for &at in claim.unchanged.iter().rev() {
                let stays = exprs.cmp(CmpOp::Eq, values[at][0], values[at][1]);
                fails = exprs.and(stays, fails);
            }
            emit_probe(code, self.probe(claim), fails, self.span);
        }
    }
}
