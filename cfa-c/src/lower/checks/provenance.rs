// SPDX-License-Identifier: Apache-2.0
//! The objects that each pointer may be derived from: an inclusion-based, flow-insensitive analysis
//! (Andersen, 1994) over variables and regions.
//!
//! It decides which guards and which shadow state are needed. It may rely on the regions although
//! they presuppose valid accesses, because an execution ends at its first invalid one.

use cfa::{
    AllocKind, BinOp, ExprId, ExprKind, HavocOrigin, MARGIN, Op, Region, RegionId, Scope, VarId,
};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::lower::Lower;

/// The kind of a pointer's object, as it is represented at run time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Tag {
    /// There is no object.
    Invalid,
    Null,
    /// The pointer comes from the environment, or from arithmetic that is not tracked.
    Unknown,
    Constant,
    /// A writable object with a fixed address.
    Fixed,
    Stack,
    Heap,
    /// A `FILE`.
    Stream,
    OutOfScope,
    Freed,
}

/// The abstract objects `0..FIRST_OBJECT` stand for the first three tags.
pub(super) const FIRST_OBJECT: usize = 3;

/// An object with a fixed address, or all objects of an allocation site.
#[derive(Clone, Copy, Debug)]
pub(super) struct AbstractObject {
    pub(super) tag: Tag,
    pub(super) address: Option<u64>,
    pub(super) size: Option<i128>,
}

/// The flat lattice of byte offsets.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Offset {
    #[default]
    Bottom,
    Constant(i128),
    Top,
}

/// An abstract pointer.
#[derive(Clone, Debug, Default)]
pub(super) struct Pointer {
    pub(super) targets: FixedBitSet,
    /// The offset from the start of the object, if there is one.
    pub(super) offset: Offset,
}

impl Pointer {
    fn to(object: usize, offset: i128) -> Self {
        let offset = if object < FIRST_OBJECT { Offset::Bottom } else { Offset::Constant(offset) };
        Self { targets: FixedBitSet::from_iter([object]), offset }
    }

    fn or(mut self, tag: Tag) -> Self {
        self.targets.grow_and_insert(tag as usize);
        self
    }

    /// Returns whether the value has grown.
    fn join(&mut self, other: &Self) -> bool {
        let offset = match (self.offset, other.offset) {
            (Offset::Bottom, offset) | (offset, Offset::Bottom) => offset,
            (a, b) if a == b => a,
            _ => Offset::Top,
        };
        let grows = offset != self.offset || !other.targets.is_subset(&self.targets);
        self.targets.union_with(&other.targets);
        self.offset = offset;
        grows
    }

    /// The abstract objects, without the pseudo-objects.
    pub(super) fn objects(&self) -> impl Iterator<Item = usize> {
        self.targets.ones().filter(|&object| object >= FIRST_OBJECT)
    }

    pub(super) fn may_be_unknown(&self) -> bool {
        self.targets.contains(Tag::Unknown as usize)
    }

    /// The bytes of a base address can be derived from those of a pointer only if both are equal.
    fn resized(self) -> Self {
        match self.offset {
            Offset::Constant(offset) if offset != 0 => Self { offset: Offset::Top, ..self },
            _ => self,
        }
    }
}

/// Where an expression gets its provenance from.
pub(super) enum Source {
    /// An abstract object, at an offset.
    Object(usize, i128),
    Var(VarId),
    /// An operand, displaced by a number of bytes if that is constant.
    Displaced(ExprId, Option<i128>),
    Cast(ExprId),
    Ite(ExprId, ExprId, ExprId),
}

#[derive(Default)]
pub(super) struct Provenance {
    pub(super) objects: Vec<AbstractObject>,
    /// The abstract object of each allocation edge.
    pub(super) sites: FxHashMap<usize, usize>,
    pub(super) vars: Vec<Pointer>,
    pub(super) regions: Vec<Pointer>,
    /// The objects that are accessed through each region.
    pub(super) members: Vec<FixedBitSet>,
    /// The expressions that may contain an address; it selects the pointer operand of integer
    /// arithmetic.
    addresses: FixedBitSet,
    /// The objects whose initial contents come from the environment.
    external: FixedBitSet,
}

impl Provenance {
    /// Analyses `edges`, of which `startup` run before the entry function.
    pub(super) fn new(
        lower: &Lower<'_>,
        regions: &[Region],
        edges: &[usize],
        startup: &FxHashSet<usize>,
    ) -> Self {
        let mut this = Self {
            vars: vec![Pointer::default(); lower.vars.len()],
            regions: vec![Pointer::default(); regions.len()],
            members: vec![FixedBitSet::new(); regions.len()],
            addresses: addresses(lower, edges),
            ..Self::default()
        };
        let pseudo = |tag| AbstractObject { tag, address: None, size: Some(0) };
        this.objects.extend([Tag::Invalid, Tag::Null, Tag::Unknown].map(pseudo));
        this.external.grow(FIRST_OBJECT + lower.memory.objects.len());
        this.external.insert(Tag::Unknown as usize);
        for object in &lower.memory.objects {
            this.external.set(this.objects.len(), object.scope == Scope::Global);
            let tag = match object.constant {
                true => Tag::Constant,
                _ if lower.checks.standard_streams.contains(&object.addr.into()) => Tag::Stream,
                _ => Tag::Fixed,
            };
            this.objects.push(AbstractObject {
                tag,
                address: Some(object.addr),
                size: Some(object.size.into()),
            });
        }
        for &at in edges {
            match lower.graph.edges[at].op {
                Op::Alloc { size, kind, .. } => {
                    this.external.extend(startup.contains(&at).then_some(this.objects.len()));
                    this.sites.insert(at, this.objects.len());
                    let tag = match kind {
                        _ if Some(lower.graph.func(lower.graph.edges[at].src))
                            == lower.checks.new_stream =>
                        {
                            Tag::Stream
                        }
                        AllocKind::Heap => Tag::Heap,
                        _ => Tag::Stack,
                    };
                    this.objects.push(AbstractObject {
                        tag,
                        address: None,
                        size: lower.exprs.as_const(size),
                    });
                }
                Op::Store { addr, .. } | Op::Zero { addr, .. } if startup.contains(&at) => {
                    if let Source::Object(object, _) = this.source(lower, addr) {
                        this.external.remove(object);
                    }
                }
                _ => {}
            }
        }
        while edges.iter().filter(|at| this.flow(lower, **at, startup.contains(at))).count() > 0 {}
        this
    }

    /// Applies the constraints of an edge; returns whether anything has grown.
    fn flow(&mut self, lower: &Lower<'_>, at: usize, is_startup: bool) -> bool {
        let word = lower.machine.long_bits();
        let (var, value) = match lower.graph.edges[at].op {
            Op::Assign { var, value } => (var, self.value(lower, value)),
            Op::Alloc { var, .. } => (var, Pointer::to(self.sites[&at], 0)),
            Op::Havoc { var, origin: HavocOrigin::Uninitialised } if !is_startup => {
                (var, Pointer::default().or(Tag::Invalid))
            }
            Op::Havoc { var, .. } => (var, Pointer::default().or(Tag::Unknown).or(Tag::Null)),
            Op::Call { callee, ref args, result } => {
                let (callee, mut grown) = (&lower.funcs[callee.index()], false);
                for (param, &arg) in callee.params.iter().zip(args) {
                    let value = self.value(lower, arg);
                    grown |= self.vars[param.index()].join(&value);
                }
                let Some((result, ret)) = result.zip(callee.ret) else { return grown };
                let value = self.vars[ret.index()].clone();
                return grown | self.vars[result.index()].join(&value);
            }
            Op::Load { var, addr, region } => {
                let mut value = self.regions[region.index()].clone().or(Tag::Null).or(Tag::Invalid);
                if lower.vars[var.index()].ty.bits != word {
                    value = value.resized();
                }
                if !self.access(lower, addr, region).is_disjoint(&self.external) {
                    value = value.or(Tag::Unknown);
                }
                return self.regions[region.index()].join(&value)
                    | self.vars[var.index()].join(&value);
            }
            Op::Store { addr, value, region } => {
                self.access(lower, addr, region);
                let value = self.value(lower, value);
                return self.regions[region.index()].join(&value);
            }
            _ => return false,
        };
        self.vars[var.index()].join(&value)
    }

    fn access(&mut self, lower: &Lower<'_>, addr: ExprId, region: RegionId) -> FixedBitSet {
        let targets = self.value(lower, addr).targets;
        self.members[region.index()].union_with(&targets);
        targets
    }

    /// The abstract value of an expression of the uninstrumented program.
    pub(super) fn value(&self, lower: &Lower<'_>, id: ExprId) -> Pointer {
        match self.source(lower, id) {
            Source::Object(object, offset) => Pointer::to(object, offset),
            Source::Var(var) => self.vars[var.index()].clone(),
            Source::Displaced(operand, by) => {
                let value = self.value(lower, operand);
                let offset = match (value.offset, by) {
                    (Offset::Bottom, _) => Offset::Bottom,
                    (Offset::Constant(offset), Some(by)) => {
                        Offset::Constant(lower.machine.size_type().wrap(offset + by))
                    }
                    _ => Offset::Top,
                };
                Pointer { offset, ..value }
            }
            Source::Cast(operand) => {
                let value = self.value(lower, operand);
                match [operand, id].map(|id| lower.exprs.ty(id).bits) {
                    [from, to] if from == to => value,
                    [from, to] if (from + 1..=to).contains(&lower.machine.long_bits()) => {
                        value.resized().or(Tag::Unknown)
                    }
                    _ => value.resized(),
                }
            }
            Source::Ite(_, yes, no) => {
                let mut value = self.value(lower, yes);
                value.join(&self.value(lower, no));
                value
            }
        }
    }

    pub(super) fn source(&self, lower: &Lower<'_>, id: ExprId) -> Source {
        let (expr, unknown) = (lower.exprs.get(id), Source::Object(Tag::Unknown as usize, 0));
        let is_pointer = |id| lower.memory.typing.pointers.contains(&id);
        let has_address = |id: ExprId| self.addresses.contains(id.index());
        match expr.kind {
            ExprKind::Const(value) => match fixed_object(lower, id) {
                Some((object, offset)) => Source::Object(FIRST_OBJECT + object, offset),
                None if (0..MARGIN).contains(&value) => Source::Object(Tag::Null as usize, 0),
                None => Source::Object(Tag::Invalid as usize, 0),
            },
            ExprKind::Var(var) => Source::Var(var),
            ExprKind::Cast(operand) => Source::Cast(operand),
            ExprKind::Ite(cond, yes, no) => Source::Ite(cond, yes, no),
            ExprKind::Binary(op, left, right) if expr.ty.bits == lower.machine.long_bits() => {
                let by = match (op, lower.exprs.as_const(right)) {
                    (BinOp::Add, by) => by,
                    (BinOp::Sub, by) => by.map(|by| -by),
                    _ => None,
                };
                match (op, has_address(left), has_address(right)) {
                    _ if lower.checks.displacements.contains(&id) => Source::Displaced(left, by),
                    (BinOp::Add, ..) if is_pointer(left) && !has_address(right) => {
                        Source::Displaced(left, by)
                    }
                    _ if !has_address(id) => unknown,
                    (_, true, false) => Source::Displaced(left, by),
                    (_, false, true) => Source::Displaced(right, None),
                    _ => unknown,
                }
            }
            _ => unknown,
        }
    }
}

/// The index of the fixed object that a constant points into, and the offset.
fn fixed_object(lower: &Lower<'_>, id: ExprId) -> Option<(usize, i128)> {
    let ty = lower.machine.size_type();
    let address = ty.wrap(lower.exprs.as_const(id).filter(|_| lower.exprs.ty(id).bits >= ty.bits)?);
    let (start, _) = lower.object_at(address)?;
    Some((
        lower.memory.objects.partition_point(|object| i128::from(object.addr) < start),
        address - start,
    ))
}

/// A node of a value-flow graph.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Carrier {
    Expr(ExprId),
    Var(VarId),
    Region(RegionId),
}

/// What the values of `seeds` flow into along `edges`. `propagates` says whether an expression
/// inherits from an operand.
pub(super) fn taint(
    lower: &Lower<'_>,
    edges: &[usize],
    mut seeds: Vec<Carrier>,
    propagates: impl Fn(ExprId, ExprId) -> bool,
) -> FxHashSet<Carrier> {
    use Carrier::{Expr, Region, Var};
    let mut successors: FxHashMap<Carrier, Vec<Carrier>> = FxHashMap::default();
    let mut flow = |from, to| successors.entry(from).or_default().push(to);
    for id in lower.exprs.ids() {
        if let ExprKind::Var(var) = lower.exprs.get(id).kind {
            flow(Var(var), Expr(id));
        }
        let operands = lower.exprs.operands(id).filter(|&operand| propagates(id, operand));
        operands.for_each(|operand| flow(Expr(operand), Expr(id)));
    }
    for &at in edges {
        match lower.graph.edges[at].op {
            Op::Assign { var, value } => flow(Expr(value), Var(var)),
            Op::Load { var, region, .. } => flow(Region(region), Var(var)),
            Op::Store { value, region, .. } => flow(Expr(value), Region(region)),
            Op::Call { callee, ref args, result } => {
                let callee = &lower.funcs[callee.index()];
                args.iter()
                    .zip(&callee.params)
                    .for_each(|(&arg, &param)| flow(Expr(arg), Var(param)));
                callee
                    .ret
                    .iter()
                    .zip(result)
                    .for_each(|(&ret, result)| flow(Var(ret), Var(result)));
            }
            _ => {}
        }
    }
    let mut tainted = FxHashSet::default();
    while let Some(next) = seeds.pop() {
        tainted.insert(next);
        seeds.extend(successors.remove(&next).unwrap_or_default());
    }
    tainted
}

/// The expressions into which an address flows other than as a difference or an alignment residue.
fn addresses(lower: &Lower<'_>, edges: &[usize]) -> FixedBitSet {
    let exprs = &lower.exprs;
    let fixed = exprs.ids().filter(|&id| fixed_object(lower, id).is_some()).map(Carrier::Expr);
    let dynamic = edges.iter().filter_map(|&at| match lower.graph.edges[at].op {
        Op::Alloc { var, .. } => Some(Carrier::Var(var)),
        _ => None,
    });
    let is_pointer = |id| match exprs.get(id).kind {
        ExprKind::Cast(operand) => lower.memory.typing.pointers.contains(&operand),
        _ => lower.memory.typing.pointers.contains(&id),
    };
    let propagates = |id, operand| match exprs.get(id).kind {
        ExprKind::Binary(BinOp::Add | BinOp::BitOr | BinOp::BitXor, ..) | ExprKind::Cast(_) => true,
        ExprKind::Binary(BinOp::Sub, left, right) => {
            operand == left && !is_pointer(right) && fixed_object(lower, right).is_none()
        }
        ExprKind::Binary(BinOp::BitAnd, _, mask) => {
            !matches!(exprs.as_const(mask), Some(0..MARGIN))
        }
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => false,
    };
    let tainted = taint(lower, edges, fixed.chain(dynamic).collect(), propagates);
    exprs.ids().filter(|&id| tainted.contains(&Carrier::Expr(id))).map(ExprId::index).collect()
}
