// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive, field-sensitive, whole-program points-to analysis.
//!
//! An abstract value is an optional class of objects and a congruence for the offset. Classes are
//! unified when a value may point into both (Steensgaard 1996, *Points-to Analysis in Almost Linear
//! Time*), but assignments are directional. Each class is partitioned into fields: offset intervals
//! modulo its stride (compare Miné 2006, *Field-Sensitive Value Analysis of Embedded C Programs
//! with Union Types and Pointer Arithmetics*). The state grows monotonically to a fixpoint.

use cfa::{
    AllocKind, BinOp, CmpOp, CopyShape, ExprId, ExprKind, FuncId, HavocOrigin, IntTy, MARGIN,
    ObjectOp, Op, PointerExpr, Scope, UnOp, VarId,
};
use fixedbitset::FixedBitSet;
use numeric::Congruence;
use rustc_hash::FxHashMap;
use test_assertions::test_assert;

use super::Input;
use super::classes::{Class, Classes, Value, bounded};
use super::reach::{Walk, successors};
use super::worklist::{Event, Worklist};

/// The iteration limit, after which the analysis gives up. A few iterations usually suffice.
const MAX_ITERATIONS: usize = 1000;

/// A phase of the points-to analysis. A fact cannot be withdrawn, so facts that rest on the absence
/// of an address are derived only after an earlier phase has reached a fixpoint.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Initial,
    /// From this phase on, the left operand of a subtraction counts as a number if it has no
    /// points-to class.
    MinuendsKnown,
    /// In this last phase, a bottom offset is unknown, and a pointer without a class has no
    /// provenance.
    Settled,
}

pub(super) struct PointsTo<'p> {
    input: &'p Input<'p>,
    /// The library functions that copy or set bytes, if each of their calls is analysed on its own.
    copiers: Vec<FuncId>,
    pub(super) classes: Classes,
    values: Vec<Value>,
    /// The variables that are read with pointer type.
    pointer_vars: FixedBitSet,
    /// The expressions that occur with pointer type.
    pointer_exprs: FixedBitSet,
    /// The class of the object that an edge allocates.
    sites: FxHashMap<usize, usize>,
    phase: Phase,
    /// The edges to evaluate again; the worklist's parts of memory are the classes. An edge counts
    /// as reading a class only if its effect depends on more than the identity of the class, since
    /// its effect on a class also holds after a unification.
    worklist: Worklist,
    /// Whether a variable or a class has grown in this iteration.
    has_grown: bool,
    pub(super) converged: bool,
    /// Whether an input or a pointer from the environment may be used as an address. Such a pointer
    /// may point anywhere.
    pub(super) wild: bool,
    /// Whether a load or a store may go through a pointer that the environment has supplied.
    accesses_unknown: bool,
    /// The number of further rounds in which the iteration ends once a load or a store may go through a
    /// pointer from the environment.
    stopping_rounds: usize,
    /// The comparisons of an address with a pointer that is made from an input number, each with that address.
    pub(super) guesses: FxHashMap<ExprId, ExprId>,
}

impl<'p> PointsTo<'p> {
    /// Runs the points-to analysis. If it `may_stop`, it does so like [`Self::for_regions`], but only in the
    /// first round, on which `Environment::escaping` has no effect.
    pub(super) fn new(input: &'p Input<'p>, may_stop: bool) -> Option<Self> {
        Self::unless_stopped(input, usize::from(may_stop))
    }

    /// Runs the points-to analysis. Returns `None` as soon as it finds a load or store that may go
    /// through a pointer from the environment, unless `Environment::externals_in_memory` is set.
    /// The caller must then lower the module again with that setting.
    pub(super) fn for_regions(input: &'p Input<'p>) -> Option<Self> {
        Self::unless_stopped(input, MAX_ITERATIONS + 1)
    }

    fn unless_stopped(input: &'p Input<'p>, rounds: usize) -> Option<Self> {
        let stopping_rounds = if input.environment.externals_in_memory { 0 } else { rounds };
        Some(Self { stopping_rounds, ..Self::unsolved(input, Vec::new()) }.solved())
            .filter(|analysis| !analysis.has_stopped())
    }

    fn has_stopped(&self) -> bool {
        self.stopping_rounds > 0 && self.accesses_unknown
    }

    /// An analysis in which each call of `memcpy` or `memmove` copies field by field, and `memset`
    /// merges no fields. It tells the bytes of addresses from the integers beside them, but yields
    /// no regions, since the accesses of those functions are left out. `None` if the program calls
    /// none of those functions.
    pub(super) fn by_copy(input: &'p Input<'p>) -> Option<Self> {
        let module = input.module;
        let is_copier = |&func: &FuncId| module.is_model_with(func, cfa::Behaviour::WritesBlock);
        let copiers = Vec::from_iter((0..module.funcs.len()).map(FuncId::new).filter(is_copier));
        (!copiers.is_empty()).then(|| Self::unsolved(input, copiers).solved())
    }

    fn unsolved(input: &'p Input<'p>, copiers: Vec<FuncId>) -> Self {
        let module = input.module;
        let (mut classes, mut sites) = (declared_classes(input), FxHashMap::default());
        for &(at, edge) in &input.constraints {
            if let Op::Alloc { kind, .. } = edge.op {
                let usual = match kind {
                    AllocKind::Heap => {
                        u64::from(input.pointer_bits / 4).min(module.machine.greatest_align.into())
                    }
                    AllocKind::Arguments => u64::from(input.pointer_bits / 8),
                    AllocKind::Static
                    | AllocKind::Library
                    | AllocKind::ReadOnly
                    | AllocKind::Stack
                    | AllocKind::VariableLength => 1,
                };
                let align = module.alignments.get(&at).map_or(usual, |&align| align.max(usual));
                sites.insert(at, classes.len());
                classes.push(Class { align, allocated: true, ..Class::default() });
            }
        }
        let variable = |id: &ExprId| match module.exprs.get(*id).kind {
            ExprKind::Var(var) => Some(var.index()),
            _ => None,
        };
        Self {
            guesses: FxHashMap::default(),
            input,
            copiers,
            worklist: Worklist::new(input.constraints.len(), module.vars.len(), classes.len()),
            has_grown: false,
            classes: Classes::new(classes),
            values: vec![Value::default(); module.vars.len()],
            pointer_vars: module.pointers.iter().filter_map(variable).collect(),
            pointer_exprs: module.pointers.iter().map(|id| id.index()).collect(),
            sites,
            phase: Phase::Initial,
            converged: false,
            wild: false,
            stopping_rounds: 0,
            accesses_unknown: false,
        }
    }

    fn solved(mut self) -> Self {
        self.converged = self.solve();
        test_assert!(!self.converged || self.is_fixpoint(), "the worklist misses a dependency");
        self.wild |= !self.converged;
        self
    }

    /// Iterates to a fixpoint; returns whether it is reached.
    fn solve(&mut self) -> bool {
        for _ in 0..MAX_ITERATIONS {
            while let Some(position) = self.worklist.next_in_round() {
                let (at, edge) = self.input.constraints[position];
                self.edge(at, &edge.op);
                self.propagate_changes();
                if self.has_stopped() {
                    return false;
                }
            }
            self.stopping_rounds = self.stopping_rounds.saturating_sub(1);
            self.escape();
            self.propagate_changes();
            if !std::mem::take(&mut self.has_grown) {
                self.phase = match self.phase {
                    Phase::Initial => Phase::MinuendsKnown,
                    Phase::MinuendsKnown => Phase::Settled,
                    Phase::Settled => return true,
                };
                self.worklist.announce(Event::NewPhase);
            }
        }
        false
    }

    /// Evaluates all reachable edges once more, whether or not they are on the worklist, and
    /// returns whether nothing changed.
    fn is_fixpoint(&mut self) -> bool {
        let was_wild = self.wild;
        for &(at, edge) in &self.input.edges {
            self.edge(at, &edge.op);
        }
        self.propagate_changes();
        !self.has_grown && self.wild == was_wild
    }

    /// Puts the edges that have read a changed class on the worklist.
    fn propagate_changes(&mut self) {
        self.classes.propagate();
        if std::mem::take(&mut self.classes.has_new_inspected) {
            self.worklist.announce(Event::NewInspection);
        }
        while let Some(class) = self.classes.changed.pop() {
            self.worklist.memory_changed(class);
            self.has_grown = true;
        }
    }

    /// Evaluates the current edge again when a class changes.
    fn depend_on(&mut self, class: Option<usize>) {
        if let Some(class) = class {
            self.worklist.read_memory(self.classes.find(class));
        }
    }

    /// Whether a phase has begun. If not, the current edge is evaluated again in the next phase.
    fn has_reached(&mut self, phase: Phase) -> bool {
        if self.phase < phase {
            self.worklist.wait_for(Event::NewPhase);
        }
        self.phase >= phase
    }

    /// Marks the classes and fields that code outside the program may write, so that their contents
    /// count as supplied by the environment.
    fn escape(&mut self) {
        let mut written = Vec::new();
        if self.wild && self.input.environment.isolated {
            // Stores through unknown pointers are not tracked.
            written = self.classes.roots();
        }
        let (input, mut untyped) = (self.input, Vec::new());
        for escape in &input.environment.escaping {
            let walk = Walk::new(input, self, escape);
            match walk.direct {
                Some((class, bytes)) if escape.member_size.is_some() => {
                    self.classes.write_externally(class, bytes);
                }
                Some((class, _)) => written.push(class),
                None => {}
            }
            written.extend(walk.written);
            untyped.extend(walk.untyped);
        }
        written.extend(successors(&self.classes, untyped));
        for class in written {
            self.classes.set(class, |class| &mut class.external);
        }
    }

    /// The class of the object that an edge allocates.
    pub(super) fn allocated_by(&self, edge: usize) -> Option<usize> {
        self.sites.get(&edge).map(|&class| self.classes.find(class))
    }

    /// The value of an expression that is used as a pointer. A number may then point into the objects
    /// from whose addresses it is computed or, if those are not known, into all whose addresses the
    /// program has inspected.
    pub(super) fn target(&mut self, pointer: ExprId) -> Value {
        let value = self.value(pointer);
        let mut others = value.derived;
        if value.forged {
            // Further classes may be inspected later.
            self.worklist.wait_for(Event::NewInspection);
            others = self.classes.unify_with_inspected(others);
        }
        let class = self.classes.unify(value.class, others);
        self.classes.propagate();
        let class = class.map(|class| self.classes.find(class));
        Value { class, ..if others.is_some() { value.somewhere() } else { value } }
    }

    /// Records an access of `bytes` bytes at `addr`, creating or merging fields as needed. Returns
    /// the points-to class and an offset in the accessed field; `None` if the address has no
    /// object.
    pub(super) fn access(&mut self, addr: ExprId, bytes: u32) -> Option<(usize, i64)> {
        let value = self.target(addr);
        self.access_target(value, bytes)
    }

    /// The class and field offset of an access through `value`, a result of [`Self::target`];
    /// `None` if the value has no object.
    fn access_target(&mut self, value: Value, bytes: u32) -> Option<(usize, i64)> {
        self.wild |= value.unknown;
        self.accesses_unknown |= value.unknown;
        let Some(class) = value.class else {
            if (value.input || self.input.environment.isolated) && self.has_reached(Phase::Settled)
            {
                self.wild = true;
            }
            return None;
        };
        let at =
            value.at.or_else(|| self.has_reached(Phase::Settled).then_some(Congruence::TOP))?;
        let start = self.classes.ensure_field(class, at, bytes);
        Some((self.classes.find(class), start))
    }

    /// The points-to class into which the expression `addr` may point; `None` if the expression is
    /// never an address.
    pub(super) fn pointed(&mut self, addr: ExprId) -> Option<usize> {
        match self.input.module.exprs.get(addr).kind {
            // The conditions of guards are large, and no truth value is an address.
            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => None,
            _ => self.value(addr).class.map(|class| self.classes.find(class)),
        }
    }

    /// Whether an expression is a pointer, possibly converted to an integer.
    pub(super) fn is_pointer(&self, id: ExprId) -> bool {
        match self.input.module.exprs.get(id).kind {
            _ if self.pointer_exprs.contains(id.index()) => true,
            ExprKind::Cast(arg) => self.is_pointer(arg),
            ExprKind::Pointer(pointer) => !matches!(pointer, PointerExpr::Distance(..)),
            _ => false,
        }
    }

    /// Whether the program treats a stored value as an integer, whatever has flowed into it.
    fn is_integer(&self, id: ExprId, value: Value) -> bool {
        match value.class {
            None => self.input.module.exprs.ty(id).bits < self.input.pointer_bits,
            Some(_) => !value.exposed && !self.is_pointer(id) && self.is_sum(id),
        }
    }

    /// Whether an expression is a sum or a difference, possibly converted.
    fn is_sum(&self, id: ExprId) -> bool {
        match self.input.module.exprs.get(id).kind {
            ExprKind::Cast(arg) => self.is_sum(arg),
            ref kind => matches!(kind, ExprKind::Binary(BinOp::Add | BinOp::Sub, ..)),
        }
    }

    /// Whether an address may come from the environment.
    pub(super) fn is_unknown(&mut self, addr: ExprId) -> bool {
        let value = self.value(addr);
        value.unknown || (value.class.is_none() && value.input)
    }

    /// An arbitrary value that the environment supplies for a variable.
    fn input_for(&self, var: VarId) -> Value {
        let unknown = self.pointer_vars.contains(var.index());
        Value { input: true, unknown, ..Value::any_number() }
    }

    fn edge(&mut self, at: usize, op: &Op) {
        let module = self.input.module;
        match *op {
            Op::Skip | Op::Unsupported { .. } => {}
            Op::Free { addr } | Op::Zero { addr, .. } => _ = self.target(addr),
            Op::Assume { cond, .. } => self.compare(cond),
            Op::Assign { var, value } => {
                let value = self.value(value);
                self.assign(var, value);
            }
            Op::Havoc { var, origin: HavocOrigin::Uninitialised | HavocOrigin::Padding }
                if !self.input.startup.contains(&at) =>
            {
                self.assign(var, indeterminate());
            }
            Op::Havoc { var, .. } => self.assign(var, self.input_for(var)),
            Op::Call { callee, ref args, result }
                if self.copiers.contains(&callee) && args.len() == 3 =>
            {
                let to = self.target(args[0]);
                if module.exprs.ty(args[1]) == module.machine.size_type() {
                    let from = self.target(args[1]);
                    self.depend_on(to.class);
                    self.depend_on(from.class);
                    self.classes.copy(to, from, module.exprs.as_const(args[2]));
                }
                self.divide_words(to, args[2]);
                result.into_iter().for_each(|result| self.assign(result, to));
            }
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                for (param, arg) in callee.params.iter().zip(args) {
                    let value = self.value(*arg);
                    self.assign(*param, value);
                }
                if let (Some(result), Some(ret)) = (result, callee.ret) {
                    let value = self.read(ret);
                    self.assign(result, value);
                }
            }
            Op::Load { var, addr, .. } => self.load(var, addr),
            Op::Store { addr, value: stored, .. } => {
                let mut value = self.value(stored);
                if let Some((class, start)) = self.access(addr, module.exprs.ty(stored).bits / 8) {
                    // A counter that starts at 0 may share its field with another object's pointer.
                    if !value.number && self.is_integer(stored, value) {
                        // Bytes may be the parts of a null pointer, but a narrower integer is not.
                        let is_narrow =
                            (16..self.input.pointer_bits).contains(&module.exprs.ty(stored).bits);
                        value.number = is_narrow
                            || self.classes.get(class).unified
                            || !self.copiers.is_empty();
                        if !value.number {
                            self.depend_on(Some(class));
                        }
                    }
                    self.classes.store(class, start, value);
                }
            }
            Op::Alloc { var, .. } => self.assign(var, Value::pointer(self.sites[&at], 0)),
            Op::Object(ref op) => match **op {
                ObjectOp::Query { var, .. } => self.assign(var, indeterminate()),
                // Within one class, each byte stays in its field.
                ObjectOp::Copy { to, from, shape: CopyShape::Prefix(_), .. } => {
                    let (to, from) = (self.target(to), self.target(from));
                    self.wild |= from.unknown;
                    self.classes.unify(to.class, from.class);
                    self.classes.propagate();
                }
                _ => {}
            },
        }
    }

    /// Handles a write of `size` bytes at the pointer `start` that may overwrite part of a stored
    /// address. Records a one-byte access at each end of the range that may not be word-aligned.
    fn divide_words(&mut self, start: Value, size: ExprId) {
        let Some(((class, first), size)) = start.class.zip(start.at).zip(self.value(size).at)
        else {
            return;
        };
        let words = Congruence::new((self.input.pointer_bits / 8).into(), 0);
        if !first.leq(words) {
            self.classes.ensure_field(class, first, 1);
        }
        if !(first + size).leq(words) {
            self.classes.ensure_field(class, bounded(first + size + Congruence::constant(-1)), 1);
        }
    }

    fn load(&mut self, var: VarId, addr: ExprId) {
        let (bits, pointer) = (self.input.module.vars[var.index()].ty.bits, self.target(addr));
        self.depend_on(pointer.class);
        if pointer.unknown || pointer.class.is_some_and(|class| self.classes.get(class).external) {
            self.assign(var, self.input_for(var));
        }
        let Some((class, start)) = self.access_target(pointer, bits / 8) else {
            // A later iteration may still resolve the address.
            return self.assign(var, indeterminate());
        };
        if self.classes.field(class, start).external {
            self.assign(var, self.input_for(var));
        }
        // A field into which several members have collapsed holds the integers that are read from it,
        // also if they were never initialised. A buffer that is read bytewise has no members.
        let has_members = self.copiers.is_empty() || bits > 8;
        let &Class { stride, has_table, .. } = self.classes.get(class);
        if has_table || stride != 0 && has_members && !self.pointer_vars.contains(var.index()) {
            self.classes.store(class, start, Value { number: true, ..Value::default() });
        }
        let content = self.classes.load(class, start);
        if content.class.is_some() && bits >= self.input.pointer_bits {
            self.assign(var, content);
        } else {
            // An integer may be uninitialised, and a fragment of an address has no exact offset.
            self.assign(
                var,
                Value { at: Some(Congruence::TOP), bits: u64::MAX, exposed: false, ..content },
            );
        }
    }

    /// Evaluates the branch condition `cond`. If it tests an input for equality with an address,
    /// the input variable may from then on point into the class of that address.
    fn compare(&mut self, cond: ExprId) {
        let exprs = &self.input.module.exprs;
        self.value(cond);
        let ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right) = exprs.get(cond).kind else {
            return;
        };
        for (one, other) in [(left, right), (right, left)] {
            let address = self.value(other);
            if address.class.is_none() {
                continue;
            }
            for var in exprs.vars(one) {
                let value = self.values[var.index()];
                if value.class.is_none() && value.input {
                    self.assign(var, address.somewhere());
                    if !value.unknown && self.pointer_vars.contains(var.index()) {
                        self.guesses.insert(cond, other);
                    }
                }
            }
        }
    }

    fn read(&mut self, var: VarId) -> Value {
        self.worklist.read_var(var);
        self.values[var.index()]
    }

    fn assign(&mut self, var: VarId, value: Value) {
        let old = self.values[var.index()];
        let new = if old == value { old } else { self.classes.join(old, value) };
        if self.classes.differ(old, new) {
            self.values[var.index()] = new;
            self.worklist.var_changed(var);
            self.has_grown = true;
        }
        self.classes.propagate();
    }

    /// Abstractly evaluates an expression. The lowering bounds the recursion depth.
    pub(super) fn value(&mut self, id: ExprId) -> Value {
        let mut value = self.evaluate(id);
        if value.class.is_some() || !self.pointer_exprs.contains(id.index()) {
            return value;
        }
        let is_computed = value.number && value.at.is_some_and(|at| at.modulus() != 0);
        if (value.input || is_computed) && self.has_reached(Phase::Settled) {
            value.unknown |= value.input;
            value.forged |= is_computed;
        }
        value
    }

    fn evaluate(&mut self, id: ExprId) -> Value {
        let exprs = &self.input.module.exprs;
        let (expr, any) = (exprs.get(id), Value::any_number());
        match expr.kind {
            ExprKind::Const(value) => Value::number(wrap(Congruence::constant(value), expr.ty)),
            ExprKind::Var(var) => self.read(var),
            ExprKind::Pointer(pointer) => self.pointer(pointer, expr.ty),
            ExprKind::Unary(op, arg) => {
                let value = self.value(arg);
                match (op, value.class) {
                    (UnOp::Neg, None) => {
                        Value { at: value.at.map(|at| wrap(-at, expr.ty)), ..value.somewhere() }
                    }
                    _ => value.somewhere(),
                }
            }
            ExprKind::Binary(op, left, right) => self.binary(op, left, right),
            ExprKind::Ite(cond, yes, no) => {
                let [_, yes, no] = [cond, yes, no].map(|operand| self.value(operand));
                self.classes.join(yes, no)
            }
            ExprKind::Cast(arg) => {
                let value = self.value(arg);
                match value.class {
                    // `placement` makes the truncation of an exposed address arbitrary.
                    Some(_) if expr.ty.bits < self.input.pointer_bits => {
                        self.inspect(value);
                        Value { exposed: false, ..value.somewhere() }
                    }
                    Some(_) => value,
                    None => {
                        let at = value.at.map(|at| wrap(at.wrap(exprs.ty(arg)), expr.ty));
                        let fits = i128::from(value.bits) < 1 << (expr.ty.bits - 1);
                        Value { at, bits: if fits { value.bits } else { u64::MAX }, ..value }
                    }
                }
            }
            ExprKind::Cmp(_, left, right) => {
                // Comparisons with varying numbers can reveal an address.
                let (a, b) = (self.value(left), self.value(right));
                for (address, number) in [(a, b), (b, a)] {
                    if number.number && number.at.is_some_and(|at| at.modulus() != 0) {
                        self.inspect(address);
                    }
                }
                Value { bits: 1, ..any }
            }
            ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) | ExprKind::FloatCmp(..) => {
                exprs.operands(id).for_each(|operand| _ = self.value(operand));
                Value { bits: 1, ..any }
            }
            ExprKind::Float(_, _, left, right) => {
                let (a, b) = (self.value(left), self.value(right));
                Value { at: any.at, bits: any.bits, number: true, ..self.classes.join(a, b) }
            }
            ExprKind::FloatFn(_, _, arg)
            | ExprKind::FloatFromInt(_, arg)
            | ExprKind::FloatToInt(_, arg)
            | ExprKind::FloatToFloat(_, arg) => {
                Value { at: any.at, bits: any.bits, ..self.value(arg) }
            }
        }
    }

    fn pointer(&mut self, pointer: PointerExpr, ty: IntTy) -> Value {
        match pointer {
            PointerExpr::Address(object, offset) => {
                Value::pointer(self.classes.find(object.index()), offset)
            }
            PointerExpr::Expose(pointer) => {
                let value = self.value(pointer);
                Value { exposed: value.class.is_some(), displaced: false, ..value }
            }
            PointerExpr::Distance(left, right) => {
                let (left, right) = (self.value(left), self.value(right));
                self.classes.unify(left.class, right.class);
                Value { input: left.input || right.input, ..Value::any_number() }
            }
            PointerExpr::Offset { base, index, scale } => {
                let (mut base, index) = (self.value(base), self.value(index));
                if base.class.is_none() && index.exposed && self.has_reached(Phase::Settled) {
                    base.derived = self.classes.unify(base.derived, index.class);
                }
                // The index is read as signed, and its product with the scale does not wrap around.
                let steps = match index.class {
                    None => index.at.map(|at| wrap(at, ty)),
                    Some(_) => Some(Congruence::TOP),
                };
                let scale = Congruence::constant(scale.into());
                let at = base.at.zip(steps).map(|(at, steps)| at + steps * scale);
                let at = at.map(|at| if at.modulus() == 0 { wrap(at, ty) } else { bounded(at) });
                Value { at, bits: u64::MAX, displaced: false, ..base }
            }
        }
    }

    /// If `value` may be an address, records that the program inspects the bits of addresses in its
    /// class. Through a union, a program can do so without a cast.
    fn inspect(&mut self, value: Value) {
        if let Some(class) = value.class {
            self.classes.inspect(class);
        }
    }

    /// The abstract value of the integer operation `left op right`. The operation wraps around, and
    /// the result keeps the provenance of both operands.
    fn binary(&mut self, op: BinOp, left: ExprId, right: ExprId) -> Value {
        let exprs = &self.input.module.exprs;
        let (ty, constant) = (exprs.ty(left), exprs.as_const(right));
        let (a, b) = (self.value(left), self.value(right));
        let both = a.class.is_some() && b.class.is_some();
        let mut result = self.classes.join(a, b);
        result.input = a.input || b.input;
        result.displaced |= result.exposed && matches!(op, BinOp::Add | BinOp::Sub);
        result.was_displaced |= result.exposed && (op != BinOp::BitXor || constant.is_some());
        result.number = match (a.class, b.class) {
            (Some(_), None) => a.number,
            (None, Some(_)) => b.number,
            _ => result.number,
        };
        // The low bits of an address are no address, whether or not its offset is known yet.
        let is_residue =
            matches!(op, BinOp::BitAnd | BinOp::Rem) && matches!(constant, Some(0..MARGIN));
        let (Some(x), Some(y)) = (a.at, b.at) else {
            // An operand without a value yet may turn a subtraction into a difference of addresses.
            if result.class.is_none()
                || is_residue
                || op == BinOp::Sub && (both || !self.has_reached(Phase::Settled))
            {
                return Value::default();
            }
            return Value { at: None, bits: u64::MAX, ..result };
        };
        if !matches!(op, BinOp::Add | BinOp::Sub) {
            self.inspect(result);
        }
        let is_address = result.class.is_some();
        result.bits = match op {
            BinOp::BitAnd => a.bits & b.bits,
            BinOp::BitOr | BinOp::BitXor => a.bits | b.bits,
            BinOp::Rem if !ty.signed && matches!(constant, Some(1..MARGIN)) => {
                (constant.unwrap_or(1) as u64).next_power_of_two() - 1
            }
            _ => u64::MAX,
        };
        let at = match op {
            BinOp::Add if !both => x + y,
            BinOp::Sub if b.class.is_none() => x + -y,
            // A subtrahend that may be an address may also be an offset.
            BinOp::Sub if both && b.number && !self.is_pointer(right) => {
                result.number = true;
                Congruence::TOP
            }
            BinOp::Sub if both => return self.derived_number(result),
            BinOp::Sub if !self.has_reached(Phase::MinuendsKnown) => return Value::default(),
            BinOp::Mul if !is_address => x * y,
            BinOp::Shl if !is_address && matches!(constant, Some(0..32)) => {
                x * Congruence::constant(1 << constant.unwrap_or(0))
            }
            _ if is_address && is_residue => return self.derived_number(result),
            // A mask aligns the offset only as far as the object itself is aligned.
            BinOp::BitAnd if constant.is_some_and(|mask| mask != 0) => {
                self.depend_on(result.class);
                let align = result.class.map_or(16, |class| self.classes.get(class).align.min(16));
                let zeros = constant.unwrap_or(1).trailing_zeros().min(align.trailing_zeros());
                Congruence::new(1 << zeros, 0)
            }
            _ => Congruence::TOP,
        };
        Value { at: Some(wrap(at, ty)), ..result }
    }

    /// The abstract value of a number that is computed from `value` but is not an address, such as
    /// a difference of pointers. The result remembers the class that it derives from.
    fn derived_number(&mut self, value: Value) -> Value {
        let derived = self.classes.unify(value.derived, value.class);
        Value { derived, bits: value.bits, input: value.input, ..Value::any_number() }
    }
}

/// Reduces a congruence modulo 2^bits, to values that are read as signed.
fn wrap(at: Congruence, ty: IntTy) -> Congruence {
    bounded(at.wrap(IntTy { signed: true, ..ty }))
}

/// An abstract value that may have any bits but is not an address.
fn indeterminate() -> Value {
    Value { at: Some(Congruence::TOP), bits: u64::MAX, ..Value::default() }
}

/// One class for each declared object. A global object that is not initialised before the entry
/// function is defined outside the program.
fn declared_classes(input: &Input<'_>) -> Vec<Class> {
    let module = input.module;
    let mut classes = Vec::from_iter(module.objects.iter().map(|object| Class {
        align: object.align.max(1),
        external: object.scope == Scope::Global && !object.constant,
        has_table: object.table.is_some(),
        ..Class::default()
    }));
    for &at in &input.startup {
        if let Op::Store { addr, .. } | Op::Zero { addr, .. } = module.graph.edges[at].op
            && let Some((object, _)) = module.exprs.as_address(addr)
        {
            classes[object.index()].external = false;
        }
    }
    classes
}
