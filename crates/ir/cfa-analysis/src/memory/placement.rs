// SPDX-License-Identifier: Apache-2.0
//! Finds the expressions whose values depend on the placement of objects, which C leaves
//! unspecified.
//!
//! Copying an address, adding an offset, comparing or subtracting within one object and reading the
//! bits below the alignment are independent of the placement. Every other operation on an address
//! is a [`Dependence`], which the lowering over-approximates. Where the flow-insensitive points-to
//! analysis cannot separate addresses from other data, that is left to run time (`punning`).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cfa::ir::{BinOp, CmpOp, Edge, ExprKind, IntTy, Op, Span};
use cfa::{Check, ExprId, Fault, FuncId, MARGIN, ObjectOp, PointerExpr, VarId};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Input;
use super::bases::Bases;
use super::members::{Members, members};
use super::points_to::PointsTo;
use super::punning;
use super::reuse::{Reuse, Storage};

const ORDER: Observation = Observation::Unmodelled("order of addresses of different objects");
const DISTANCE: Observation = Observation::Unmodelled("distance of different objects");
const FRAME: Observation = Observation::Unmodelled("address of a local variable in another call");
const BITS: Observation = Observation::Unmodelled("bits of an address");
const GUESS: Observation = Observation::Unsupported("comparison of an address with an input");

/// How a placement-dependent value is over-approximated.
#[derive(Clone, Copy)]
pub enum Observation {
    /// The value is replaced by an arbitrary value on which no counterexample may rest. The text
    /// describes the value.
    Unmodelled(&'static str),
    /// The value is not over-approximated but unsupported, since later accesses would depend on the
    /// placement too. The text describes the value.
    Unsupported(&'static str),
    /// The bits of the mask are arbitrary in proofs. Counterexamples use the reference placement.
    Bits(i128),
    /// The expression rounds the address down by clearing the bits of `mask`, of which those of
    /// `unknown` exceed the alignment of the object.
    RoundedDown {
        /// The bits that are cleared.
        mask: i128,
        /// The cleared bits that depend on the placement of the object.
        unknown: i128,
    },
    /// The expression involves only low address bits that the object's alignment fixes, but the
    /// reference placement does not align the object that much. The operator is therefore applied
    /// to the offset within the object instead of the address.
    OnOffset {
        /// Whether the result is an address in the same object, and not a remainder.
        is_address: bool,
    },
}

/// Describes an expression whose value depends on where objects lie in memory, such as
/// `(uintptr_t)p % 1000`, and how to over-approximate it.
#[derive(Clone, Copy)]
pub struct Dependence {
    /// The operand that is an address.
    pub address: ExprId,
    /// What is over-approximated: `address` or the whole expression.
    pub part: ExprId,
    /// How `part` is over-approximated.
    pub observation: Observation,
    /// Whether `address` may also be a plain number, for which the expression stays exact.
    pub mixed: bool,
    /// Whether the expression is exact if its two operands point into the same object.
    pub relative: bool,
}

/// What verdicts assume about the placement.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assumption {
    /// No object lies at an address that the program gives as a number and compares pointers with,
    /// such as a sentinel `(void *)0xdeadbeef`.
    NoSentinel,
    /// Addresses are not reused. That is assumed only where no shadow state has the ends of lifetimes.
    NoReuse,
    /// Objects are not adjacent.
    NotAdjacent,
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Assumption::NoSentinel => "a pointer that is made from a number equals no address of an object",
            Assumption::NoReuse => {
                "no address reuse: a new object never gets the address of a freed or \
                 out-of-scope one, and realloc always moves; a local variable may keep its address from call to call"
            }
            Assumption::NotAdjacent => {
                "a pointer past the end of an object never equals a pointer to another object"
            }
        })
    }
}

/// The expressions and variables whose values may depend on where objects lie in memory, and the
/// assumptions made about that placement.
#[derive(Default)]
pub struct Dependences {
    /// The dependence that the outermost operator of an expression introduces.
    pub exprs: FxHashMap<ExprId, Dependence>,
    /// The variables that the outermost operator of an expression uses as integers, and that may hold
    /// bytes of an address.
    pub punned: FxHashMap<ExprId, Vec<VarId>>,
    /// The variables that may be loaded with an address of which a part is overwritten.
    pub torn: FxHashSet<VarId>,
    /// The tests for equality of two pointers that may point into different literals.
    pub literal_comparisons: BTreeSet<ExprId>,
    /// The tests for equality of two addresses of which one may have outlived its object, so that
    /// the object of the other may lie in the same place.
    pub stale_comparisons: BTreeSet<ExprId>,
    /// The addresses that have passed through an integer and may lie outside their objects. It is
    /// empty unless the program can learn where objects lie, and so aim at another object.
    pub straying: FxHashSet<ExprId>,
    /// Each assumption with the first source location that needs it.
    pub assumptions: BTreeMap<Assumption, Span>,
}

impl Dependences {
    /// Whether some dependences on the placement can be found only at run time, with shadow state.
    pub fn needs_shadows(&self) -> bool {
        !self.punned.is_empty() || !self.torn.is_empty() || !self.stale_comparisons.is_empty()
    }

    /// Copies the findings about `original` that later passes handle (punned variables and
    /// comparisons) to `image`, the expression that replaces it.
    pub fn extend_to(&mut self, original: ExprId, image: ExprId) {
        if let Some(vars) = self.punned.get(&original) {
            self.punned.insert(image, vars.clone());
        }
        for comparisons in [&mut self.literal_comparisons, &mut self.stale_comparisons] {
            if comparisons.contains(&original) {
                comparisons.insert(image);
            }
        }
    }
}

/// Finds the expressions on reachable edges whose values depend on where objects lie in memory.
/// `found` is the solved points-to analysis.
pub(super) fn dependences(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    bases: &Bases<'_>,
) -> Dependences {
    let reuse = Reuse::default();
    let follows_reuse = |id| reuse.may_precede(input, Storage::Heap, id);
    let exact_comparison = punning::exact_comparison(input, found, follows_reuse);
    let mut finder = DependenceFinder {
        input,
        members: members(input, found),
        found,
        reuse,
        by_copy: None,
        exact_comparison,
        punned_operands: Vec::new(),
        bases,
        span: Span { file: 0, start: 0, end: 0 },
        checks_alignment: false,
        seen: FixedBitSet::with_capacity(input.module.exprs.len()),
        result: Dependences::default(),
    };
    for (_, edge) in &input.edges {
        finder.edge(edge);
    }
    if finder.reveals_placement() {
        let escaping = input.environment.escaping.iter().map(|escape| escape.pointer);
        for id in std::mem::take(&mut finder.seen).ones().map(ExprId::new).chain(escaping) {
            if finder.is_address(id)
                && finder.found.value(id).was_displaced
                && finder.may_be_outside(id)
            {
                finder.result.straying.insert(id);
            }
        }
    }
    finder.result
}

struct DependenceFinder<'s, 'i, 'p> {
    input: &'s Input<'i>,
    found: &'s mut PointsTo<'p>,
    members: FxHashMap<usize, Members>,
    reuse: Reuse,
    /// The more precise points-to analysis of [`PointsTo::by_copy`], computed on first use. The
    /// inner `None` means that the program has no calls that would make it more precise.
    by_copy: Option<Option<PointsTo<'s>>>,
    /// The model of `memcmp`, if whether it finds a difference is independent of the placement; see
    /// [`punning::exact_comparison`].
    exact_comparison: Option<FuncId>,
    /// The operands of the current operator that may be numbers or bytes of addresses.
    punned_operands: Vec<ExprId>,
    bases: &'s Bases<'s>,
    /// The location of the current edge.
    span: Span,
    /// Whether the current edge is an alignment check. A misalignment in the reference placement
    /// suffices to violate such a check.
    checks_alignment: bool,
    seen: FixedBitSet,
    result: Dependences,
}

impl DependenceFinder<'_, '_, '_> {
    fn edge(&mut self, edge: &Edge) {
        self.span = edge.span;
        self.checks_alignment = matches!(
            edge.op.as_object(),
            Some(ObjectOp::Check(Check::Guard { fault: Fault::MisalignedAccess, .. }))
        );
        let func = self.input.module.graph.func(edge.src);
        match edge.op {
            Op::Load { var, addr, .. } => self.load(var, addr),
            Op::Assume { .. } if self.exact_comparison == Some(func) => return,
            Op::Assume { cond, .. } => {
                let dependence = self.fragment(cond);
                self.record(cond, dependence);
            }
            _ => {}
        }
        let mut todo = edge.op.operands();
        while let Some(id) = todo.pop() {
            if !self.seen.put(id.index()) {
                let dependence = self.dependence(id);
                self.record(id, dependence);
                todo.extend(self.input.module.exprs.operands(id));
            }
        }
    }

    /// Whether the program observes more of an address in an integer than its alignment.
    fn reveals_placement(&mut self) -> bool {
        self.result.exprs.values().any(|dependence| {
            matches!(dependence.observation, Observation::Unmodelled(_) | Observation::Bits(_))
                && self.found.value(dependence.address).exposed
        })
    }

    /// Whether an address may lie outside its object.
    fn may_be_outside(&mut self, address: ExprId) -> bool {
        let Some(class) = self.found.pointed(address) else { return false };
        let (Some(members), Some(at)) = (self.members.get(&class), self.found.value(address).at)
        else {
            return false;
        };
        let is_inside = |size: i128| (0..size).contains(&at.residue());
        let is_start = at.residue() == 0;
        at.modulus() != 0
            || !(is_start || members.sizes.iter().all(|size| size.is_some_and(is_inside)))
    }

    /// Records the placement `dependence` of the expression `id`, if any, and the variables in its
    /// operands that may hold bytes of an address through type punning.
    fn record(&mut self, id: ExprId, dependence: Option<Dependence>) {
        if let Some(dependence) = dependence {
            self.result.exprs.insert(id, dependence);
        }
        for operand in std::mem::take(&mut self.punned_operands) {
            for var in
                self.ask_precisely(|input, found| punning::punned_variables(input, found, operand))
            {
                let known = self.result.punned.entry(id).or_default();
                if !known.contains(&var) {
                    known.push(var);
                }
            }
        }
    }

    /// Puts `question` to the variant of the points-to analysis that keeps the most fields apart.
    fn ask_precisely<T>(&mut self, question: impl FnOnce(&Input<'_>, &mut PointsTo<'_>) -> T) -> T {
        match self.by_copy.get_or_insert_with(|| PointsTo::by_copy(self.input)) {
            Some(precise) if precise.converged => question(self.input, precise),
            _ => question(self.input, self.found),
        }
    }

    fn assume(&mut self, assumption: Assumption) {
        self.result.assumptions.entry(assumption).or_insert(self.span);
    }

    fn load(&mut self, var: VarId, addr: ExprId) {
        if self.input.module.vars[var.index()].ty.bits == self.input.pointer_bits
            && punning::may_be_torn(self.input, self.found, addr)
            && self.ask_precisely(|input, found| punning::may_be_torn(input, found, addr))
        {
            self.result.torn.insert(var);
        }
    }

    fn in_library(&self) -> bool {
        self.span.file as usize >= self.input.module.library
    }

    fn is_narrow(&self, id: ExprId) -> bool {
        self.input.module.exprs.ty(id).bits < self.input.pointer_bits
    }

    /// Whether an expression may be computed from an address.
    fn is_address(&mut self, id: ExprId) -> bool {
        self.found.pointed(id).is_some()
    }

    /// The mask of the bits of an address that are the same in every placement.
    fn aligned_bits(&mut self, address: ExprId) -> i128 {
        self.found
            .pointed(address)
            .map_or(0, |class| i128::from(self.found.classes.get(class).align) - 1)
    }

    /// Describes the expression `part` as depending on the placement through the operand `address`,
    /// to be over-approximated by `observation`. Returns `None` if the operand is not an address or
    /// a library model handles it as a pointer. An operand that is an address only by possible type
    /// punning is noted for run-time tracking instead.
    fn observe(
        &mut self,
        address: ExprId,
        part: ExprId,
        observation: Observation,
    ) -> Option<Dependence> {
        if !self.is_address(address) {
            return None;
        }
        let value = self.found.value(address);
        // Library models handle pointers correctly, but cannot tell an address from an integer.
        if self.in_library() && !value.exposed {
            if !self.found.is_pointer(address) {
                self.punned_operands.push(address);
            }
            return None;
        }
        // Without a conversion in the source, an address gets here only by type punning.
        let is_punned = value.number && (!value.exposed || self.is_narrow(address));
        if is_punned && !self.is_copied_address(address) {
            self.punned_operands.push(address);
            return None;
        }
        let mixed = value.number && !is_punned;
        Some(Dependence { address, part, observation, mixed, relative: false })
    }

    /// Whether an integer consists of bytes of an address, which only the bytewise copies of the
    /// C library have mixed with numbers.
    fn is_copied_address(&mut self, id: ExprId) -> bool {
        !self.found.is_pointer(id)
            && self
                .by_copy
                .get_or_insert_with(|| PointsTo::by_copy(self.input))
                .as_mut()
                .is_some_and(|found| {
                    let value = found.value(id);
                    value.class.is_some() && !value.number
                })
    }

    /// The placement dependence of the binary expression `id` on the first of `left` and `right`
    /// that is an address, if any. `how` says how to over-approximate `id`.
    fn observe_either(
        &mut self,
        id: ExprId,
        left: ExprId,
        right: ExprId,
        how: Observation,
    ) -> Option<Dependence> {
        match (self.observe(left, id, how), self.observe(right, id, how)) {
            (Some(first), Some(_)) => Some(Dependence { mixed: false, ..first }),
            (first, second) => first.or(second),
        }
    }

    /// The placement dependence of `id`, an ordering comparison or difference of the addresses
    /// `left` and `right`. If the operands may or may not point into the same object, the
    /// dependence is marked `relative`, so that their provenance decides at run time whether `id`
    /// is exact.
    fn observe_relation(
        &mut self,
        id: ExprId,
        left: ExprId,
        right: ExprId,
        how: Observation,
    ) -> Option<Dependence> {
        let class =
            self.found.pointed(left).filter(|&class| self.found.pointed(right) == Some(class));
        let exposed = self.found.value(left).exposed && self.found.value(right).exposed;
        let relative =
            class.and_then(|class| self.members.get(&class)).is_some_and(|class| class.several)
                && self.input.module.exprs.ty(left).bits == self.input.pointer_bits
                && self.input.module.exprs.is_total(id);
        // If lifetimes are checked, a local whose address outlives it is a new object in each call.
        let may_move = !self.input.environment.checks_lifetimes;
        if relative && exposed && may_move && class.is_some_and(|class| self.members[&class].moves)
        {
            self.assume(Assumption::NoReuse);
        }
        if relative
            && !self.in_library()
            && [left, right].iter().all(|&id| self.found.is_pointer(id))
        {
            let (address, part, observation) = (left, id, how);
            return Some(Dependence { address, part, observation, mixed: false, relative });
        }
        Some(Dependence { relative, ..self.observe_either(id, left, right, how)? })
    }

    /// The placement dependence of an operand whose whole value is used: proofs treat all bits of
    /// `address` above its object's alignment as arbitrary. `None` if there is no dependence.
    fn observe_bits(&mut self, address: ExprId) -> Option<Dependence> {
        let mask = !self.aligned_bits(address);
        self.observe(address, address, Observation::Bits(mask))
    }

    /// The placement dependence of a tested value `id` that is an address truncated to fewer bits
    /// than a pointer, as in `if ((char)p)`. `None` for other values.
    fn fragment(&mut self, id: ExprId) -> Option<Dependence> {
        // The lowest bytes may be fixed by an alignment that the type does not show.
        let how = if self.input.module.exprs.ty(id).bits
            < self.input.module.machine.pointer_bits.min(32)
        {
            BITS
        } else {
            Observation::Bits(-1)
        };
        if self.is_narrow(id) { self.observe(id, id, how) } else { None }
    }

    /// How the outermost operator of the expression `id` makes its value depend on where objects
    /// lie in memory; `None` if it does not.
    fn dependence(&mut self, id: ExprId) -> Option<Dependence> {
        match self.input.module.exprs.get(id).kind {
            ExprKind::Const(_) | ExprKind::Var(_) => None,
            ExprKind::Pointer(PointerExpr::Address(..) | PointerExpr::Expose(_)) => None,
            ExprKind::Pointer(PointerExpr::Distance(left, right)) => {
                self.binary(id, BinOp::Sub, left, right)
            }
            ExprKind::Pointer(PointerExpr::Offset { base, index, .. }) => {
                if !self.is_address(base) || !self.is_address(index) {
                    None
                } else if self.found.value(index).number {
                    // The index may be a number that shares storage with addresses.
                    self.punned_operands.push(index);
                    None
                } else {
                    self.observe(index, index, BITS)
                }
            }
            ExprKind::Cmp(CmpOp::Lt | CmpOp::Le, left, right) => {
                if self.is_order(left, right) {
                    // Converted to integers, the addresses of different objects have a defined
                    // order.
                    let exposed = self.found.value(left).exposed && self.found.value(right).exposed;
                    let is_realistic =
                        self.has_realistic_order(left) && self.has_realistic_order(right);
                    let how = match (self.found.pointed(left), self.found.pointed(right)) {
                        (Some(a), Some(b))
                            if a == b
                                && self.members.get(&a).is_some_and(|class| !class.several) =>
                        {
                            FRAME
                        }
                        (Some(_), Some(_)) if exposed && is_realistic => Observation::Bits(1),
                        (Some(_), Some(_)) => ORDER,
                        _ => BITS,
                    };
                    self.observe_relation(id, left, right, how)
                } else {
                    None
                }
            }
            ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right) if self.is_narrow(left) => {
                self.fragment(left).or_else(|| self.fragment(right))
            }
            ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right) => self.equality(id, left, right),
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                match (self.fragment(left), self.fragment(right)) {
                    (Some(_), Some(_)) => self.observe(left, id, BITS),
                    (first, second) => first.or(second),
                }
            }
            ExprKind::Not(arg) | ExprKind::Ite(arg, ..) => self.fragment(arg),
            ExprKind::Unary(_, arg) => self.observe_bits(arg),
            ExprKind::Cast(arg) => self.conversion(id, arg),
            ExprKind::Binary(op, left, right) => self.binary(id, op, left, right),
            ExprKind::Float(_, _, left, right) | ExprKind::FloatCmp(_, _, left, right) => {
                self.observe_either(id, left, right, BITS)
            }
            ExprKind::FloatFromInt(_, arg)
            | ExprKind::FloatToInt(_, arg)
            | ExprKind::FloatToFloat(_, arg)
            | ExprKind::FloatFn(_, _, arg) => self.observe(arg, arg, BITS),
        }
    }

    fn conversion(&mut self, id: ExprId, arg: ExprId) -> Option<Dependence> {
        let (from, to) = (self.input.module.exprs.ty(arg), self.input.module.exprs.ty(id));
        match (self.is_narrow(arg), self.is_narrow(id)) {
            (false, true) => self.observe_bits(arg),
            (true, true) if from.bits < to.bits => self.fragment(arg),
            // The real address may have fitted into the narrow type.
            (true, false) => {
                self.fragment(arg).map(|dependence| Dependence { part: id, ..dependence })
            }
            // Sign extension copies the highest bit of the address.
            (false, false) if from.signed && from.bits < to.bits => {
                self.observe(arg, id, Observation::Bits(-1 << from.bits))
            }
            _ => None,
        }
    }

    fn equality(&mut self, id: ExprId, left: ExprId, right: ExprId) -> Option<Dependence> {
        // A local ghost variable is compared only to learn which object a valid pointer has.
        let module = self.input.module;
        let is_local_ghost = |&id: &ExprId| match module.exprs.get(id).kind {
            ExprKind::Var(var) => {
                let var = &module.vars[var.index()];
                var.ghost && var.scope != cfa::Scope::Global
            }
            _ => false,
        };
        if [left, right].iter().any(is_local_ghost) {
            return None;
        }
        if let Some(&address) = self.found.guesses.get(&id).filter(|_| !self.in_library()) {
            let (part, observation) = (id, GUESS);
            return Some(Dependence { address, part, observation, mixed: false, relative: false });
        }
        let (a, b) = match (self.found.pointed(left), self.found.pointed(right)) {
            (Some(a), Some(b)) => (a, b),
            (Some(_), None) => return self.equality_with_number(id, left, right),
            (None, Some(_)) => return self.equality_with_number(id, right, left),
            (None, None) => return None,
        };
        if self.within_one(a, b, left, right) {
            return None;
        }
        if a == b && self.members.get(&a).is_some_and(|class| !class.several) {
            return self.observe_either(id, left, right, FRAME);
        }
        // `(uintptr_t)&a + 8` is `(uintptr_t)&b` in some placement.
        let are_adjacent = a == b && self.members.get(&a).is_some_and(|class| class.are_adjacent);
        if are_adjacent || self.has_left_object(left) || self.has_left_object(right) {
            return self.observe_relation(id, left, right, Observation::Bits(1));
        }
        if [a, b]
            .iter()
            .all(|class| self.members.get(class).is_some_and(|members| members.has_literal))
        {
            self.result.literal_comparisons.insert(id);
        }
        let (left, right) = (self.found.value(left), self.found.value(right));
        for ((one, value), (other, other_value)) in
            [((a, left), (b, right)), ((b, right), (a, left))]
        {
            let (Some(one), Some(other)) = (self.members.get(&one), self.members.get(&other))
            else {
                continue;
            };
            let shares_heap = one.freed && other.on_heap;
            let shares_stack = one.on_stack && other.on_stack;
            let may_be_end = value.at.is_some_and(|at| {
                at.modulus() != 0
                    || (at.residue() > 0
                        && one.sizes.iter().any(|size| size.is_none_or(|n| at.contains(n))))
            });
            if shares_heap {
                self.note_reuse(id, Storage::Heap, value.exposed);
            }
            if shares_stack {
                self.note_reuse(id, Storage::Stack, value.exposed);
            }
            if may_be_end && other_value.at.is_some_and(|at| at.contains(0)) {
                self.assume(Assumption::NotAdjacent);
            }
        }
        None
    }

    /// Notes that the test for equality `id` compares two addresses in `storage`, of which one may
    /// have outlived its object. `is_integer` says whether the program has converted that one.
    ///
    /// A pointer to a dead object is indeterminate (C17 6.2.4p2), so its comparison is worth shadow
    /// state only if lifetimes are checked anyway. The analyses of threads have no such state.
    fn note_reuse(&mut self, id: ExprId, storage: Storage, is_integer: bool) {
        if !self.reuse.may_precede(self.input, storage, id) {
            return;
        }
        let is_on_heap = storage == Storage::Heap;
        let is_tracked = self.input.environment.checks_lifetimes || is_integer && is_on_heap;
        if is_tracked && !self.input.module.has_threads() {
            self.result.stale_comparisons.insert(id);
        } else if is_integer || is_on_heap {
            self.assume(Assumption::NoReuse);
        }
    }

    /// Whether `address` is an integer that arithmetic may have taken out of its object.
    fn has_left_object(&mut self, address: ExprId) -> bool {
        self.found.value(address).displaced && self.may_be_outside(address)
    }

    /// Whether a real process can order `address` among other objects as the reference placement
    /// does. That placement has no stack, and its objects lie further apart than real ones.
    fn has_realistic_order(&mut self, address: ExprId) -> bool {
        let members = self.found.pointed(address).and_then(|class| self.members.get(&class));
        !members.is_some_and(|members| members.on_stack) && !self.has_left_object(address)
    }

    /// The dependence of `id`, a test for equality of `address` and `number`, on the placement. An
    /// object may lie anywhere except in the first and last page.
    fn equality_with_number(
        &mut self,
        id: ExprId,
        address: ExprId,
        number: ExprId,
    ) -> Option<Dependence> {
        let value = self.found.value(number);
        let is_marginal =
            value.at.is_some_and(|at| at.modulus() == 0 && at.residue().abs() <= MARGIN);
        if !value.number || is_marginal {
            return None;
        }
        // A number of pointer type is a sentinel, which the program expects no object to have.
        let is_exposed = self.found.value(address).exposed;
        if !is_exposed && !self.found.is_pointer(address) {
            self.punned_operands.push(address);
            return None;
        }
        if self.input.module.pointers.contains(&number) || !is_exposed {
            self.assume(Assumption::NoSentinel);
            return None;
        }
        self.observe(address, id, Observation::Bits(1))
    }

    fn within_one(&mut self, a: usize, b: usize, left: ExprId, right: ExprId) -> bool {
        // Library models relate pointers to different objects only to choose a direction of copying.
        if self.in_library() && [left, right].iter().all(|id| self.found.is_pointer(*id)) {
            return true;
        }
        if a != b {
            return false;
        }
        let exposed = self.found.value(left).exposed || self.found.value(right).exposed;
        if self.members.get(&a).is_some_and(|class| !(class.several || class.moves && exposed)) {
            return true;
        }
        self.bases.same_object(self.input, self.found, left, right)
    }

    /// Whether the order of two values depends on the placement.
    fn is_order(&mut self, left: ExprId, right: ExprId) -> bool {
        let number = match (self.found.pointed(left), self.found.pointed(right)) {
            (None, None) => return false,
            _ if self.is_narrow(left) => return true,
            (Some(a), Some(b)) => return !self.within_one(a, b, left, right),
            (Some(_), None) => right,
            (None, Some(_)) => left,
        };
        let ty = self.input.module.exprs.ty(number);
        let Some(number) = self.input.module.exprs.as_const(number) else { return true };
        // Objects lie in the lower half of a 64-bit address space, but in both halves of a 32-bit
        // one.
        IntTy { signed: true, ..ty }.wrap(number).abs() > MARGIN || (ty.signed && ty.bits <= 32)
    }

    fn binary(&mut self, id: ExprId, op: BinOp, left: ExprId, right: ExprId) -> Option<Dependence> {
        let classes = (self.found.pointed(left), self.found.pointed(right));
        if let (BinOp::Sub, (Some(a), Some(b))) = (op, classes) {
            return if self.within_one(a, b, left, right) {
                None
            } else {
                self.observe_relation(id, left, right, DISTANCE)
            };
        }
        let (address, other) = match (self.is_address(left), self.is_address(right)) {
            (false, false) => return None,
            (true, false) => (left, right),
            (false, true) => (right, left),
            (true, true) => return self.two_addresses(id, op, left, right),
        };
        let ty = self.input.module.exprs.ty(id);
        let (aligned, tag) = (self.aligned_bits(address), self.found.value(other).bits.into());
        let constant = self
            .input
            .module
            .exprs
            .as_const(other)
            .map(|value| IntTy { signed: true, ..ty }.wrap(value));
        match (op, constant) {
            (BinOp::Add, _) => None,
            (BinOp::Sub, _) if address == left => None,
            (BinOp::Shl | BinOp::Shr | BinOp::BitAnd | BinOp::BitOr, _)
                if self.is_packed(address) =>
            {
                None
            }
            (BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor, _) if tag & !aligned == 0 => {
                self.below_alignment(id, address, tag, op != BinOp::BitAnd)
            }
            (BinOp::BitAnd, Some(mask)) if !mask & !aligned == 0 => {
                self.below_alignment(id, address, !mask, true)
            }
            (BinOp::BitAnd, _) if self.checks_alignment => self.observe_bits(address),
            (BinOp::BitAnd, Some(mask @ -4096..=-1)) => self.observe(
                address,
                id,
                Observation::RoundedDown { mask: !mask, unknown: !mask & !aligned },
            ),
            (BinOp::Rem, Some(by @ 1..))
                if address == left && !ty.signed && (aligned + 1) % by == 0 =>
            {
                self.below_alignment(id, address, by - 1, false)
            }
            // The address may have been rounded up before, as in a pool.
            (BinOp::BitAnd, Some(1 | 3 | 7 | 15)) => self.observe_bits(address),
            (BinOp::Rem, Some(2 | 4 | 8 | 16)) if address == left => self.observe_bits(address),
            (BinOp::Sub | BinOp::BitXor, _) => self.observe_bits(address),
            _ => self.observe(address, address, BITS),
        }
    }

    /// The placement dependence of the expression `id`, which uses only the low `bits` (a mask) of
    /// `address` that the object's alignment fixes. There is one only for allocated objects and
    /// masks above 15, since the reference placement aligns allocations to 16 bytes. `is_address`
    /// says whether the result is an address and not a remainder.
    fn below_alignment(
        &mut self,
        id: ExprId,
        address: ExprId,
        bits: i128,
        is_address: bool,
    ) -> Option<Dependence> {
        let class = self.found.pointed(address)?;
        if bits < 16 || !self.found.classes.get(class).allocated {
            return None;
        }
        self.observe(address, id, Observation::OnOffset { is_address })
    }

    fn two_addresses(
        &mut self,
        id: ExprId,
        op: BinOp,
        left: ExprId,
        right: ExprId,
    ) -> Option<Dependence> {
        match op {
            // One summand may be a number that shares storage with addresses.
            BinOp::Add if self.found.value(right).number || self.found.value(left).number => {
                self.punned_operands.extend([left, right]);
                None
            }
            BinOp::Add | BinOp::BitXor => {
                self.observe_either(id, left, right, Observation::Bits(-1))
            }
            BinOp::BitOr if self.is_packed(left) && self.is_packed(right) => None,
            _ => self.observe_either(id, left, right, BITS),
        }
    }

    /// Whether an address is one member of a wider union that is held in a single variable. Shifts
    /// and masks select the members.
    fn is_packed(&mut self, address: ExprId) -> bool {
        self.input.module.exprs.ty(address).bits > self.input.pointer_bits
            && !self.found.value(address).exposed
    }
}
