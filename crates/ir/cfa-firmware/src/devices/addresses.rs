// SPDX-License-Identifier: Apache-2.0
//! The objects whose addresses each value is made of, by a flow-insensitive analysis of variables and members.
//!
//! ```c
//! uint32_t whole = (uint32_t)frame + 4;   // it still has the object `frame`
//! uint32_t part = whole / 4 * 3;          // it has none, but a device may find `frame` from it
//! ```
//!
//! The points-to analysis works on whole regions, and so takes each number for any address that may be stored beside it.
//! So does this one where an offset is not constant, as in `uart->buffer[i]` beside `uart->callback`. In a program with a
//! shared `memcpy` that soon includes all data. Such origins are therefore kept apart, as *suspects*.

use std::collections::BTreeMap;

use cfa::{
    BinOp, Construct, Edge, ExprId, ExprKind, HavocOrigin, MARGIN, Module, ObjectOp, Op,
    PointerExpr, Span, VarId,
};
use cfa_analysis::memory::{Offset, Provenance};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// A set of abstract objects, as indices into [`Provenance::objects`].
pub(crate) type Objects = FixedBitSet;

/// The objects whose addresses a value may be made of.
#[derive(Clone, Default)]
pub(crate) struct Origins {
    /// The objects to which the value may be a pointer.
    pointers: Objects,
    /// The objects whose addresses the value may hold as an integer.
    integers: Objects,
    /// The functions whose addresses the value may hold, where the only evidence is the load of a
    /// pointer from an unknown place.
    guessed: Objects,
    /// The objects from whose addresses the value may be computed, other than as a pointer or a
    /// whole address.
    pub(crate) parts: Objects,
    /// The objects of whose addresses the value may contain bytes, where the only evidence is a
    /// load from an unknown place.
    pub(crate) suspects: Objects,
}

impl Origins {
    /// The objects whose whole address the value may hold.
    pub(crate) fn whole(&self) -> Objects {
        &self.known() | &self.guessed
    }

    /// The objects whose whole address the value may hold, without the `guessed` ones.
    fn known(&self) -> Objects {
        &self.pointers | &self.integers
    }

    pub(crate) fn all(&self) -> Objects {
        &self.whole() | &self.parts
    }

    /// The origins of a value that is computed from this one and no longer refers to an object.
    pub(crate) fn as_parts(&self) -> Self {
        let (parts, suspects) = (&self.known() | &self.parts, &self.suspects | &self.guessed);
        Self { parts, suspects, ..Self::default() }
    }

    /// Moves the `functions` to `suspects` if the value may also refer to other objects. The value
    /// is then more likely the address of a buffer that is stored beside callbacks.
    pub(crate) fn suspect_code_among_data(&mut self, functions: &Objects) {
        if !self.whole().is_subset(functions) {
            self.suspects.union_with(&(&self.whole() & functions));
            for whole in [&mut self.pointers, &mut self.integers, &mut self.guessed] {
                whole.difference_with(functions);
            }
        }
    }

    fn as_integer(&self) -> Self {
        Self { pointers: Objects::new(), integers: self.known(), ..self.clone() }
    }

    fn is_empty(&self) -> bool {
        [&self.pointers, &self.integers, &self.guessed, &self.parts, &self.suspects]
            .iter()
            .all(|it| it.is_clear())
    }

    /// Adds the origins in `other`. Returns whether `self` has grown.
    fn join(&mut self, other: &Self) -> bool {
        let mut has_grown = false;
        for (own, new) in [
            (&mut self.pointers, &other.pointers),
            (&mut self.integers, &other.integers),
            (&mut self.guessed, &other.guessed),
            (&mut self.parts, &other.parts),
            (&mut self.suspects, &other.suspects),
        ] {
            if !new.is_subset(own) {
                own.union_with(new);
                has_grown = true;
            }
        }
        has_grown
    }
}

/// The bytes of an object that a load or a store accesses.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Member {
    /// The offset of the accessed bytes in the object, if it is constant.
    offset: Option<i128>,
    bytes: i128,
    /// Whether the access is a step of a copy, which converts nothing.
    is_copy: bool,
}

impl Member {
    /// Whether two members of one object may share a byte.
    pub(crate) fn may_overlap(self, other: Self) -> bool {
        let offsets = self.offset.zip(other.offset);
        offsets.is_none_or(|(own, its)| own < its + other.bytes && its < own + self.bytes)
    }

    /// The origins that a load of this member gets from a store of `value` to the member `stored`.
    fn read(self, stored: Self, value: &Origins) -> Origins {
        if !self.may_overlap(stored) {
            return Origins::default();
        }
        if self.is_copy {
            return value.clone();
        }
        if self.bytes < stored.bytes { value.as_parts() } else { value.as_integer() }
    }
}

/// The objects that a device can reach from an address that it is given.
#[derive(Clone, Default)]
pub(crate) struct Found {
    pub(crate) possible: Objects,
    /// The objects that the device certainly reaches: a subset of all that it may reach.
    pub(crate) certain: Objects,
}

/// The objects whose addresses are stored in an abstract object, wholly or in part.
#[derive(Clone, Default)]
struct Contents {
    found: Found,
    /// The objects whose addresses are only suspected to be stored (see [`Origins::suspects`]), and
    /// perhaps others.
    suspected: Objects,
}

/// A flow-insensitive analysis that computes the [`Origins`] of the values of a module, in order to
/// find the objects whose addresses may be stored to a device.
pub(crate) struct Addresses<'m> {
    module: &'m Module,
    pub(crate) provenance: &'m Provenance,
    /// The objects that are functions.
    pub(crate) functions: Objects,
    /// The objects that a `volatile` lvalue may designate.
    pub(crate) volatile: Objects,
    /// Whether each variable is a pointer, by variable index.
    is_pointer: Vec<bool>,
    variables: FxHashMap<VarId, Origins>,
    /// For each source span, the origins of the values that are assigned or passed there. The
    /// origins of the result of inline assembly or of a function without a body are computed from
    /// this map.
    operands: FxHashMap<Span, Origins>,
    /// The calls through pointers.
    indirect_calls: FxHashSet<Span>,
    members: FxHashMap<usize, BTreeMap<Member, Origins>>,
    /// The number of the current pass over the edges.
    round: u32,
    /// For each abstract object, the last pass over the edges in which the origins of one of its
    /// members have grown.
    grown_in: Vec<u32>,
    /// The addresses that each abstract object holds, by object index.
    contents: Vec<Contents>,
}

impl<'m> Addresses<'m> {
    /// Computes the origins of all values of `module`, which must have regions and expanded copies.
    /// `original` is the module that still has the stores which the program never reads. `passed`
    /// has the arguments of the functions without a body, each with the span of its call, and
    /// `volatile` has the addresses of the `volatile` lvalues.
    pub(crate) fn new(
        module: &'m Module,
        original: &Module,
        provenance: &'m Provenance,
        passed: &[(Span, ExprId)],
        volatile: &FxHashSet<ExprId>,
    ) -> Self {
        let (variables, operands, members) = Default::default();
        let contents = vec![Contents::default(); provenance.objects.len()];
        let is_function = |&it: &usize| {
            provenance.objects[it].declared.is_some_and(|id| module.objects[id.index()].size == 0)
        };
        let functions = (0..provenance.objects.len()).filter(is_function).collect();
        let is_pointer = module.pointer_variables();
        let last_cases = module
            .graph
            .edges
            .iter()
            .filter(|edge| edge.op == Op::Unsupported { construct: Construct::InvalidCallee });
        let indirect_calls = last_cases.map(|edge| edge.span).collect();
        let mut this = Self {
            module,
            provenance,
            functions,
            volatile: volatile
                .iter()
                .flat_map(|&it| Vec::from_iter(provenance.value(module, it).objects()))
                .collect(),
            is_pointer,
            variables,
            operands,
            indirect_calls,
            members,
            round: 0,
            grown_in: vec![0; provenance.objects.len()],
            contents,
        };
        let (edges, first_generated) = (module.reachable_edges(), original.graph.edges.len());
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            this.round += 1;
            for &(span, argument) in passed {
                has_grown |= this.note_operand(span, &this.of(argument));
            }
            for &at in &edges {
                has_grown |= this.flow(&module.graph.edges[at], at >= first_generated);
            }
        }
        this.find_contents(original);
        this
    }

    /// Propagates origins through the operation of `edge`. `is_copy` says that the edge is a step
    /// of an expanded memory copy. Returns whether any set of origins has grown.
    fn flow(&mut self, edge: &Edge, is_copy: bool) -> bool {
        let module = self.module;
        match edge.op {
            Op::Assign { var, value } => {
                let origins = self.of(value);
                self.assign(var, &origins) | self.note_operand(edge.span, &origins)
            }
            Op::Havoc {
                origin: HavocOrigin::Uninitialised | HavocOrigin::Padding | HavocOrigin::External(_),
                ..
            } => false,
            Op::Havoc { var, .. } => {
                let operands = self.operands.get(&edge.span).map(Origins::as_parts);
                let mut origins = operands.unwrap_or_default();
                // Every call through a pointer has a case for unknown code, which few can reach.
                if self.indirect_calls.contains(&edge.span) {
                    origins.suspects.union_with(&std::mem::take(&mut origins.parts));
                }
                self.assign(var, &origins)
            }
            Op::Call { callee, ref args, result } => {
                let (callee, mut has_grown) = (&module.funcs[callee.index()], false);
                for (&arg, &param) in args.iter().zip(&callee.params) {
                    has_grown |= self.assign(param, &self.of(arg));
                }
                let returned = callee.ret.and_then(|ret| self.variables.get(&ret)).cloned();
                has_grown
                    | result.zip(returned).is_some_and(|(var, value)| self.assign(var, &value))
            }
            Op::Load { var, addr, .. } => {
                let mut value = Origins::default();
                let members = self.members_at(addr, module.vars[var.index()].ty.bits, is_copy);
                let is_data = !is_copy && !self.is_pointer[var.index()];
                // What has not grown since the last pass has been read then.
                let is_new = |&&(object, _): &&(usize, _)| self.grown_in[object] + 1 >= self.round;
                for &(object, member) in members.iter().filter(is_new) {
                    for (&stored, held) in self.members.get(&object).into_iter().flatten() {
                        let mut read = member.read(stored, held);
                        let is_vague =
                            members.len() > 1 || member.offset.is_none() || stored.offset.is_none();
                        if is_data && is_vague {
                            self.demote(&mut read, held, members.len() > 1);
                        } else if !is_copy && is_vague {
                            self.guess(&mut read);
                        }
                        value.join(&read);
                    }
                }
                self.assign(var, &value)
            }
            Op::Store { addr, value, .. } => {
                let (origins, mut has_grown) = (self.of(value), false);
                if !origins.is_empty() {
                    for (object, member) in
                        self.members_at(addr, module.exprs.ty(value).bits, is_copy)
                    {
                        let held = self.members.entry(object).or_default().entry(member);
                        if held.or_default().join(&origins) {
                            self.grown_in[object] = self.round;
                            has_grown = true;
                        }
                    }
                }
                has_grown
            }
            _ => false,
        }
    }

    /// Moves some origins in `read` to its suspects, for data that is loaded at an unknown offset
    /// or from one of several objects. `held` has the origins of the stored value. The functions
    /// that the program has not converted to integers are moved, and all `parts` if the load
    /// `has_several_objects`. A whole address of data stays, since a test at the store to the
    /// device decides it exactly.
    fn demote(&self, read: &mut Origins, held: &Origins, has_several_objects: bool) {
        let mut unconverted = &read.integers & &self.functions;
        unconverted.difference_with(&held.integers);
        let parts =
            if has_several_objects { read.parts.clone() } else { &read.parts & &self.functions };
        read.integers.difference_with(&unconverted);
        read.parts.difference_with(&parts);
        read.suspects.union_with(&(&unconverted | &parts));
        read.suspects.union_with(&std::mem::take(&mut read.guessed));
    }

    /// Marks the functions in `read` as guessed or suspected, for a pointer that is loaded at an
    /// unknown offset or from one of several objects. Such a pointer mostly points to data, and a
    /// driver may compute the number of its device from it.
    fn guess(&self, read: &mut Origins) {
        read.guessed.union_with(&(&read.integers & &self.functions));
        read.integers.difference_with(&self.functions);
        read.suspects.union_with(&(&read.parts & &self.functions));
        read.parts.difference_with(&self.functions);
    }

    fn note_operand(&mut self, span: Span, value: &Origins) -> bool {
        !value.is_empty() && self.operands.entry(span).or_default().join(value)
    }

    fn assign(&mut self, var: VarId, value: &Origins) -> bool {
        !value.is_empty() && self.variables.entry(var).or_default().join(value)
    }

    /// The abstract objects that an access of `bits` bits at `address` may touch, as (object index,
    /// accessed member).
    pub(crate) fn members_at(
        &self,
        address: ExprId,
        bits: u32,
        is_copy: bool,
    ) -> Vec<(usize, Member)> {
        let pointer = self.provenance.value(self.module, address);
        let offset = if let Offset::Constant(it) = pointer.offset { Some(it) } else { None };
        let member = Member { offset, bytes: (bits / 8).into(), is_copy };
        pointer.objects().map(|object| (object, member)).collect()
    }

    /// The objects whose addresses the value of the expression `id` may be made of.
    pub(crate) fn of(&self, id: ExprId) -> Origins {
        let exprs = &self.module.exprs;
        let origins = match exprs.get(id).kind {
            _ if exprs.is_truth(id) => Origins::default(),
            ExprKind::Var(var) => self.variables.get(&var).cloned().unwrap_or_default(),
            ExprKind::Pointer(PointerExpr::Distance(..)) => Origins::default(),
            ExprKind::Pointer(PointerExpr::Offset { base, .. }) => {
                // A function has no members, so the guess was most likely wrong.
                let mut origins = self.of(base);
                origins.suspects.union_with(&std::mem::take(&mut origins.guessed));
                origins
            }
            ExprKind::Pointer(PointerExpr::Expose(pointer)) => {
                self.as_pointer(pointer, self.of(pointer)).as_integer()
            }
            ExprKind::Ite(_, yes, no) => {
                let mut either = self.of(yes);
                either.join(&self.of(no));
                either
            }
            // The difference of two addresses of one object is a length.
            ExprKind::Binary(BinOp::Sub, left, right) => {
                let (mut difference, Origins { parts: subtracted, suspects, .. }) =
                    (self.of(left).as_integer(), self.of(right).as_parts());
                difference.suspects.union_with(&suspects);
                difference.parts.extend(subtracted.difference(&difference.integers));
                // That of two objects leads from one to the other.
                if !subtracted.is_clear() && difference.integers.union_count(&subtracted) > 1 {
                    difference.suspects.union_with(&difference.integers);
                }
                if exprs.vars(right).is_empty() {
                    difference.integers.difference_with(&subtracted);
                }
                difference
            }
            _ => {
                let (mut result, mut addresses) = (Origins::default(), 0);
                for operand in exprs.operands(id) {
                    let (own, keeps) = (self.of(operand), keeps_object(self.module, id, operand));
                    addresses += usize::from(!own.known().is_clear());
                    result.join(&if keeps { own.as_integer() } else { own.as_parts() });
                }
                // Such a value may turn out to have no object, and then escapes the test at the device.
                if addresses > 1 || has_variable_mask(self.module, id) {
                    result.suspects.union_with(&result.integers);
                }
                result
            }
        };
        let is_pointer = self.module.pointers.contains(&id) || exprs.as_address(id).is_some();
        if is_pointer { self.as_pointer(id, origins) } else { origins }
    }

    /// The origins of the pointer `id`, given the origins that have `flowed` into it. The data
    /// objects come from the points-to analysis.
    fn as_pointer(&self, id: ExprId, flowed: Origins) -> Origins {
        let mut pointers = self.objects_of(id);
        if self.module.exprs.as_address(id).is_none() {
            pointers.difference_with(&self.functions);
            pointers.extend(flowed.known().intersection(&self.functions));
        }
        Origins { pointers, integers: Objects::new(), ..flowed }
    }

    /// The abstract objects into which `address` may point.
    fn objects_of(&self, address: ExprId) -> Objects {
        self.provenance.value(self.module, address).objects().collect()
    }

    fn find_contents(&mut self, original: &Module) {
        let mut copies = Vec::new();
        for at in original.reachable_edges() {
            let op = &original.graph.edges[at].op;
            if let Some(&ObjectOp::Copy { to, from, .. }) = op.as_object() {
                copies.push((self.objects_of(to), self.objects_of(from)));
            }
            let Op::Store { addr, value, .. } = *op else { continue };
            let (holders, origins) = (self.objects_of(addr), self.of(value));
            let held = origins.all();
            let is_certain =
                holders.count_ones(..) == 1 && held.count_ones(..) == 1 && origins.parts.is_clear();
            for holder in holders.ones() {
                let Contents { found, suspected } = &mut self.contents[holder];
                found.possible.union_with(&held);
                found.certain.extend(held.ones().filter(|_| is_certain));
                suspected.union_with(&origins.suspects);
            }
        }
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for (targets, sources) in &copies {
                let (mut held, mut suspected) = (Objects::new(), Objects::new());
                for source in sources.ones() {
                    held.union_with(&self.contents[source].found.possible);
                    suspected.union_with(&self.contents[source].suspected);
                }
                for target in targets.ones() {
                    let own = &mut self.contents[target];
                    has_grown |= !held.is_subset(&own.found.possible)
                        || !suspected.is_subset(&own.suspected);
                    own.found.possible.union_with(&held);
                    own.suspected.union_with(&suspected);
                }
            }
        }
    }

    /// The objects whose addresses are suspected to be stored in the objects that a device can
    /// reach from `first`, also through other suspected addresses.
    pub(crate) fn suspects_within(&self, first: &Objects) -> Objects {
        let held = |holder: usize| {
            let Contents { found, suspected } = &self.contents[holder];
            found.possible.union(suspected)
        };
        let holders = cfa::reachable(first.ones(), held).into_iter();
        holders.fold(Objects::new(), |all, it| &all | &self.contents[it].suspected)
    }

    /// The objects that a device can reach from the objects `first` by following stored addresses.
    pub(crate) fn closure(&self, first: impl Iterator<Item = usize> + Clone) -> Found {
        let follow = |select: fn(&Found) -> &Objects| {
            cfa::reachable(first.clone(), |holder| select(&self.contents[holder].found).ones())
                .into_iter()
                .collect()
        };
        Found { possible: follow(|it| &it.possible), certain: follow(|it| &it.certain) }
    }
}

/// Whether an expression is an `&` without a constant operand.
fn has_variable_mask(module: &Module, id: ExprId) -> bool {
    let exprs = &module.exprs;
    matches!(exprs.get(id).kind, ExprKind::Binary(BinOp::BitAnd, ..))
        && exprs.operands(id).all(|it| exprs.as_const(it).is_none())
}

/// Whether the expression `id` still holds an address within the same object if its `operand` does.
/// For example, `p + 4` and `p & ~3` do, but `p & 3` and a narrowing cast do not.
pub(crate) fn keeps_object(module: &Module, id: ExprId, operand: ExprId) -> bool {
    let exprs = &module.exprs;
    match exprs.get(id).kind {
        _ if exprs.ty(id).bits.min(exprs.ty(operand).bits) < module.machine.pointer_bits => false,
        ExprKind::Cast(_) | ExprKind::Binary(BinOp::Add | BinOp::BitOr | BinOp::BitXor, ..) => true,
        ExprKind::Binary(BinOp::Sub, left, _) => operand == left,
        ExprKind::Binary(BinOp::BitAnd, left, right) => {
            ![left, right].into_iter().any(|mask| matches!(exprs.as_const(mask), Some(0..MARGIN)))
        }
        ExprKind::Pointer(PointerExpr::Offset { base, .. }) => operand == base,
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => false,
    }
}
