// SPDX-License-Identifier: Apache-2.0
//! Conditions. Disjunctions, null pointers and wrap-around split a state into cases.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, IntTy, MARGIN, VarId};
use cpa_core::evaluator::{Evaluator, Intervals};
use numeric::{Interval, ValueInterval};

use crate::constraints::Infeasible;
use crate::context::Context;
use crate::eval::{LARGE_EXPRESSION, quadrants};
use crate::form::Form;
use crate::state::State;
use crate::value::{Base, Flags, Pointee, Referent, Value};

/// The number of cases at which conditions within an expression stop splitting the state.
const MAX_CASES: usize = 6;

/// The size of a condition beyond which its operands do not split the state.
const LARGE_CONDITION: u32 = 64;
/// The most steps of the search for the values that satisfy a floating-point comparison.
const MAX_BISECTIONS: usize = 300;

/// The states in which a condition is false, and those in which it is true.
pub(crate) type Branches = [Vec<State>; 2];

impl State {
    /// Splits the state by `cond`, and adds the false and the true cases to `branches`. The state
    /// is copied only if `cond` is undecided.
    pub(crate) fn branch(mut self, context: &Context, cond: ExprId, branches: &mut Branches) {
        let exprs = &context.module().exprs;
        let is_small = context.tables.tree_sizes[cond.index()] < LARGE_CONDITION;
        match exprs.get(cond).kind {
            ExprKind::Not(operand) => {
                branches.reverse();
                self.branch(context, operand, branches);
                branches.reverse();
            }
            ExprKind::Cast(operand) if exprs.is_truth(operand) => {
                self.branch(context, operand, branches)
            }
            ExprKind::And(left, right) | ExprKind::Or(left, right) if is_small => {
                let undecided = usize::from(matches!(exprs.get(cond).kind, ExprKind::And(..)));
                let mut first = Branches::default();
                self.branch(context, left, &mut first);
                let decided = std::mem::take(&mut first[1 - undecided]);
                branches[1 - undecided].extend(State::at_most(context, decided, MAX_CASES));
                let mut second = Branches::default();
                for state in State::at_most(context, std::mem::take(&mut first[undecided]), 2) {
                    state.branch(context, right, &mut second);
                }
                for (all, new) in branches.iter_mut().zip(second) {
                    all.extend(State::at_most(context, new, MAX_CASES));
                }
            }
            ExprKind::Cmp(op, left, right) => {
                let (left, right) = (self.evaluate(context, left), self.evaluate(context, right));
                self.split(context, op, left, right, branches);
            }
            ExprKind::FloatCmp(..) if is_small && context.tables.is_arithmetic[cond.index()] => {
                self.split_floats(context, cond, branches)
            }
            _ => {
                let value = self.evaluate(context, cond);
                self.split(context, CmpOp::Ne, value, Value::constant(0, value.ty), branches);
            }
        }
    }

    /// Evaluates the expression `id`, and appends pairs of a state and a value to `cases`. Truth
    /// values and conditionals such as `c ? a : b` split the state, up to a limit.
    pub(crate) fn cases(mut self, context: &Context, id: ExprId, cases: &mut Vec<(Self, Value)>) {
        let exprs = &context.module().exprs;
        let (ty, mut branches) = (exprs.ty(id), Branches::default());
        let is_choice = |id| exprs.is_truth(id) || matches!(exprs.get(id).kind, ExprKind::Ite(..));
        match exprs.get(id).kind {
            ExprKind::Const(_) | ExprKind::Var(_) => {}
            _ if cases.len() >= MAX_CASES
                || context.tables.tree_sizes[id.index()] >= LARGE_EXPRESSION => {}
            ExprKind::Ite(cond, yes, no) => {
                self.branch(context, cond, &mut branches);
                for (states, value) in branches.into_iter().zip([no, yes]).rev() {
                    State::at_most(context, states, 2)
                        .into_iter()
                        .for_each(|state| state.cases(context, value, cases));
                }
                return;
            }
            ExprKind::Cast(operand) if is_choice(operand) => {
                let first = cases.len();
                self.cases(context, operand, cases);
                cases[first..]
                    .iter_mut()
                    .for_each(|(state, value)| *value = state.converted(context, *value, ty));
                return;
            }
            _ if exprs.is_truth(id) => {
                self.branch(context, id, &mut branches);
                for (truth, states) in (0..).zip(branches) {
                    cases.extend(
                        State::at_most(context, states, 2)
                            .into_iter()
                            .map(|it| (it, Value::constant(truth, ty))),
                    );
                }
                return;
            }
            // An operand that is a choice is decided in each case.
            _ if let Some(cond) = inner_condition(exprs, id) => {
                self.branch(context, cond, &mut branches);
                for mut state in
                    branches.into_iter().flat_map(|states| State::at_most(context, states, 1))
                {
                    let value = state.evaluate(context, id);
                    cases.push((state, value));
                }
                return;
            }
            _ => {}
        }
        let value = self.evaluate(context, id);
        cases.push((self, value));
    }

    /// Splits the state into one for each value of `var`, if `var` is a number with at most
    /// `MAX_CASES` values. Otherwise returns the state alone.
    pub(crate) fn by_values(mut self, context: &Context, var: VarId) -> Vec<Self> {
        let value = self.read(context, var);
        let range = self.constraints.bounds(&value.form);
        if value.base != Base::None || range.high - range.low >= MAX_CASES as i128 {
            return vec![self];
        }
        let case = |constant| {
            let mut state = self.clone();
            state.constraints.assume_within(&value.form, Interval::constant(constant)).ok()?;
            state.assign(context, var, Value::constant(value.ty.wrap(constant), value.ty));
            Some(state)
        };
        (range.low..=range.high).filter_map(case).collect()
    }

    /// Whether the address expression `id` is small and has a conditional operand, as in
    /// `p + (c ? 1 : 2)`.
    pub(crate) fn has_choice(&self, context: &Context, id: ExprId) -> bool {
        context.tables.tree_sizes[id.index()] < LARGE_EXPRESSION
            && inner_condition(&context.module().exprs, id).is_some()
    }

    /// Whether `left` and `right` certainly point into the same object.
    pub(crate) fn have_same_object(&self, context: &Context, left: &Value, right: &Value) -> bool {
        if left.base == Base::None
            || (self.flags(left) | self.flags(right)).intersects(Flags::NO_OBJECT)
        {
            return false;
        }
        left.base == right.base
            || self
                .only_object(context, left)
                .is_some_and(|it| self.only_object(context, right) == Some(it))
    }

    /// Whether a pointer is so near to its object that its address wraps around in no placement.
    pub(crate) fn is_near(&self, context: &Context, pointer: &Value) -> bool {
        let offset = &pointer.form;
        if context.word.bits == 64 {
            return self.constraints.is_within(offset, Interval::new(-1 << 16, 1 << 62));
        }
        self.constraints.entails(&offset.negated().shifted(-MARGIN))
            && self
                .constraints
                .is_at_most(offset, &self.referent(context, pointer).size.shifted(MARGIN - 1))
    }

    /// Whether a pointer lies within its object or at its end, if it has one.
    pub(crate) fn is_in_bounds(&self, context: &Context, pointer: &Value) -> bool {
        self.constraints.entails(&pointer.form.negated())
            && self.constraints.is_at_most(&pointer.form, &self.referent(context, pointer).size)
    }

    /// Whether a pointer that has an object is certainly not 0.
    fn is_nonzero_address(&self, context: &Context, pointer: &Value) -> bool {
        self.constraints.entails(&pointer.form.negated().shifted(1 - MARGIN))
            && self.is_near(context, pointer)
            || self.is_in_bounds(context, pointer)
    }

    /// Two linear forms that compare under `op` as `left` and `right` do, and their type: the
    /// numbers themselves, or the offsets of pointers into one object. `None` for other values.
    fn comparable(
        &self,
        context: &Context,
        op: CmpOp,
        left: Value,
        right: Value,
    ) -> Option<(Form, Form, IntTy)> {
        if left.base == Base::None && right.base == Base::None {
            return Some((left.form, right.form, left.ty));
        }
        let is_order = matches!(op, CmpOp::Lt | CmpOp::Le);
        let is_monotone = || {
            (!left.ty.signed || left.ty.bits == 64)
                && self.is_near(context, &left)
                && self.is_near(context, &right)
        };
        (self.have_same_object(context, &left, &right) && (!is_order || is_monotone()))
            .then(|| (left.form, right.form, left.form_type()))
    }

    /// Whether two values that are not [comparable](Self::comparable) are certainly unequal.
    fn are_distinct(&self, context: &Context, left: &Value, right: &Value) -> bool {
        let is_live = |value: &Value| {
            value.base != Base::None && (self.flags(value) - Flags::CONSTANT).is_empty()
        };
        match (left.as_constant(), right.as_constant()) {
            (None, Some(0)) => {
                !self.flags(left).intersects(Flags::NO_OBJECT)
                    && self.is_nonzero_address(context, left)
            }
            (None, Some(number)) => {
                context.signed_word().wrap(number).abs() < MARGIN
                    && is_live(left)
                    && self.is_in_bounds(context, left)
            }
            (Some(_), None) => self.are_distinct(context, right, left),
            _ => {
                [left, right]
                    .iter()
                    .all(|value| is_live(value) && self.is_in_bounds(context, value))
                    && !self
                        .referent(context, left)
                        .pointee
                        .targets
                        .intersects(&self.referent(context, right).pointee.targets)
            }
        }
    }

    /// The truth of `left op right`, or `None` if it is undecided. Does not split the state, but
    /// may expose the objects of compared pointers.
    pub(crate) fn compare(
        &mut self,
        context: &Context,
        op: CmpOp,
        left: Value,
        right: Value,
    ) -> Option<bool> {
        if let Some((left, right, ty)) = self.comparable(context, op, left, right) {
            let (left, right) = (self.exact(context, left, ty), self.exact(context, right, ty));
            return self.decide(op, &left.minus(&right)?);
        }
        if matches!(op, CmpOp::Eq | CmpOp::Ne) && self.are_distinct(context, &left, &right) {
            return Some(op == CmpOp::Ne);
        }
        self.expose_compared(context, op, left, right);
        None
    }

    /// Exposes the objects of `left` and `right` if their comparison may reveal bits of an address:
    /// a pointer is compared with a non-constant number, or is ordered against any number.
    fn expose_compared(&mut self, context: &Context, op: CmpOp, left: Value, right: Value) {
        let is_number = |value: &Value| value.base == Base::None && value.as_constant().is_none();
        if [left, right].iter().any(is_number)
            || op != CmpOp::Eq
                && op != CmpOp::Ne
                && (left.base == Base::None) != (right.base == Base::None)
        {
            for value in [left, right] {
                self.expose(context, &self.referent(context, &value).pointee.targets);
            }
        }
    }

    /// The truth of `difference op 0`, or `None` if the constraints do not decide it.
    fn decide(&self, op: CmpOp, difference: &Form) -> Option<bool> {
        let constraints = &self.constraints;
        let above = |least| constraints.entails(&difference.negated().shifted(least));
        let below = |most: i128| constraints.entails(&difference.shifted(-most));
        let most = if op == CmpOp::Lt { -1 } else { 0 };
        match op {
            CmpOp::Lt | CmpOp::Le if below(most) => Some(true),
            CmpOp::Lt | CmpOp::Le => above(most + 1).then_some(false),
            _ if constraints.excludes_zero(difference) => Some(op == CmpOp::Ne),
            _ => match constraints.bounds(difference) {
                Interval { low: 0, high: 0 } => Some(op == CmpOp::Eq),
                bounds => (!bounds.contains(0)).then_some(op == CmpOp::Ne),
            },
        }
    }

    /// The state in which the base of a pointer is null, if it can be; `self` becomes the other case.
    pub(crate) fn split_off_null(&mut self, context: &Context, pointer: &Value) -> Option<Self> {
        let Base::Symbol(base) = pointer.base else { return None };
        if !self.flags(pointer).contains(Flags::NULL) {
            return None;
        }
        let (mut null, Referent { size, least_size, .. }) =
            (self.clone(), self.referent(context, pointer));
        null.referents.get_mut(base)?.pointee = Pointee::nothing(Flags::NULL);
        self.referents.get_mut(base)?.pointee.flags -= Flags::NULL;
        let Some(least) = least_size else { return Some(null) };
        if self.constraints.assume(&size.negated().shifted(least)).is_err() {
            self.referents.get_mut(base)?.pointee = Pointee::default();
        }
        let may_be_empty = !null.constraints.entails(&size.negated().shifted(1));
        (may_be_empty && null.constraints.assume(&size).is_ok()).then_some(null)
    }

    /// Whether `pointer` has no possible value left, neither an object nor null nor an invalid
    /// address, so that the state is infeasible.
    pub(crate) fn is_impossible(&self, context: &Context, pointer: &Value) -> bool {
        let pointee = self.referent(context, pointer).pointee;
        pointee.targets.is_empty() && (pointee.flags - Flags::CONSTANT).is_empty()
    }

    fn split(
        mut self,
        context: &Context,
        op: CmpOp,
        left: Value,
        right: Value,
        branches: &mut Branches,
    ) {
        for pointer in [left, right].iter().filter(|pointer| !pointer.is_displaced) {
            if let Some(null) = self.split_off_null(context, pointer) {
                let [left, right] = [left, right].map(|value| null.resolved(context, value));
                null.split(context, op, left, right, branches);
            }
            if matches!(pointer.base, Base::Symbol(_)) && self.is_impossible(context, pointer) {
                return;
            }
        }
        let [left, right] = [left, right].map(|value| self.resolved(context, value));
        let Some((a, b, ty)) = self.comparable(context, op, left, right) else {
            return self.split_pointers(context, op, left, right, branches);
        };
        let Some(difference) = a.minus(&b) else { return self.split_blindly(context, branches) };
        // A variable that a loop steps towards the limit passes it by one.
        context.note_comparison(&difference.shifted(-i128::from(op == CmpOp::Le)));
        context.note_comparison(&difference.negated().shifted(-i128::from(op == CmpOp::Lt)));
        let most = (1 << ty.bits) - 1;
        if matches!(op, CmpOp::Eq | CmpOp::Ne)
            && self.constraints.is_within(&difference, Interval::new(-most, most))
        {
            return self.split_numbers(context, op, &difference, branches);
        }
        for (state, a) in self.unwrapped(context, a, ty) {
            for (state, b) in state.unwrapped(context, b, ty) {
                match a.minus(&b) {
                    Some(difference) => state.split_numbers(context, op, &difference, branches),
                    None => state.split_blindly(context, branches),
                }
            }
        }
    }

    /// Splits by a comparison of floating-point numbers. If it depends on one symbol, bisection finds
    /// the ranges of its bits in which it holds and fails.
    fn split_floats(mut self, context: &Context, cond: ExprId, branches: &mut Branches) {
        let exprs = &context.module().exprs;
        if let Some(truth) = self.evaluate(context, cond).as_constant() {
            return branches[usize::from(truth != 0)].push(self);
        }
        let &[var] = &exprs.vars(cond)[..] else { return self.split_blindly(context, branches) };
        let Value { base: Base::None, form, ty, .. } = self.read(context, var) else {
            return self.split_blindly(context, branches);
        };
        let form = self.exact(context, form, ty);
        let mut runs: Vec<(Interval, Option<bool>)> = Vec::new();
        let (mut open, mut fuel) =
            (vec![self.constraints.interval(&form).meet(Interval::of_type(ty))], MAX_BISECTIONS);
        while let Some(range) = open.pop().filter(|range| !range.is_empty()) {
            let truth = Intervals(|_, _| ValueInterval::Int(range)).evaluate(exprs, cond).truth();
            if truth.is_none() && range.low < range.high && fuel > 0 {
                let middle = range.low + (range.high - range.low) / 2;
                open.extend([
                    Interval::new(middle + 1, range.high),
                    Interval::new(range.low, middle),
                ]);
                fuel -= 1;
            } else if let Some(last) = runs.last_mut().filter(|last| last.1 == truth) {
                last.0.high = range.high;
            } else {
                runs.push((range, truth));
            }
        }
        context.charge(MAX_BISECTIONS - fuel);
        if runs.is_empty() || runs.len() > MAX_CASES {
            return self.split_blindly(context, branches);
        }
        for (range, truth) in runs {
            let mut state = self.clone();
            match (state.constraints.assume_within(&form, range), truth) {
                (Err(Infeasible), _) => {}
                (Ok(()), Some(truth)) => branches[usize::from(truth)].push(state),
                (Ok(()), None) => state.split_blindly(context, branches),
            }
        }
    }

    fn split_blindly(self, context: &Context, branches: &mut Branches) {
        context.charge(4);
        branches[0].push(self.clone());
        branches[1].push(self);
    }

    /// Splits by a comparison of values that may have different objects.
    fn split_pointers(
        mut self,
        context: &Context,
        op: CmpOp,
        left: Value,
        right: Value,
        branches: &mut Branches,
    ) {
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        let (equal, unequal) = (usize::from(op == CmpOp::Eq), usize::from(op != CmpOp::Eq));
        if is_equality && self.are_distinct(context, &left, &right) {
            return branches[unequal].push(self);
        }
        self.expose_compared(context, op, left, right);
        let is_live = |value: &Value| {
            (self.flags(value) - Flags::CONSTANT).is_empty() && self.is_in_bounds(context, value)
        };
        let (pointer, object) = match (left.base, right.base) {
            (Base::Symbol(_), Base::Declared(object)) => (left, object),
            (Base::Declared(object), Base::Symbol(_)) => (right, object),
            _ => return self.split_blindly(context, branches),
        };
        let Base::Symbol(base) = pointer.base else { return };
        if !is_equality || !is_live(&left) || !is_live(&right) {
            return self.split_blindly(context, branches);
        }
        // This is how a call through a pointer selects its function.
        let mut same = self.clone();
        let size = same.referent(context, &pointer).size;
        let referent = Referent::new(context.pointee_of_declared(object), size);
        same.referents.insert(base, referent);
        let [left, right] = [left, right].map(|value| same.resolved(context, value));
        let mut offsets = Branches::default();
        same.split(context, CmpOp::Eq, left, right, &mut offsets);
        branches[equal].append(&mut offsets[1]);
        if offsets[0].is_empty() {
            let targets =
                &mut self.referents.get_mut(base).expect("a base is live").pointee.targets;
            *targets = targets.filter(|target| target != object);
        }
        if !self.is_impossible(context, &pointer) {
            branches[unequal].push(self);
        }
    }

    /// The exact value of `form` after wrap-around into `ty`. Splits the state into up to two
    /// cases, one for each multiple of `2^bits` that must be subtracted.
    fn unwrapped(
        mut self,
        context: &Context,
        form: Form,
        ty: IntTy,
    ) -> arrayvec::ArrayVec<(Self, Form), 2> {
        let limits = Interval::of_type(ty);
        if !ty.signed {
            context.note_comparison(&form.negated());
        }
        let range = self.constraints.bounds_within(&form, limits);
        let Some(quadrants) = quadrants(range, ty).filter(|all| all.end() - all.start() == 1)
        else {
            let exact = if range.fits(ty) { form } else { self.exact(context, form, ty) };
            return [(self, exact)].into_iter().collect();
        };
        let case = |(quadrant, mut state): (i128, Self)| {
            let form = form.shifted(-(quadrant << ty.bits));
            state.constraints.assume_within(&form, limits).ok().map(|()| (state, form))
        };
        quadrants.zip([self.clone(), self]).filter_map(case).collect()
    }

    /// Splits the state by `difference op 0`, and adds the feasible cases to `branches`.
    fn split_numbers(
        mut self,
        context: &Context,
        op: CmpOp,
        difference: &Form,
        branches: &mut Branches,
    ) {
        if let Some(truth) = self.decide(op, difference) {
            if difference.terms().is_empty() || self.locate_terminators(context).is_ok() {
                branches[usize::from(truth)].push(self);
            }
            return;
        }
        context.charge(4);
        for (truth, mut state) in [(false, self.clone()), (true, self)] {
            let (op, difference, _) = op.holding(*difference, difference.negated(), truth);
            if state.assume(context, op, &difference).is_ok() {
                branches[usize::from(truth)].push(state);
            }
        }
    }

    fn assume(
        &mut self,
        context: &Context,
        op: CmpOp,
        difference: &Form,
    ) -> Result<(), Infeasible> {
        match op {
            CmpOp::Ne => self.constraints.assume_nonzero(difference)?,
            CmpOp::Le => self.constraints.assume(difference)?,
            CmpOp::Lt => self.constraints.assume(&difference.shifted(1))?,
            CmpOp::Eq => {
                self.constraints.assume_within(difference, Interval::constant(0))?;
                if let ([(a, x), (b, y)], 0) = (difference.terms(), difference.constant)
                    && *x == -y
                {
                    let both = [*a, *b].map(Form::symbol);
                    if both.iter().any(|side| self.constraints.excludes_zero(side)) {
                        both.iter().try_for_each(|side| self.constraints.assume_nonzero(side))?;
                    }
                }
            }
        }
        self.locate_terminators(context)
    }
}

/// The condition of the first conditional among the operands of arithmetic.
fn inner_condition(exprs: &Exprs, id: ExprId) -> Option<ExprId> {
    match exprs.get(id).kind {
        ExprKind::Ite(cond, ..) => Some(cond),
        ExprKind::Cast(_)
        | ExprKind::Pointer(_)
        | ExprKind::Binary(BinOp::Add | BinOp::Sub, ..) => {
            exprs.operands(id).find_map(|operand| inner_condition(exprs, operand))
        }
        _ => None,
    }
}
