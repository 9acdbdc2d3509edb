// SPDX-License-Identifier: Apache-2.0
//! What complete iterations and their callees write, in terms of the state at the entry of the loop.
//!
//! This is a points-to analysis that is context-sensitive and flow-insensitive, and whose objects are
//! symbolic: "what `s->next` points to when the loop is entered". It needs no knowledge of callers.
//! It ignores that a write through one base may change a pointer that is read through another, so
//! the emitted code must assert that such bases differ.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{
    AllocKind, ExprId, ExprKind, FuncId, HavocOrigin, IntTy, Module, ObjectId, ObjectOp, Op,
    PointerExpr, Role, Scope, VarId,
};

use super::code::Code;
use super::stores::Stores;

/// The most pointers that are followed from a variable to an object.
const MAX_LINKS: usize = 3;
/// The most objects that a pointer is known to point into.
const MAX_BASES: usize = 8;
/// The most calling contexts of one loop.
const MAX_CONTEXTS: usize = 2000;

/// A pointer from which others are derived.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Base {
    /// The start of a declared object.
    Object(ObjectId),
    /// The value of a variable at the entry of the loop.
    Value(VarId),
    /// The pointer that is then stored at a distance in bytes from another one.
    Loaded(Box<Base>, i64),
    /// The pointer `holder[index]`, where the loop changes neither the array nor the variable.
    Element { holder: Box<Base>, index: VarId },
    /// The objects that an iteration allocates on the stack for a variable.
    Allocated(VarId),
}

impl Base {
    /// The bases in whose objects the pointers are stored that lead to this one.
    pub(super) fn holders(&self) -> Vec<&Base> {
        let (Base::Loaded(holder, _) | Base::Element { holder, .. }) = self else {
            return Vec::new();
        };
        [vec![&**holder], holder.holders()].concat()
    }
}

/// The values of a pointer.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Values {
    /// The distance in bytes from each base; `None` if it varies.
    pub(super) offsets: BTreeMap<Base, Option<i64>>,
    pub(super) may_be_null: bool,
    /// Whether it may have any value.
    pub(super) is_unknown: bool,
}

impl Values {
    const NULL: Self = Self { offsets: BTreeMap::new(), may_be_null: true, is_unknown: false };
    const UNKNOWN: Self = Self { offsets: BTreeMap::new(), may_be_null: true, is_unknown: true };

    fn at(base: Base, offset: i64) -> Self {
        Self { offsets: [(base, Some(offset))].into(), ..Self::default() }
    }

    /// Adds the `other` values; returns whether any is new.
    fn join(&mut self, other: &Self) -> bool {
        let before = self.clone();
        self.may_be_null |= other.may_be_null;
        for (base, offset) in &other.offsets {
            let known = self.offsets.entry(base.clone()).or_insert(*offset);
            if known != offset {
                *known = None;
            }
        }
        if self.is_unknown || other.is_unknown || self.offsets.len() > MAX_BASES {
            *self = Self::UNKNOWN;
        }
        *self != before
    }
}

/// A part of the object of a base. Bounds are in bytes from the base; the end is excluded.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Extent {
    Whole,
    /// An array that stores are only guessed to stay in.
    Array(i64, i64),
    Bytes(i64, i64),
}

impl Extent {
    pub(super) fn bounds(self) -> (i64, i64) {
        match self {
            Self::Whole => (i64::MIN, i64::MAX),
            Self::Array(start, end) | Self::Bytes(start, end) => (start, end),
        }
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        self.bounds().0 < other.bounds().1 && other.bounds().0 < self.bounds().1
    }
}

/// The writes to one variable or extent.
#[derive(Default)]
pub(super) struct Target {
    pub(super) values: Values,
    /// The indices of the loop's edges that make the writes, themselves or by a call.
    pub(super) causes: BTreeSet<usize>,
    pub(super) is_written_by_callee: bool,
    /// Whether a pointer other than null is stored.
    pub(super) holds_pointer: bool,
}

/// All that outlives the complete iteration which writes it, except for `errno`.
#[derive(Default)]
pub(super) struct Frame {
    pub(super) variables: BTreeMap<VarId, Target>,
    pub(super) memory: BTreeMap<Base, BTreeMap<Extent, Target>>,
}

impl Frame {
    /// Fails with the reason if the target of a write is unknown.
    pub(super) fn of(code: &Code<'_>, stores: &Stores) -> Result<Self, String> {
        let program = code.site.program;
        let mut analysis = Analysis {
            code,
            stores,
            module: &program.checked.module,
            contexts: vec![Context { func: code.site.statement.func, caller: LOOP, cause: None }],
            callees: BTreeMap::new(),
            values: BTreeMap::new(),
            frame: Self::default(),
            has_changed: true,
        };
        while std::mem::take(&mut analysis.has_changed) {
            analysis.round()?;
        }
        // Early rounds also record the first places of pointers that turn out to move.
        for target in analysis.frame.memory.values_mut().flat_map(BTreeMap::values_mut) {
            target.causes.clear();
        }
        analysis.round()?;
        let mut frame = std::mem::take(&mut analysis.frame);
        for targets in frame.memory.values_mut() {
            targets.retain(|_, target| !target.causes.is_empty());
        }
        let is_constant =
            |base: &Base| matches!(base, Base::Object(id) if program.object(*id).constant);
        frame.memory.retain(|base, _| analysis.is_older(base) && !is_constant(base));
        Ok(frame)
    }

    /// The writes that may change a part of the object of `base`.
    pub(super) fn overlapping(
        &self,
        base: &Base,
        part: Extent,
    ) -> impl Iterator<Item = (&Extent, &Target)> {
        self.memory.get(base).into_iter().flatten().filter(move |(other, _)| other.overlaps(part))
    }
}

/// The variable that an index consists of, apart from the conversion that C applies to it.
fn widened_variable(exprs: &cfa::Exprs, index: ExprId) -> Option<VarId> {
    match exprs.get(index).kind {
        ExprKind::Var(var) => Some(var),
        ExprKind::Cast(operand)
            if let ExprKind::Var(var) = exprs.get(operand).kind
                && exprs.ty(operand).bits <= exprs.ty(index).bits =>
        {
            Some(var)
        }
        _ => None,
    }
}

/// The index of the context of the loop itself, which also has the global variables.
const LOOP: usize = 0;

/// The loop, or a function as it is called along one chain of calls.
#[derive(Clone, Copy)]
struct Context {
    func: FuncId,
    caller: usize,
    /// The edge of the loop with which the chain begins.
    cause: Option<usize>,
}

/// An edge in a context.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    context: usize,
    edge: usize,
}

struct Analysis<'a> {
    code: &'a Code<'a>,
    stores: &'a Stores,
    module: &'a Module,
    contexts: Vec<Context>,
    /// The context that each call enters.
    callees: BTreeMap<Point, usize>,
    /// The values of the variables in each context.
    values: BTreeMap<(usize, VarId), Values>,
    frame: Frame,
    has_changed: bool,
}

impl Analysis<'_> {
    /// Applies each edge in each context once.
    fn round(&mut self) -> Result<(), String> {
        let Code { functions, edges, .. } = self.code;
        for context in 0..MAX_CONTEXTS {
            let Some(&Context { func, .. }) = self.contexts.get(context) else { return Ok(()) };
            let edges = if context == LOOP { edges } else { self.code.edges_of(func) };
            for &edge in edges {
                self.apply(Point { context, edge }, &functions.edges[edge].op)?;
            }
        }
        Err("the loop makes too many calls".to_owned())
    }

    /// Whether the object of a base exists before the loop.
    fn is_older(&self, base: &Base) -> bool {
        match base {
            Base::Object(object) => self.code.site.object_outlives_iteration(object.index()),
            Base::Value(_) | Base::Loaded(..) | Base::Element { .. } => true,
            Base::Allocated(_) => false,
        }
    }

    fn is_global(&self, var: VarId) -> bool {
        self.module.vars[var.index()].scope == Scope::Global
    }

    fn variable(&mut self, context: usize, var: VarId) -> &mut Values {
        let (code, is_global) = (self.code, self.is_global(var));
        self.values.entry((if is_global { LOOP } else { context }, var)).or_insert_with(|| {
            let has_first_value = if is_global {
                code.site.outlives_iteration(var)
            } else {
                context == LOOP && code.is_live(var, &code.edges)
            };
            if has_first_value { Values::at(Base::Value(var), 0) } else { Values::default() }
        })
    }

    fn evaluate(&mut self, context: usize, expr: ExprId) -> Values {
        let exprs = &self.module.exprs;
        if exprs.ty(expr).bits != self.code.site.program.machine.size_type().bits {
            return Values::UNKNOWN;
        }
        match exprs.get(expr).kind {
            ExprKind::Const(0) => Values::NULL,
            ExprKind::Var(var) => self.variable(context, var).clone(),
            ExprKind::Ite(_, yes, no) => {
                let mut values = self.evaluate(context, yes);
                values.join(&self.evaluate(context, no));
                values
            }
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                Values::at(Base::Object(object), offset)
            }
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) => {
                let bytes = self.constant(index).and_then(|index| index.checked_mul(scale));
                let mut values = self.evaluate(context, base);
                for offset in values.offsets.values_mut() {
                    *offset = offset.and_then(|offset| offset.checked_add(bytes?));
                }
                values
            }
            _ => Values::UNKNOWN,
        }
    }

    fn constant(&self, expr: ExprId) -> Option<i64> {
        let signed = IntTy { signed: true, ..self.module.exprs.ty(expr) };
        signed.wrap(self.module.exprs.as_const(expr)?).try_into().ok()
    }

    fn is_pointer(&self, expr: ExprId) -> bool {
        match self.module.exprs.get(expr).kind {
            ExprKind::Var(var) => self.code.site.facts.is_pointer(var),
            ExprKind::Ite(_, yes, no) => self.is_pointer(yes) || self.is_pointer(no),
            ExprKind::Pointer(PointerExpr::Address(..) | PointerExpr::Offset { .. }) => true,
            _ => false,
        }
    }

    fn apply(&mut self, at: Point, op: &Op) -> Result<(), String> {
        let allocates = || Err("the loop allocates or frees memory".to_owned());
        let result = match *op {
            Op::Skip | Op::Assume { .. } | Op::Unsupported { .. } => return Ok(()),
            Op::Assign { value, .. } => self.evaluate(at.context, value),
            Op::Havoc { origin: HavocOrigin::Uninitialised, .. } => Values::default(),
            Op::Havoc { .. } => Values::UNKNOWN,
            Op::Call { callee, ref args, .. } => self.call(at, callee, args),
            Op::Load { var, addr, .. } => self.load(at, addr, self.module.vars[var.index()].ty),
            Op::Alloc { var, kind: AllocKind::Stack | AllocKind::VariableLength, .. } => {
                Values::at(Base::Allocated(var), 0)
            }
            Op::Alloc { .. } | Op::Free { .. } => return allocates(),
            Op::Store { addr, value, .. } => {
                let size = i64::from(self.module.exprs.ty(value).bits / 8);
                let values = self.evaluate(at.context, value);
                return self.store(at, addr, Some(size), &values, self.is_pointer(value));
            }
            Op::Zero { addr, size, .. } => {
                return self.store(at, addr, self.constant(size), &Values::NULL, false);
            }
            Op::Object(ref op) => match **op {
                ObjectOp::Check(_) | ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_) => {
                    return Ok(());
                }
                ObjectOp::Copy { to, size, .. } | ObjectOp::Fill { to, size, .. } => {
                    return self.store(at, to, self.constant(size), &Values::UNKNOWN, false);
                }
                ObjectOp::Query { .. } => Values::UNKNOWN,
                ObjectOp::Close(_) => return allocates(),
                ObjectOp::When(_, ref op) | ObjectOp::UnlessSameObject(_, ref op) => {
                    return self.apply(at, op);
                }
            },
        };
        let Some(var) = op.written() else { return Ok(()) };
        self.has_changed |= self.variable(at.context, var).join(&result);
        // Callees, even recursive ones, write the locals of other activations.
        if (at.context == LOOP || self.is_global(var))
            && self.code.site.outlives_iteration(var)
            && self.module.vars[var.index()].role != Role::Errno
        {
            self.has_changed |= !self.frame.variables.contains_key(&var);
            let target = self.frame.variables.entry(var).or_default();
            target.values.join(&result);
            target.is_written_by_callee |= at.context != LOOP;
        }
        Ok(())
    }

    /// Passes the arguments of a call, and returns its results.
    fn call(&mut self, at: Point, func: FuncId, args: &[ExprId]) -> Values {
        let contexts = &mut self.contexts;
        let callee = *self.callees.entry(at).or_insert_with(|| {
            // A recursive call shares the context of the active one.
            let chain = std::iter::successors(Some(at.context), |&it| Some(contexts[it].caller));
            let active = chain.take_while(|&it| it != LOOP).find(|&it| contexts[it].func == func);
            active.unwrap_or_else(|| {
                let cause = contexts[at.context].cause.or(Some(at.edge));
                contexts.push(Context { func, caller: at.context, cause });
                contexts.len() - 1
            })
        });
        let function = &self.module.funcs[func.index()];
        for (&param, &arg) in function.params.iter().zip(args) {
            let values = self.evaluate(at.context, arg);
            self.has_changed |= self.variable(callee, param).join(&values);
        }
        function.ret.map_or(Values::UNKNOWN, |ret| self.variable(callee, ret).clone())
    }

    /// The base that a load from `address` yields, if that has the form `&rows[i]` and is the same in
    /// each iteration.
    fn element(&mut self, context: usize, address: ExprId) -> Option<Base> {
        let exprs = &self.module.exprs;
        let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) = exprs.get(address).kind
        else {
            return None;
        };
        let is_word = exprs.ty(index).bits == exprs.ty(address).bits;
        let index = widened_variable(exprs, index).filter(|_| is_word)?;
        let is_fixed = (context == LOOP || self.is_global(index))
            && self.code.site.outlives_iteration(index)
            && !self.frame.variables.contains_key(&index);
        let mut holders = self.evaluate(context, base).offsets;
        let (holder, offset) = holders.pop_first()?;
        let is_array = holders.is_empty()
            && offset == Some(0)
            && scale == i64::from(exprs.ty(address).bits / 8);
        let is_unchanged = self.is_older(&holder) && !self.frame.memory.contains_key(&holder);
        (is_fixed && is_array && is_unchanged && holder.holders().len() < MAX_LINKS)
            .then(|| Base::Element { holder: holder.into(), index })
    }

    fn load(&mut self, at: Point, address: ExprId, ty: IntTy) -> Values {
        if ty.bits == self.module.exprs.ty(address).bits
            && let Some(element) = self.element(at.context, address)
        {
            return Values::at(element, 0);
        }
        let (address, mut values) = (self.evaluate(at.context, address), Values::default());
        if address.is_unknown {
            return Values::UNKNOWN;
        }
        for (base, offset) in address.offsets {
            let Some(start) = offset.filter(|_| base.holders().len() < MAX_LINKS) else {
                return Values::UNKNOWN;
            };
            let cell = Extent::Bytes(start, start.saturating_add((ty.bits / 8).into()));
            for (extent, target) in self.frame.overlapping(&base, cell) {
                if *extent != cell {
                    return Values::UNKNOWN;
                }
                values.join(&target.values);
            }
            if self.is_older(&base) {
                values.join(&Values::at(Base::Loaded(base.into(), start), 0));
            }
        }
        values
    }

    fn store(
        &mut self,
        at: Point,
        address: ExprId,
        size: Option<i64>,
        values: &Values,
        is_pointer: bool,
    ) -> Result<(), String> {
        let address = self.evaluate(at.context, address);
        let cause = self.contexts[at.context].cause.unwrap_or(at.edge);
        if address.is_unknown {
            let location = self.code.site.program.location(self.code.functions.edges[cause].span);
            return Err(format!(
                "the object that is written at {location} may change between iterations"
            ));
        }
        let array = self.stores.get(&cause).and_then(|store| store.array.as_ref());
        for (base, offset) in address.offsets {
            let extent = match (offset, size, array) {
                (Some(start), Some(size @ 1..), _) => {
                    Extent::Bytes(start, start.saturating_add(size))
                }
                (.., Some((guess, bytes))) if *guess == base => {
                    Extent::Array(bytes.start, bytes.end)
                }
                _ => Extent::Whole,
            };
            let target = self.frame.memory.entry(base).or_default().entry(extent).or_default();
            self.has_changed |= target.values.join(values);
            self.has_changed |= target.causes.insert(cause);
            target.is_written_by_callee |= at.context != LOOP;
            target.holds_pointer |= is_pointer;
        }
        Ok(())
    }
}
