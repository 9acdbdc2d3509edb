// SPDX-License-Identifier: Apache-2.0
//! Parameters that bound the depth of a recursion: a depth that is passed on, a number that shrinks, or a range.
//!
//! The choice is a guess, which the guards test. Only that a call passes a parameter on, divides it, or takes a
//! step of Euclid's algorithm is read from the code.

use cfa::termination::Direction;
use cfa::{BinOp, CmpOp, ExprId, ExprKind, Module, Op, Scope, VarId};
use cfa_analysis::Bodies;
use itertools::Itertools;

use crate::Prologues;
use crate::calls::Call;
use crate::recursions::{Progress, Recursion, is_no_step, is_outside_window};
use crate::values::Values;

/// What a call does to the measure.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Keeps,
    /// It divides it by a constant of at least 2, or shifts it to the right.
    Divides(BinOp),
    /// It passes `b, a % b` for `a, b`.
    Euclid,
    Moves,
}

/// How likely a measure is to bound its recursion, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// It needs no window.
    Logarithmic,
    /// It increases, and is compared with a constant.
    Depth,
    Difference,
    /// It starts as a constant, and is compared.
    Countdown,
    Compared,
    Other,
}

/// An integer parameter of each function of a recursion, or the difference of two parameters of its only function.
pub(crate) struct Parameter {
    /// The position of the parameter, for each function.
    positions: Vec<usize>,
    /// The position of the parameter that is subtracted.
    subtracted: Option<usize>,
    /// For each function, whether it writes one of these parameters.
    is_written: Vec<bool>,
    /// For each call.
    steps: Vec<Step>,
    direction: Direction,
    rank: Rank,
}

/// The code of a recursion.
struct Code<'a> {
    module: &'a Module,
    bodies: &'a Bodies,
    recursion: &'a Recursion<'a>,
    values: &'a [Values<'a>],
}

impl Parameter {
    /// The most promising measure of a recursion. `values` has those of each of its functions.
    pub(crate) fn best(
        module: &Module,
        bodies: &Bodies,
        recursion: &Recursion<'_>,
        values: &[Values<'_>],
    ) -> Option<Self> {
        let code = Code { module, bodies, recursion, values };
        let pointers = module.pointers.iter().filter_map(|&id| match module.exprs.get(id).kind {
            ExprKind::Var(var)
                if module.vars[var.index()].scope == Scope::Local(recursion.head()) =>
            {
                Some(var)
            }
            _ => None,
        });
        let (pointers, params) = (Vec::from_iter(pointers), code.parameters(recursion.head()));
        let numbers = params.iter().positions(|param| {
            let var = &module.vars[param.index()];
            !var.ghost && var.float.is_none() && !pointers.contains(param)
        });
        let numbers = Vec::from_iter(numbers);
        let singles = numbers.iter().filter_map(|&position| code.single(position));
        let pairs = numbers.iter().array_combinations().filter(|_| recursion.functions.len() == 1);
        let all = singles.chain(pairs.filter_map(|[&low, &high]| code.difference(low, high)));
        // A jump goes past the entry, where the old value would be saved.
        let can_be_saved = |it: &Self| {
            let mut jumps = recursion.calls.iter().filter(|call| call.jump.is_some());
            jumps.all(|call| !it.is_written[recursion.position(call.caller)])
        };
        let valid = all.filter(|it| can_be_saved(it) && recursion.is_cut_by(&it.counted_calls()));
        valid.min_by_key(|it| it.rank)
    }

    /// Whether the code evidently limits its depth by this measure.
    pub(crate) fn is_depth(&self) -> bool {
        self.rank <= Rank::Depth
    }

    pub(crate) fn counted_calls(&self) -> Vec<bool> {
        self.steps.iter().map(|&step| step != Step::Keeps).collect()
    }

    /// The conditions under which counted calls are not among at most `levels` that the measure justifies.
    pub(crate) fn progress(
        &self,
        module: &mut Module,
        recursion: &Recursion<'_>,
        levels: u64,
        prologues: &mut Prologues,
    ) -> Progress {
        let mut olds = Vec::new();
        for (at, &func) in recursion.functions.iter().enumerate() {
            let cfa::Function { params, body, .. } = module.funcs[func.index()].clone();
            let params = Vec::from_iter(params.into_iter().map(|param| module.read(param)));
            let mut value = self.value(module, at, &params);
            if self.is_written[at] {
                let var = module.ghost("measure", module.exprs.ty(value), Scope::Local(func));
                let entry = body.expect("it is called").entry;
                prologues.entry(entry).or_default().push(Op::Assign { var, value });
                value = module.read(var);
            }
            olds.push(value);
        }
        let bits = u64::from(module.exprs.ty(olds[0]).bits);
        let logarithmic = self.steps.iter().map(|step| match step {
            Step::Keeps | Step::Moves => 0,
            Step::Divides(_) => bits,
            // Lamé's theorem.
            Step::Euclid => 2 * bits,
        });
        let Some(width) = levels.checked_sub(logarithmic.max().unwrap_or(0)) else {
            return Progress::default();
        };
        let only_divides = !self.steps.contains(&Step::Moves);
        let mut progress = Progress::default();
        for (call, &step) in recursion.calls.iter().zip(&self.steps) {
            let old = olds[recursion.position(call.caller)];
            let new = self.value(module, recursion.position(call.callee), &call.args);
            let exprs = &mut module.exprs;
            let zero = exprs.constant(exprs.ty(old), 0);
            let doubt = match step {
                Step::Keeps => continue,
                Step::Euclid => exprs.truth_const(false),
                Step::Divides(op) => {
                    // A negative number comes closer to 0 too, unless it is shifted.
                    let test = if op == BinOp::Div && only_divides { CmpOp::Eq } else { CmpOp::Le };
                    let [old, new] = [old, new].map(|value| exprs.cmp(test, value, zero));
                    exprs.and(old, new)
                }
                Step::Moves => {
                    let is_outside = is_outside_window(module, new, width);
                    let is_no_step = is_no_step(module, [old, new], self.direction);
                    module.exprs.or(is_outside, is_no_step)
                }
            };
            progress.doubts.insert(call.edge, doubt);
        }
        progress
    }

    /// The measure of the function at a position, given the values of its parameters.
    fn value(&self, module: &mut Module, func: usize, arguments: &[ExprId]) -> ExprId {
        let value = arguments[self.positions[func]];
        self.subtracted.map_or(value, |low| module.exprs.binary(BinOp::Sub, value, arguments[low]))
    }
}

impl Code<'_> {
    fn parameters(&self, func: cfa::FuncId) -> &[VarId] {
        &self.module.funcs[func.index()].params
    }

    fn values_of(&self, call: &Call) -> &Values<'_> {
        &self.values[self.recursion.position(call.caller)]
    }

    /// The measure that is the parameter of the first function at a `position`.
    fn single(&self, position: usize) -> Option<Parameter> {
        let Self { module, recursion, .. } = *self;
        let ty = module.vars[self.parameters(recursion.head())[position].index()].ty;
        let positions =
            follow(module, recursion, recursion.head(), position, |call, arg, param| {
                module.exprs.ty(arg) == ty && self.values_of(call).depends_on(arg, param)
            })?;
        let vars = recursion.functions.iter().zip(&positions);
        let vars = Vec::from_iter(vars.map(|(&func, &at)| self.parameters(func)[at]));
        let (mut steps, mut changes) = (Vec::new(), Vec::new());
        for call in &recursion.calls {
            let (caller, values) = (recursion.position(call.caller), self.values_of(call));
            let arg = call.args[positions[recursion.position(call.callee)]];
            steps.push(self.step(call, arg, vars[caller]));
            let writes = self.bodies.of(call.caller).iter().filter_map(|&at| {
                let Op::Assign { var, value } = module.graph.edges[at].op else { return None };
                (var == vars[caller]).then_some(value)
            });
            changes.extend([arg].into_iter().chain(writes).find_map(|it| self.change(values, it)));
        }
        let divides = steps.iter().any(|step| matches!(step, Step::Divides(_)));
        if steps.contains(&Step::Euclid) && steps.len() > 1 {
            return None;
        }
        let increases = !divides && changes.first() == Some(&Direction::Increases);
        let partners = Vec::from_iter((0..vars.len()).flat_map(|it| self.compared(it, vars[it])));
        let starts_constant = recursion.entries.iter().all(|call| {
            module.exprs.is_constant(call.args[positions[recursion.position(call.callee)]])
        });
        let is_limit = |&it: &ExprId| module.exprs.as_const(it).is_some_and(|limit| limit > 1);
        let rank = match partners[..] {
            _ if !steps.contains(&Step::Moves) => Rank::Logarithmic,
            _ if increases && partners.iter().any(is_limit) => Rank::Depth,
            [] => Rank::Other,
            _ if starts_constant => Rank::Countdown,
            _ => Rank::Compared,
        };
        Some(Parameter {
            positions,
            subtracted: None,
            is_written: self
                .values
                .iter()
                .zip(&vars)
                .map(|(it, &var)| it.is_written(var))
                .collect(),
            steps,
            direction: if increases { Direction::Increases } else { Direction::Decreases },
            rank,
        })
    }

    /// The measure for two parameters of the only function, if the calls move both ends of a range.
    fn difference(&self, low: usize, high: usize) -> Option<Parameter> {
        let (values, params) = (&self.values[0], self.parameters(self.recursion.head()));
        let [start, end] = [low, high].map(|position| params[position]);
        let is_moved = |position: usize| {
            let mut args = self.recursion.calls.iter().map(|call| call.args[position]);
            args.any(|arg| values.parameter(arg) != Some(params[position]))
        };
        let is_range = self.module.vars[start.index()].ty == self.module.vars[end.index()].ty
            && is_moved(low)
            && is_moved(high)
            && self.comparisons(0).any(|sides| {
                [start, end].iter().all(|&var| sides.iter().any(|&it| values.depends_on(it, var)))
            });
        is_range.then(|| Parameter {
            positions: vec![high],
            subtracted: Some(low),
            is_written: vec![values.is_written(start) || values.is_written(end)],
            steps: vec![Step::Moves; self.recursion.calls.len()],
            direction: Direction::Decreases,
            rank: Rank::Difference,
        })
    }

    /// What a `call` does by passing `arg` for the measure, which is `param` in its caller.
    fn step(&self, call: &Call, arg: ExprId, param: VarId) -> Step {
        let (values, exprs) = (self.values_of(call), &self.module.exprs);
        let is_own = |id| values.parameter(id) == Some(param);
        let is_within = |id, range: std::ops::Range<i128>| {
            exprs.as_const(id).is_some_and(|value| range.contains(&value))
        };
        let is_passed_old_divisor = |dividend| {
            let position = self.parameters(call.caller).iter().position(|&it| it == dividend);
            call.caller == call.callee
                && dividend != param
                && position.is_some_and(|position| is_own(call.args[position]))
        };
        match values.operation(arg) {
            _ if is_own(arg) => Step::Keeps,
            Some((op @ BinOp::Div, left, right))
                if is_own(left) && is_within(right, 2..i128::MAX) =>
            {
                Step::Divides(op)
            }
            Some((op @ BinOp::Shr, left, right))
                if is_own(left) && is_within(right, 1..exprs.ty(left).bits.into()) =>
            {
                Step::Divides(op)
            }
            Some((BinOp::Rem, left, right))
                if is_own(right) && values.parameter(left).is_some_and(is_passed_old_divisor) =>
            {
                Step::Euclid
            }
            _ => Step::Moves,
        }
    }

    /// The direction in which a sum or a difference seems to move its first operand.
    fn change(&self, values: &Values<'_>, id: ExprId) -> Option<Direction> {
        let (op, _, right) = values.operation(id)?;
        let ty = cfa::IntTy { signed: true, ..self.module.exprs.ty(right) };
        let is_negative = self.module.exprs.as_const(right).is_some_and(|it| ty.wrap(it) < 0);
        match (op, is_negative) {
            (BinOp::Add, false) | (BinOp::Sub, true) => Some(Direction::Increases),
            (BinOp::Add, true) | (BinOp::Sub, false) => Some(Direction::Decreases),
            _ => None,
        }
    }

    /// The operands of the branches of the function at a position. A test for 0 has its operand twice.
    fn comparisons(&self, func: usize) -> impl Iterator<Item = [ExprId; 2]> {
        self.bodies.of(self.recursion.functions[func]).iter().filter_map(|&at| {
            let Op::Assume { cond, truth: true } = self.module.graph.edges[at].op else {
                return None;
            };
            Some(match self.module.exprs.get(cond).kind {
                ExprKind::Cmp(_, left, right) => [left, right],
                _ => [cond; 2],
            })
        })
    }

    /// What the function at a position compares with a variable.
    fn compared(&self, func: usize, var: VarId) -> impl Iterator<Item = ExprId> {
        let sides = self.comparisons(func).flat_map(|[left, right]| [[left, right], [right, left]]);
        sides
            .filter(move |&[own, _]| self.values[func].depends_on(own, var))
            .map(|[_, other]| other)
    }
}

/// Follows the parameter of `start` at a `position` through a recursion, to the first argument of each call that
/// `is_derived` from the parameter of its caller. Returns a position for each function, if all get one.
pub(crate) fn follow(
    module: &Module,
    recursion: &Recursion<'_>,
    start: cfa::FuncId,
    position: usize,
    is_derived: impl Fn(&Call, ExprId, VarId) -> bool,
) -> Option<Vec<usize>> {
    let (calls_of, start) = (recursion.calls_by_caller(), recursion.position(start));
    let (mut positions, mut pending) = (vec![None; recursion.functions.len()], vec![start]);
    positions[start] = Some(position);
    while let Some(caller) = pending.pop() {
        let param = module.funcs[recursion.functions[caller].index()].params[positions[caller]?];
        for call in calls_of.of(caller).iter().map(|&at| recursion.calls[at as usize]) {
            let callee = recursion.position(call.callee);
            if positions[callee].is_none() {
                positions[callee] =
                    Some(call.args.iter().position(|&it| is_derived(call, it, param))?);
                pending.push(callee);
            }
        }
    }
    positions.into_iter().collect()
}
