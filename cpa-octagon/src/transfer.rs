// SPDX-License-Identifier: Apache-2.0
//! The transfer relation over machine integers (Stieglmaier, 2014, section 3.1). A load yields an
//! arbitrary value, except that a refined precision keeps the constants that are stored at known
//! addresses and may be loaded into a tracked variable.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{CmpOp, EdgeId, ExprId, ExprKind, HavocOrigin, Op, Program, RegionId, Scope, VarId};
use cpa_core::Step;
use cpa_core::evaluator::Evaluator;
use numeric::Interval;
use steps::Cost;

use crate::constants::Lvalue;
use crate::domain::DomainKind;
use crate::floats::classes;
use crate::linear::Linear;
use crate::linearisation::{Lineariser, Value};
use crate::state::{OctagonState, Thresholds};

/// A transfer of the octagon analysis.
const OCTAGON_TRANSFER_COST: Cost = Cost::new(2_500);

/// The set of variables that are tracked, or `None` if all are.
pub type Tracked = Option<Rc<BTreeSet<VarId>>>;

/// The transfer relation, shared by the analysis, its reducer and its refiner.
#[derive(Debug)]
pub struct Transfer {
    pub(crate) program: Arc<Program>,
    dying: DeadVars,
    /// The pairs of a region and a variable that is loaded from it.
    loads: BTreeSet<(RegionId, VarId)>,
    floats: bool,
    kind: DomainKind,
}

impl Transfer {
    /// Creates the transfer relation for `program`, with octagons for integers and without tracking
    /// floating-point variables.
    pub fn new(program: Arc<Program>) -> Self {
        let load = |edge: &cfa::Edge| match edge.op {
            Op::Load { var, region, .. } => Some((region, var)),
            _ => None,
        };
        let loads = program.edges.iter().filter_map(load).collect();
        Self {
            dying: DeadVars::new(&program),
            loads,
            program,
            floats: false,
            kind: DomainKind::Octagon,
        }
    }

    /// Sets whether floating-point variables are tracked.
    pub fn with_floats(self, floats: bool) -> Self {
        Self { floats, ..self }
    }

    /// Selects the domain of the integer variables.
    pub fn with_domain(self, kind: DomainKind) -> Self {
        Self { kind, ..self }
    }

    /// The unconstrained state in the selected numerical domain.
    pub fn top(&self) -> OctagonState {
        OctagonState::top(self.kind)
    }

    /// The analysed program.
    pub(crate) fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// Widening thresholds: a bounded number of constants from conditions, and their neighbours.
    pub fn thresholds(&self) -> Thresholds {
        const MAX_CONSTANTS: usize = 60;
        let exprs = &self.program.exprs;
        let mut constants = BTreeSet::new();
        let mut floats: Vec<f64> = Vec::new();
        let mut open: Vec<ExprId> = Vec::new();
        for edge in &self.program.edges {
            if let Op::Assume { cond, truth: true } = edge.op {
                open.push(cond);
            }
        }
        while let Some(id) = open.pop() {
            match exprs.get(id).kind {
                ExprKind::Cmp(_, left, right) => {
                    constants
                        .extend([left, right].into_iter().filter_map(|side| exprs.as_const(side)));
                }
                ExprKind::FloatCmp(_, ty, left, right) if floats.len() < 6 * MAX_CONSTANTS => {
                    for x in [left, right].into_iter().filter_map(|side| exprs.as_const(side)) {
                        let x = ty.decode(x);
                        floats.extend(
                            [ty.next_down(x), x, ty.next_up(x)].iter().flat_map(|&x| [x, -x]),
                        );
                    }
                }
                ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                    open.extend([left, right])
                }
                ExprKind::Not(arg) | ExprKind::Cast(arg) => open.push(arg),
                _ => {}
            }
        }
        // Small ones bound more loops than large ones.
        let mut constants: Vec<i128> =
            constants.into_iter().filter(|value| value.abs() < 1 << 40).collect();
        constants.sort_unstable_by_key(|value| value.abs());
        constants.truncate(MAX_CONSTANTS);
        // Lower bounds have the other sign.
        let neighbours = constants.iter().flat_map(|value| [value - 1, *value, value + 1]);
        let mut thresholds: Vec<i64> =
            neighbours.flat_map(|value| [value as i64, -value as i64]).collect();
        thresholds.sort_unstable();
        thresholds.dedup();
        floats.retain(|value| value.is_finite());
        floats.sort_unstable_by(f64::total_cmp);
        floats.dedup();
        Thresholds { integers: thresholds, floats }
    }

    /// The locals that are dead after a call.
    pub(crate) fn dead_after(&self, call: EdgeId) -> &[VarId] {
        self.dying.after(call)
    }

    fn view<'a>(&'a self, state: &'a OctagonState) -> Lineariser<'a> {
        Lineariser { program: &self.program, state }
    }

    /// The values of an expression, read as integers.
    pub fn interval(&self, state: &OctagonState, expr: ExprId) -> Interval {
        state.interval(&self.program, &self.view(state).eval(expr, None).linear())
    }

    fn tracks(&self, tracked: &Tracked, var: VarId) -> bool {
        (self.floats || self.program.var(var).float.is_none())
            && tracked.as_ref().is_none_or(|tracked| tracked.contains(&var))
    }

    /// The successors along a step; empty if it is infeasible. A floating-point input splits the
    /// state into the finite case, NaN and the two infinities.
    pub fn post(&self, state: &OctagonState, step: Step, tracked: &Tracked) -> Vec<OctagonState> {
        steps::charge(OCTAGON_TRANSFER_COST, 1);
        let (program, mut next) = (&self.program, state.clone());
        let mut dead = self.dying.after(step.edge());
        let op = &program.edge(step.edge()).op;
        match *op {
            Op::Assume { cond, truth } => match self.assume(next, cond, truth, tracked) {
                Some(state) => next = state,
                None => return Vec::new(),
            },
            Op::Assign { var, value } => self.assign(&mut next, var, value, tracked),
            Op::Load { var, addr, region } => {
                let ty = program.var(var).ty;
                let address = self.interval(state, addr).as_constant();
                let cell =
                    address.map(|address| Lvalue::Cell { region, address, bytes: ty.bits / 8 });
                match cell.and_then(|cell| state.constants.get(cell)) {
                    Some(value) => {
                        let value = Value::Int(Interval::constant(ty.wrap(value)).into());
                        self.set(&mut next, var, value, tracked);
                    }
                    None => next.forget(&|other| other == var),
                }
            }
            Op::Store { addr, value, region } => {
                self.store(&mut next, region, addr, value, tracked)
            }
            Op::Zero { region, .. } => next.constants.overwrite(region, None),
            Op::Alloc { var, .. } | Op::Havoc { var, .. } => next.forget(&|other| other == var),
            Op::Call { callee, ref args, result } => {
                let local = |var: VarId| program.var(var).scope == Scope::Local(callee);
                let passed = program.func(callee).params.iter().copied().zip(args.iter().copied());
                if let Step::Leave(_) = step {
                    match result.zip(program.func(callee).ret) {
                        Some((result, ret)) => {
                            let value = self.view(state).variable(ret, program.var(ret).ty);
                            self.set(&mut next, result, value, tracked);
                        }
                        None => next.forget(&|var| Some(var) == result),
                    }
                    // In a recursive call the result is a local of the callee too.
                    next.forget(&|var| local(var) && Some(var) != result);
                } else if args.iter().any(|&arg| program.exprs.vars(arg).into_iter().any(local)) {
                    // Recursion: the arguments mention the callee's variables, so pass intervals.
                    next.forget(&local);
                    for (param, arg) in passed.filter(|&(p, _)| program.var(p).float.is_none()) {
                        self.set(
                            &mut next,
                            param,
                            Value::Int(self.interval(state, arg).into()),
                            tracked,
                        );
                    }
                    dead = &[];
                } else {
                    passed.for_each(|(param, arg)| self.assign(&mut next, param, arg, tracked));
                    dead = self.dying.unread_params(callee);
                }
            }
            Op::Skip | Op::Free { .. } | Op::Unsupported { .. } => {}
            Op::Object(_) => cfa::removed_by_passes(),
        }
        if next.octagon.is_empty() {
            return Vec::new();
        }
        next.forget(&|var| dead.contains(&var));
        if tracked.is_some() {
            next.extract_constants();
        }
        if let Op::Havoc { var, ref origin } = *op
            && let Some(ty) = program.var(var).float
            && *origin != HavocOrigin::Uninitialised
            && self.tracks(tracked, var)
            && !dead.contains(&var)
        {
            return Vec::from(classes(ty).map(|class| {
                let mut case = next.clone();
                self.set(&mut case, var, Value::Float(class.into()), tracked);
                case
            }));
        }
        vec![next]
    }

    fn store(
        &self,
        state: &mut OctagonState,
        region: RegionId,
        addr: ExprId,
        value: ExprId,
        tracked: &Tracked,
    ) {
        let Some(tracked) = tracked else { return };
        let bytes = self.program.exprs.ty(value).bits / 8;
        // Only static objects are tracked, so that an allocation changes no cell.
        let is_static = |at: &i128| (0..self.program.heap_start().into()).contains(at);
        let address = self.interval(state, addr).as_constant().filter(is_static);
        state.constants.overwrite(region, address.map(|at| at..at + i128::from(bytes)));
        if let Some((address, value)) = address.zip(self.interval(state, value).as_constant())
            && tracked.iter().any(|&var| self.loads.contains(&(region, var)))
        {
            state.constants.insert(Lvalue::Cell { region, address, bytes }, value);
        }
    }

    /// Gives each tracked integer variable of an expression a dimension, so that it can be related.
    fn add_dims(&self, state: &mut OctagonState, expr: ExprId, tracked: &Tracked) {
        for var in self.program.exprs.vars(expr) {
            if self.tracks(tracked, var)
                && self.program.var(var).float.is_none()
                && !state.constrains(var)
            {
                state.make_dim(var, self.program.var(var).ty);
            }
        }
    }

    fn assign(&self, state: &mut OctagonState, var: VarId, value: ExprId, tracked: &Tracked) {
        let format = self.program.var(var).float;
        if format.is_none() && self.tracks(tracked, var) {
            self.add_dims(state, value, tracked);
        }
        let value = self.view(state).eval(value, format);
        self.set(state, var, value, tracked);
    }

    fn set(&self, state: &mut OctagonState, var: VarId, value: Value, tracked: &Tracked) {
        let data = self.program.var(var);
        if !self.tracks(tracked, var) {
            return state.forget(&|other| other == var);
        }
        if let Some(ty) = data.float {
            let value = self.view(state).float(&value, ty);
            return Arc::make_mut(&mut state.floats).assign(var, value);
        }
        let form = value.linear();
        if form == Interval::of_type(data.ty).into() {
            return state.forget(&|other| other == var);
        }
        if let Some(value) = form.as_constant()
            && tracked.is_some()
        {
            state.forget(&|other| other == var);
            return state.constants.insert(Lvalue::Var(var), value);
        }
        // A new dimension shifts the later ones.
        let (new, dim) = (state.dim(var).is_none(), state.make_dim(var, data.ty));
        let terms = form.terms().iter().map(|&(at, by)| (at + usize::from(new && at >= dim), by));
        let types = state.types(&self.program);
        state.change().assign(dim, &Linear::new(terms.collect()).shifted(form.offset), &types);
    }

    /// The part of a state in which a condition has the value `truth`; `None` if it is empty.
    fn assume(
        &self,
        mut state: OctagonState,
        id: ExprId,
        truth: bool,
        tracked: &Tracked,
    ) -> Option<OctagonState> {
        let exprs = &self.program.exprs;
        let assume = |state, id, truth| self.assume(state, id, truth, tracked);
        let (op, left, right) = match (exprs.get(id).kind.clone(), truth) {
            (ExprKind::Not(arg), _) => return assume(state, arg, !truth),
            (ExprKind::Cast(arg), _) if exprs.ty(arg).bits <= exprs.ty(id).bits => {
                return assume(state, arg, truth);
            }
            (ExprKind::And(left, right), true) | (ExprKind::Or(left, right), false) => {
                return assume(assume(state, left, truth)?, right, truth);
            }
            (ExprKind::And(left, right) | ExprKind::Or(left, right), _) => {
                let first = assume(state.clone(), left, truth);
                let second = assume(state, left, !truth).and_then(|s| assume(s, right, truth));
                return first.into_iter().chain(second).reduce(|a, b| a.join(&b, &self.program));
            }
            (ExprKind::FloatCmp(op, ty, left, right), _) => {
                let view = self.view(&state);
                let [a, b] = [left, right].map(|side| view.float(&view.eval(side, Some(ty)), ty));
                let finite = a.interval.is_finite() && b.interval.is_finite();
                let feasible = state.floats.compare(op, a, b) != Some(!truth)
                    && (!finite
                        || Arc::make_mut(&mut state.floats).assume(op.holding(a, b, truth)));
                return feasible.then_some(state);
            }
            (ExprKind::Cmp(op, left, right), _) => op.holding(Some(left), Some(right), truth),
            _ => CmpOp::Ne.holding(Some(id), None, truth),
        };
        self.add_dims(&mut state, id, tracked);
        let (zero, one) = (Interval::constant(0), Interval::constant(1));
        let [left, right] = [left, right]
            .map(|side| side.map_or(zero.into(), |id| self.view(&state).eval(id, None).linear()));
        let (form, types) = (left.plus(-1, &right), state.types(&self.program));
        let values = state.interval(&self.program, &form);
        values.assume(op, zero)?;
        match (op, values.low, values.high) {
            (CmpOp::Eq, ..) => state.change().equal_zero(&form, &types),
            (CmpOp::Le, ..) => state.change().at_most_zero(&form, &types),
            (CmpOp::Lt, ..) | (CmpOp::Ne, _, 0) => {
                state.change().at_most_zero(&form.shifted(one), &types)
            }
            (CmpOp::Ne, 0, _) => state.change().at_most_zero(&form.times(-1).shifted(one), &types),
            (CmpOp::Ne, ..) => {}
        }
        (!state.octagon.is_empty()).then_some(state)
    }
}
