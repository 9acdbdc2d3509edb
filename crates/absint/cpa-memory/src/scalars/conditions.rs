// SPDX-License-Identifier: Apache-2.0
//! Comparisons of numbers and of pointers, and the states in which they hold.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, MARGIN, ObjectOp, PointerExpr, Scope};
use mem_invariants::{Heap, Kind};
use mem_numbers::{Form, HUGE, Infeasible, Purpose, Range};
use mem_values::{Class, Flags, Offsets, Place, Target, Values};
use numeric::Interval;

use super::floats::compares_floats;
use crate::facts::{Arenas, Fact, Facts, Frames, Relations, Strings};
use crate::state::{Cell, Object, ObjectIndex, Operation, State, Value};

/// The size of a condition beyond which its disjuncts are not analysed one by one.
const LARGE_DISJUNCTION: u32 = 64;
/// The maximum number of targets of an object for which a test of one of its cells is used to rule
/// out targets.
const MAX_SELECTED: usize = 24;

impl State {
    /// Restricts the state to the executions in which `cond` has the value `truth`. May renumber
    /// the objects and symbols of the state.
    pub(crate) fn assume(
        &mut self,
        heap: &mut Heap,
        cond: ExprId,
        truth: bool,
    ) -> Result<(), Infeasible> {
        match heap.module().exprs.get(cond).kind {
            _ if Self::is_large(heap, cond) => self.evaluate(heap, cond).map(drop),
            ExprKind::Not(operand) => self.assume(heap, operand, !truth),
            ExprKind::Cast(operand) if heap.module().exprs.is_truth(operand) => {
                self.assume(heap, operand, truth)
            }
            ref kind @ (ExprKind::And(left, right) | ExprKind::Or(left, right)) => {
                if truth == matches!(kind, ExprKind::And(..)) {
                    self.assume(heap, left, truth)?;
                    return self.assume(heap, right, truth);
                }
                match self.truth(heap, left)? {
                    Some(known) => {
                        self.assume(heap, if known == truth { left } else { right }, truth)
                    }
                    None if heap.tables.tree_sizes[cond.index()] > LARGE_DISJUNCTION => {
                        self.truth(heap, right).map(drop)
                    }
                    None => self.assume_either(heap, [left, right], truth),
                }
            }
            _ if compares_floats(heap, cond) && !heap.is_coarse() => {
                self.assume_float_comparison(heap, cond, truth)
            }
            ExprKind::Cmp(op, left, right) => {
                if truth == (op == CmpOp::Ne)
                    && self.pointer_without_function(heap, op, left, right).is_some()
                {
                    return Ok(());
                }
                let objects = self.objects.len();
                let [left, right] = self.compared(heap, op, [left, right])?;
                let (op, left, right) = op.holding(left, right, truth);
                self.assume_comparison(heap, op, left, right)?;
                self.drop_compared_function(objects);
                Ok(())
            }
            _ => {
                let value = self.evaluate(heap, cond)?;
                let op = if truth { CmpOp::Ne } else { CmpOp::Eq };
                self.assume_comparison(heap, op, value, Value::constant(0, value.ty))
            }
        }
    }

    fn assume_either(
        &mut self,
        heap: &mut Heap,
        [left, right]: [ExprId; 2],
        truth: bool,
    ) -> Result<(), Infeasible> {
        let mut other = self.clone();
        let second =
            other.assume(heap, left, !truth).and_then(|()| other.assume(heap, right, truth));
        match (self.assume(heap, left, truth), second) {
            (Ok(()), Ok(())) => *self = Self::join(heap, [self, &mut other], Purpose::Merge),
            (Ok(()), Err(Infeasible)) => {}
            (Err(Infeasible), second) => {
                second?;
                *self = other;
            }
        }
        Ok(())
    }

    /// Evaluates the `operands` of a comparison, and exposes the object of a pointer if comparing
    /// it with a number may reveal bits of its address. The type of an operand does not matter,
    /// since a union gives a variable several types.
    pub(crate) fn compared(
        &mut self,
        heap: &mut Heap,
        op: CmpOp,
        operands: [ExprId; 2],
    ) -> Result<[Value; 2], Infeasible> {
        let values = [self.evaluate(heap, operands[0])?, self.evaluate(heap, operands[1])?];
        if Frames::refutes(self, heap, op, operands[0], values) {
            // Any two numbers in the same order will do.
            return Ok([1, 0].map(|number| Value::constant(number, heap.word)));
        }
        let edge = &heap.module().graph.edges[heap.edge.index()];
        if matches!(edge.op.as_object(), Some(ObjectOp::UnlessSameObject(..))) {
            // It only asks whether both pointers may be in string literals.
            return Ok(values);
        }
        for (own, other) in [(0, 1), (1, 0)] {
            let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
            let reveals_nothing =
                values[other].as_constant().is_some_and(|it| is_equality || it == 0);
            if values[own].object.is_some() && values[other].object.is_none() && !reveals_nothing {
                self.as_number(heap, values[own]);
            }
        }
        Ok(values)
    }

    /// The truth of the comparison `left op right` of two expressions, if that is known.
    pub(super) fn truth_of_comparison(
        &mut self,
        heap: &mut Heap,
        op: CmpOp,
        left: ExprId,
        right: ExprId,
    ) -> Result<Option<bool>, Infeasible> {
        if let Some(pointer) = self.pointer_without_function(heap, op, left, right) {
            let is_distinct = Flags::ZERO.contains(self.pointer_flags(&pointer))
                && self.is_within_object(&pointer);
            return Ok(is_distinct.then_some(op == CmpOp::Ne));
        }
        let objects = self.objects.len();
        let [left, right] = self.compared(heap, op, [left, right])?;
        let truth = self.compare(heap, op, left, right);
        self.drop_compared_function(objects);
        Ok(truth)
    }

    /// The value of the local variable `left`, if it is tested for equality with the function `right`,
    /// which is none of its targets. A call through a pointer may have hundreds of such tests.
    fn pointer_without_function(
        &self,
        heap: &Heap,
        op: CmpOp,
        left: ExprId,
        right: ExprId,
    ) -> Option<Value> {
        let kind = |id: ExprId| &heap.module().exprs.get(heap.tables.unplaced[id.index()]).kind;
        let (
            CmpOp::Eq | CmpOp::Ne,
            &ExprKind::Var(var),
            &ExprKind::Pointer(PointerExpr::Address(function, 0)),
        ) = (op, kind(left), kind(right))
        else {
            return None;
        };
        let (pointer, class) = (self.resolved(self.local(var)?), Class::declared(function));
        let targets = self.object(pointer.object?).targets;
        let is_function = heap.module().objects[function.index()].size == 0
            && heap.class(class).kind == Kind::Declared;
        (is_function
            && heap.ir.var(var).scope != Scope::Global
            && !heap.sets.is_anonymous(targets)
            && !heap.sets.has_class(targets, class))
        .then_some(pointer)
    }

    /// The form `left - right` over the integers, after both numbers are wrapped into the type of
    /// `left`. `None` if the form would be too large.
    fn difference(&mut self, left: Value, right: Value) -> Option<Form> {
        let (a, b) = (self.exact(left.form, left.ty), self.exact(right.form, left.ty));
        a.minus(&b)
    }

    /// The truth of `difference op 0`, or `None` if the state does not decide it.
    fn decide(&self, op: CmpOp, difference: &Form) -> Option<bool> {
        let above = |least| self.numbers.entails(&difference.negated().shifted(least));
        let below = |most: i128| self.numbers.entails(&difference.shifted(-most));
        match op {
            CmpOp::Lt | CmpOp::Le => {
                let most = -i128::from(op == CmpOp::Lt);
                if below(most) { Some(true) } else { above(most + 1).then_some(false) }
            }
            _ if self.numbers.excludes_zero(difference) || above(1) || below(-1) => {
                Some(op == CmpOp::Ne)
            }
            _ => (above(0) && below(0)).then_some(op == CmpOp::Eq),
        }
    }

    /// The truth of `left op right`, or `None` if it is undecided. Does not restrict the state.
    pub(crate) fn compare(
        &mut self,
        heap: &mut Heap,
        op: CmpOp,
        left: Value,
        right: Value,
    ) -> Option<bool> {
        let (left, right) = (self.resolved(left), self.resolved(right));
        let difference = match (left.object, right.object) {
            (None, None) => self.difference(left, right),
            (Some(one), Some(other)) => {
                self.comparable_distance(heap, op, [left, right], [one, other])
            }
            _ => None,
        };
        if let Some(difference) = difference {
            return self.decide(op, &difference);
        }
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        (is_equality && self.are_distinct(heap, left, right)).then_some(op == CmpOp::Ne)
    }

    /// Whether both anchors certainly point into the same object.
    pub(crate) fn have_same_object(&self, heap: &mut Heap, [one, other]: [ObjectIndex; 2]) -> bool {
        let (a, b) = (self.object(one), self.object(other));
        if one == other {
            return !a.flags.intersects(Flags::NO_OBJECT);
        }
        let class = heap.sets.only_class(a.targets);
        (a.flags | b.flags).is_empty()
            && a.pending.or(b.pending).is_none()
            && class == heap.sets.only_class(b.targets)
            && class.is_some_and(|class| heap.is_single(class))
    }

    /// The difference of two pointers, if they certainly have the same object.
    pub(crate) fn distance(
        &self,
        heap: &mut Heap,
        [left, right]: [Value; 2],
        [one, other]: [ObjectIndex; 2],
    ) -> Option<Form> {
        let difference = left.form.minus(&right.form)?;
        let are_equal =
            one == other && !left.is_displaced && !right.is_displaced && difference == Form::ZERO;
        if are_equal && !self.object(one).flags.contains(Flags::UNDEFINED) {
            return Some(Form::ZERO);
        }
        if !self.have_same_object(heap, [one, other]) {
            return None;
        }
        difference.plus(1, &self.object(one).before.minus(&self.object(other).before)?)
    }

    fn are_distinct(&self, heap: &mut Heap, left: Value, right: Value) -> bool {
        match (left.object, right.object) {
            (None, None) => false,
            (None, Some(_)) => self.are_distinct(heap, right, left),
            (Some(object), None) => {
                let flags = self.pointer_flags(&left);
                match right.as_constant().map(|number| heap.signed_word().wrap(number)) {
                    Some(0) => {
                        !flags.intersects(Flags::NO_OBJECT)
                            && !self.may_be_moved_to_null(heap, &left)
                    }
                    Some(number) => {
                        number.abs() < MARGIN
                            && (self.object(object).flags - Flags::DANGLING).is_empty()
                            && self.is_within_object(&left)
                    }
                    None => false,
                }
            }
            (Some(one), Some(other)) => {
                let (a, b) = (self.object(one), self.object(other));
                let [ours, theirs] = [left, right].map(|pointer| self.pointer_flags(&pointer));
                let are_apart = !heap.sets.intersect(a.targets, b.targets)
                    || one != other && (a.is_private() || b.is_private());
                are_apart
                    && !(Arenas::may_share_address(self, heap, one)
                        && Arenas::may_share_address(self, heap, other))
                    && (ours & theirs).is_empty()
                    && Flags::ZERO.contains(ours | theirs)
                    && self.is_within_object(&left)
                    && self.is_within_object(&right)
            }
        }
    }

    /// Restricts the state to where a comparison holds.
    pub(crate) fn assume_comparison(
        &mut self,
        heap: &mut Heap,
        op: CmpOp,
        left: Value,
        right: Value,
    ) -> Result<(), Infeasible> {
        let (left, right) = (self.resolved(left), self.resolved(right));
        let (Some(one), Some(other)) = (left.object, right.object) else {
            if left.object.is_none() && right.object.is_none() {
                let difference = self.difference(left, right);
                return difference.map_or(Ok(()), |it| self.assume_sign(heap, op, &it));
            }
            let (pointer, number) =
                if left.object.is_some() { (left, right) } else { (right, left) };
            if self.compare(heap, op, left, right) == Some(false) {
                return Err(Infeasible);
            }
            let has_object = !self.pointer_flags(&pointer).intersects(Flags::NO_OBJECT);
            return match (op, number.as_constant()) {
                // It may have been moved to the address 0, which says nothing about its anchor.
                (CmpOp::Eq, Some(0)) if has_object => Ok(()),
                (CmpOp::Eq, Some(0)) => self.assume_null(pointer),
                (CmpOp::Ne, Some(0)) => {
                    self.assume_not_null(pointer)?;
                    let cell =
                        self.cells.iter().rfind(|cell| cell.value.is_same(&pointer)).copied();
                    cell.map_or(Ok(()), |cell| Facts::on_cell_known(self, heap, &cell))
                }
                _ => Ok(()),
            };
        };
        let is_strict = matches!(op, CmpOp::Ne | CmpOp::Lt);
        if one == other && is_strict && !left.is_displaced && !right.is_displaced {
            self.assume_not_null(left)?;
        }
        if let Some(distance) = self.comparable_distance(heap, op, [left, right], [one, other]) {
            return self.assume_sign(heap, op, &distance);
        }
        if self.compare(heap, op, left, right) == Some(false) {
            return Err(Infeasible);
        }
        if matches!(op, CmpOp::Eq | CmpOp::Ne) {
            self.assume_about(heap, op == CmpOp::Eq, left, right)?;
            self.assume_about(heap, op == CmpOp::Eq, right, left)?;
        }
        Ok(())
    }

    /// Refines `pointer` by the assumption that it equals `other`, or differs from `other`, as
    /// `is_equal` says.
    fn assume_about(
        &mut self,
        heap: &mut Heap,
        is_equal: bool,
        pointer: Value,
        other: Value,
    ) -> Result<(), Infeasible> {
        let (Some(index), Some(known)) = (pointer.object, other.object) else { return Ok(()) };
        if is_equal && !self.pointer_flags(&other).intersects(Flags::NO_OBJECT) {
            self.assume_not_null(pointer)?;
        }
        // This is how a call through a pointer selects its function.
        let (Some(class), Some(offset), Some(delta)) =
            (self.object(known).declared, other.form.as_constant(), pointer.form.as_constant())
        else {
            return Ok(());
        };
        let (object, same) =
            (*self.object(index), Target { class, offsets: Offsets::constant(offset - delta) });
        if object.declared.is_some()
            || object.flags.contains(Flags::DANGLING)
            || Arenas::may_share_address(self, heap, index)
            || self.is_anonymous(heap, index)
        {
            return Ok(());
        }
        let targets = if !is_equal {
            heap.sets.restricted(object.targets, |target| (target != same).then_some(target))
        } else if self.is_within_object(&pointer) && self.is_within_object(&other) {
            heap.sets.restricted(object.targets, |target| (target.class == class).then_some(target))
        } else {
            object.targets
        };
        self.object_mut(index).targets = targets;
        if targets.is_empty() && object.flags.is_empty() { Err(Infeasible) } else { Ok(()) }
    }

    /// Restricts a called pointer to the function with which `cond` compares it. As for a memory
    /// access, an indeterminate pointer refers to no object, and a number can refer only to an
    /// exposed object.
    pub(crate) fn assume_callee(
        &mut self,
        heap: &mut Heap,
        cond: ExprId,
    ) -> Result<(), Infeasible> {
        let ExprKind::Cmp(_, pointer, function) = heap.module().exprs.get(cond).kind else {
            return Ok(());
        };
        let (function, _) = heap.module().exprs.as_address(function).expect("it is a function");
        let (class, pointer) = (Class::declared(function), self.evaluate(heap, pointer)?);
        let (object, _) = self.as_pointer(heap, pointer);
        let Object { flags, targets, .. } = *self.object(object);
        let may_be_callee = heap.sets.has_class(targets, class)
            || heap.sets.is_anonymous(targets)
            || flags.contains(Flags::FOREIGN)
            || flags.contains(Flags::NUMBER) && heap.is_exposed(class);
        if !may_be_callee {
            return Err(Infeasible);
        }
        let may_hold = |_: &Self, heap: &Heap, _: &Cell, values: &Values| {
            values.flags.contains(Flags::VALUE)
                && (values.hull.numbers.is_some()
                    || heap.sets.has_class(values.hull.targets, class))
        };
        self.select_holders(heap, |cell| cell.value.object == Some(object), may_hold)
    }

    /// For each clean cell that `is_tested` selects, removes the targets of its object whose field
    /// cannot hold the cell's value according to `may_hold`. A test of a tag, or a call through a
    /// table of functions, thus tells the classes of an object apart.
    fn select_holders(
        &mut self,
        heap: &mut Heap,
        is_tested: impl Fn(&Cell) -> bool,
        may_hold: impl Fn(&Self, &Heap, &Cell, &Values) -> bool,
    ) -> Result<(), Infeasible> {
        for at in 0..self.cells.len() {
            if !is_tested(&self.cells[at]) {
                continue;
            }
            let cell = self.cells[at];
            let Some(offset) = cell.offset.as_constant() else {
                continue;
            };
            let holder = *self.object(cell.object);
            let targets = std::sync::Arc::clone(heap.sets.get(holder.targets));
            let is_plain = heap.has_fields()
                && holder.flags.is_empty()
                && !holder.is_conditional
                && !holder.is_private();
            if cell.is_dirty || !is_plain || !(2..=MAX_SELECTED).contains(&targets.len()) {
                continue;
            }
            let mut kept = targets.to_vec();
            kept.retain(|target| {
                let at =
                    target.offsets.as_constant().and_then(|it| i64::try_from(it + offset).ok());
                let Some(at @ 0..) = at else { return true };
                let place = Place::scalar(target.class, at, cell.value.bytes());
                let (values, _) = self.values_at(heap, place);
                values.flags.intersects(Flags::WILD) || may_hold(self, heap, &cell, &values)
            });
            if kept.is_empty() {
                return Err(Infeasible);
            }
            if kept.len() < targets.len() {
                self.object_mut(cell.object).targets = heap.sets.of(kept);
            }
        }
        Ok(())
    }

    /// Whether the number in a cell may be among some values.
    fn may_be_among(&self, _: &Heap, cell: &Cell, values: &Values) -> bool {
        let ty = cell.value.ty;
        let own =
            self.numbers.range_with(&cell.value.form, self.numbers.interval(&cell.value.form));
        let own = own.wrapped(ty);
        let intersects = |range: Range| !range.wrapped(ty).interval.meet(own.interval).is_empty();
        values.flags.contains(Flags::UNDEFINED)
            || values.flags.contains(Flags::ZERO) && !own.excludes_zero
            || values.flags.contains(Flags::VALUE)
                && (!values.hull.targets.is_empty() || values.hull.numbers.is_some_and(intersects))
    }

    pub(crate) fn assume_null(&mut self, pointer: Value) -> Result<(), Infeasible> {
        let Some(index) = pointer.object.filter(|_| !pointer.is_displaced) else { return Ok(()) };
        let object = *self.object(index);
        if !object.flags.intersects(Flags::NO_OBJECT) {
            return Err(Infeasible);
        }
        // An indeterminate value stays so, whatever a test has seen.
        let flags = object.flags & Flags::UNDEFINED | Flags::ZERO;
        let has_others = self.count_values(|value| value.object == Some(index)) > 1;
        let flags = if has_others && object.flags.intersects(Flags::WILD) {
            object.flags & Flags::NO_OBJECT
        } else {
            flags
        };
        *self.object_mut(index) = Object::without_targets(flags, object.provenance.cause);
        self.cells.retain(|cell| cell.object != index);
        Strings::on_null(self, index);
        Ok(())
    }

    pub(crate) fn assume_not_null(&mut self, pointer: Value) -> Result<(), Infeasible> {
        let Some(index) = pointer.object.filter(|_| !pointer.is_displaced) else { return Ok(()) };
        let object = self.object_mut(index);
        object.flags -= Flags::ZERO;
        if object.targets.is_empty() && object.flags.is_empty() { Err(Infeasible) } else { Ok(()) }
    }

    /// Restricts the state to `difference op 0`.
    fn assume_sign(
        &mut self,
        heap: &mut Heap,
        op: CmpOp,
        difference: &Form,
    ) -> Result<(), Infeasible> {
        if let Some(value) = difference.as_constant() {
            let holds = Interval::constant(value).compare(op, Interval::constant(0));
            return if holds == Some(true) { Ok(()) } else { Err(Infeasible) };
        }
        match op {
            CmpOp::Ne => {
                Relations::before_disequality(self, heap, difference);
                self.numbers.assume_nonzero(difference)?;
            }
            CmpOp::Le => self.numbers.assume(difference)?,
            CmpOp::Lt => self.numbers.assume(&difference.shifted(1))?,
            CmpOp::Eq => {
                if self.numbers.excludes_zero(difference) {
                    return Err(Infeasible);
                }
                self.numbers.assume_within(difference, Interval::constant(0))?;
                self.assume_masked_bits()?;
                if let (&[(a, x), (b, y)], 0) = (difference.terms(), difference.constant)
                    && x == -y
                {
                    self.identify([a, b].map(Form::symbol))?;
                }
            }
        }
        if let Some((symbol, _)) = difference.as_term() {
            let is_tested = |cell: &Cell| {
                cell.value.object.is_none() && cell.value.form.as_symbol() == Some(symbol)
            };
            self.select_holders(heap, is_tested, Self::may_be_among)?;
        }
        self.undo_wrap_around(difference)?;
        self.announce_test(heap, difference)?;
        self.exclude_zero_operands(heap, difference)
    }

    /// Concludes that a character is not 0 if a test excludes what a remembered operation would yield for 0. So
    /// `(*p & 0x60) == 0x40` and `(*p | 32) == 'e'` pass no terminator.
    fn exclude_zero_operands(&mut self, heap: &mut Heap, tested: &Form) -> Result<(), Infeasible> {
        let characters = Interval::new(i8::MIN.into(), u8::MAX.into());
        let mut narrowed =
            smallvec::SmallVec::<_, 4>::from_iter(tested.terms().iter().map(|it| it.0));
        // An operation is remembered after those that yield its operands.
        for at in (0..self.operations.len()).rev() {
            let Operation { op, ty, operands, result } = self.operations[at];
            if !result.terms().iter().any(|term| narrowed.contains(&term.0)) {
                continue;
            }
            let (operand, for_zero) = match (op, operands.map(|it| it.as_constant())) {
                (None, _) => (operands[0], 0),
                (Some(op @ (BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor)), known) => {
                    let of = |constant| if op == BinOp::BitAnd { 0 } else { constant };
                    match known {
                        [None, Some(constant)] => (operands[0], of(constant)),
                        [Some(constant), None] => (operands[1], of(constant)),
                        _ => continue,
                    }
                }
                (Some(BinOp::Shr | BinOp::Div | BinOp::Rem), _) => (operands[0], 0),
                _ => continue,
            };
            // The form of a result is only congruent to its value.
            let results = self.numbers.interval(&result);
            let is_excluded = |value: i128| {
                results.fits(ty)
                    && (!results.contains(ty.wrap(value))
                        || value == 0 && self.numbers.excludes_zero(&result))
            };
            if let Some(symbol) = operand.as_symbol()
                && self.numbers.interval(&operand).leq(characters)
                && is_excluded(for_zero)
            {
                self.numbers.assume_nonzero(&operand)?;
                self.announce_test(heap, &operand)?;
                narrowed.push(symbol);
            }
        }
        Ok(())
    }

    /// Equates the result of each remembered conversion in `tested` with its operand, once it is clear how often that
    /// has wrapped around. So `(size_t)n <= 100` also shows that the `int` `n` is not negative.
    fn undo_wrap_around(&mut self, tested: &Form) -> Result<(), Infeasible> {
        for conversion in self.operations.iter().filter(|it| it.op.is_none() && it.ty.bits <= 64) {
            if !conversion
                .result
                .as_symbol()
                .is_some_and(|it| tested.terms().iter().any(|term| term.0 == it))
            {
                continue;
            }
            let (operand, bits) = (conversion.operands[0], conversion.ty.bits);
            let results = self.numbers.interval(&conversion.result);
            let excess =
                (self.numbers.interval(&operand) - results).meet(Interval::new(-HUGE, HUGE));
            let wraps = Interval::new(-(-excess.low >> bits), excess.high >> bits);
            if let Some(wraps) = wraps.as_constant().filter(|it| it.abs() <= 1) {
                let operand = operand.shifted(-(wraps << bits));
                self.numbers.assume_within(&operand, results)?;
                self.numbers.learn(operand.minus(&conversion.result), Interval::constant(0));
            }
        }
        Ok(())
    }

    /// Tells the facts about the cells that a test of the form `tested` has narrowed.
    fn announce_test(&mut self, heap: &mut Heap, tested: &Form) -> Result<(), Infeasible> {
        let is_tested = |symbol| tested.terms().iter().any(|term| term.0 == symbol);
        for at in 0..self.cells.len() {
            let cell = &self.cells[at];
            if cell.value.object.is_none()
                && cell.value.form.as_term().is_some_and(|term| is_tested(term.0))
                && !self.object(cell.object).flags.intersects(Flags::NO_OBJECT)
            {
                let cell = *cell;
                Strings::on_cell_tested(self, heap, &cell)?;
                Facts::on_cell_known(self, heap, &cell)?;
            }
        }
        Ok(())
    }

    /// Restricts the operand of each remembered `x & mask` whose result has become known.
    fn assume_masked_bits(&mut self) -> Result<(), Infeasible> {
        for operation in self.operations.iter().filter(|it| it.op == Some(BinOp::BitAnd)) {
            if let Some(mask) = operation.operands[1].as_constant()
                && let Some(value @ 0..) = self.numbers.interval(&operation.result).as_constant()
            {
                self.numbers.assume_bits(&operation.operands[0], mask as u64, value as u64)?;
            }
        }
        Ok(())
    }

    /// Given two equal symbols, replaces `other` by `kept` in the values of characters, so that a
    /// later test of one character also constrains the other.
    fn identify(&mut self, [kept, other]: [Form; 2]) -> Result<(), Infeasible> {
        if self.numbers.excludes_zero(&kept) || self.numbers.excludes_zero(&other) {
            self.numbers.assume_nonzero(&kept)?;
            self.numbers.assume_nonzero(&other)?;
        }
        self.visit_values(|value| {
            if value.ty.bits == 8 && value.object.is_none() && value.form == other {
                value.form = kept;
            }
        });
        Ok(())
    }

    /// Makes `other` a pointer relative to the anchor of `kept`, given that both have the same object.
    pub(crate) fn unify(&mut self, heap: &mut Heap, [kept, other]: [ObjectIndex; 2]) {
        let (a, b) = (*self.object(kept), *self.object(other));
        let Some(distance) = b.before.minus(&a.before).filter(|form| form.terms().len() <= 2)
        else {
            return;
        };
        if a.is_private() || b.is_private() || b.declared.is_some() || self.holds_folded(other) {
            return;
        }
        let fits = |form: &Form| form.plus(1, &distance).is_some();
        let values_fit =
            self.count_values(|value| value.object == Some(other) && !fits(&value.form)) == 0;
        if !values_fit || !self.cells.iter().all(|cell| cell.object != other || fits(&cell.offset))
        {
            return;
        }
        let moved = |form: &Form| form.plus(1, &distance).expect("it fits");
        self.visit_values(|value| {
            if value.object == Some(other) {
                (value.object, value.form, value.is_displaced) =
                    (Some(kept), moved(&value.form), false);
            }
        });
        for cell in self.cells.iter_mut().filter(|cell| cell.object == other) {
            (cell.object, cell.offset) = (kept, moved(&cell.offset));
        }
        let excess = b.room.plus(1, &distance).and_then(|room| room.minus(&a.room));
        self.numbers.learn(excess, Interval::constant(0));
        let classes = std::sync::Arc::clone(heap.sets.get(b.targets));
        let is_common = |target: Target| {
            classes.binary_search_by_key(&target.class, |it| it.class).is_ok().then_some(target)
        };
        let is_anonymous = heap.sets.is_anonymous(a.targets) || heap.sets.is_anonymous(b.targets);
        let targets =
            if is_anonymous { a.targets } else { heap.sets.restricted(a.targets, is_common) };
        let object = self.object_mut(kept);
        if !targets.is_empty() {
            object.targets = targets;
        }
        object.flags &= b.flags;
        Facts::on_unification(self, kept, other, &distance);
    }
}
