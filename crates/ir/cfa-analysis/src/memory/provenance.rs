// SPDX-License-Identifier: Apache-2.0
//! The objects that each pointer may be derived from: an inclusion-based, flow-insensitive analysis
//! (Andersen, 1994) over variables and regions.
//!
//! It decides which guards and which shadow state are needed. It may rely on the regions although
//! they presuppose valid accesses, because an execution ends at its first invalid one.

use cfa::{
    AllocKind, BinOp, CopyShape, ExprId, ExprKind, HavocOrigin, MARGIN, Module, ObjectId, ObjectOp,
    Op, PointerExpr, RegionId, Scope, VarId,
};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::object_set::{FIRST_OBJECT, ObjectSet};
use super::taint::{Carrier, Tainted, taint};
use super::worklist::Worklist;

/// The kind of a pointer's object, as it is represented at run time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Tag {
    /// The pointer has no object and is not null, for example because it is uninitialised.
    Invalid,
    /// The pointer is null, or derived from a null pointer.
    Null,
    /// The pointer comes from the environment, or from arithmetic that is not tracked.
    Unknown,
    /// A read-only declared object.
    Constant,
    /// A writable declared object.
    Declared,
    /// An object that is allocated on the stack.
    Stack,
    /// Storage that the C library hands out and takes back, such as a mapping.
    Library,
    /// Read-only storage that the C library hands out and takes back.
    ReadOnly,
    /// An object from `malloc` or a relative.
    Heap,
    /// A `FILE`.
    Stream,
    /// A stack object whose lifetime has ended.
    OutOfScope,
    /// Any other object whose lifetime has ended.
    Freed,
}

/// A declared object, all objects of an allocation site, or the absence of an object.
#[derive(Clone, Copy, Debug)]
pub struct AbstractObject {
    /// The object's kind.
    pub tag: Tag,
    /// The declared object that this abstract object stands for, if any.
    pub declared: Option<ObjectId>,
    /// The object's size in bytes, if that is constant.
    pub size: Option<i128>,
}

/// The flat lattice of byte offsets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub enum Offset {
    /// There is no object.
    #[default]
    Bottom,
    /// The offset modulo 2^bits.
    Constant(i128),
    /// The offset is not one known constant, so the object's base address cannot be computed from
    /// the pointer's value.
    Top,
}

/// An abstract pointer: the set of objects that a value may point into, and its byte offset in
/// them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Pointer {
    /// The points-to set, as indices into [`Provenance::objects`].
    pub targets: ObjectSet,
    /// The offset from the start of the object, if there is one.
    pub offset: Offset,
}

impl Pointer {
    fn to(object: usize, offset: Offset) -> Self {
        Self { targets: ObjectSet::of(object), offset }
    }

    fn or(mut self, tag: Tag) -> Self {
        self.targets.insert(tag as usize);
        self
    }

    /// Joins `other` into this pointer. Returns whether the pointer has grown.
    fn join(&mut self, other: &Self) -> bool {
        let offset = match (self.offset, other.offset) {
            (Offset::Bottom, offset) | (offset, Offset::Bottom) => offset,
            (a, b) if a == b => a,
            _ => Offset::Top,
        };
        let grows = self.targets.union_with(&other.targets) || offset != self.offset;
        self.offset = offset;
        grows
    }

    /// The abstract objects, without those that stand for the absence of one.
    pub fn objects(&self) -> impl Iterator<Item = usize> {
        self.targets.iter().filter(|&object| object >= FIRST_OBJECT)
    }

    /// Whether the pointer may be invalid, null or unknown, as selected by `tag`. Other tags must
    /// not be passed.
    pub fn may_be(&self, tag: Tag) -> bool {
        self.targets.contains(tag as usize)
    }

    /// The abstract pointer after a change of width. A non-zero constant offset becomes `Top`,
    /// since the bytes of a base address can be derived from those of a pointer only if the two are
    /// equal.
    fn resized(self) -> Self {
        match self.offset {
            Offset::Constant(offset) if offset != 0 => Self { offset: Offset::Top, ..self },
            _ => self,
        }
    }
}

/// Where an expression gets its provenance from.
pub enum Source {
    /// The expression points into the abstract object with this index, at this offset.
    Object(usize, Offset),
    /// The expression has the provenance of the variable's value.
    Var(VarId),
    /// An operand, displaced by a number of bytes if that is constant.
    Displaced(ExprId, Option<i128>),
    /// The expression converts this operand to another width and keeps its provenance.
    Cast(ExprId),
    /// The expression is `cond ? yes : no`, with the operands in this order, and has the provenance
    /// of the chosen branch.
    Ite(ExprId, ExprId, ExprId),
    /// One of two operands if the other is less than [`MARGIN`] in magnitude; otherwise as `Number`.
    Either([ExprId; 2]),
    /// Nowhere: the value is a null pointer if it is less than [`MARGIN`], and otherwise unknown.
    Number,
}

/// The result of a flow-insensitive points-to analysis: for each variable and region of a module,
/// the objects and the offset that its values may point to.
#[derive(Default)]
pub struct Provenance {
    /// The targets of points-to sets: first the invalid, null and unknown pointers, then the
    /// declared objects, then the allocation sites.
    pub objects: Vec<AbstractObject>,
    /// The abstract object of each allocation edge.
    pub sites: FxHashMap<usize, usize>,
    /// The value of each variable.
    pub vars: Vec<Pointer>,
    /// The contents of each region.
    pub regions: Vec<Pointer>,
    /// The objects that are accessed through each region.
    pub members: Vec<ObjectSet>,
    /// The expressions that may contain an address; it selects the pointer operand of integer
    /// arithmetic.
    addresses: Tainted,
    /// The objects whose initial contents come from the environment.
    external: FixedBitSet,
    /// The abstract objects whose constant contents are given by a `cfa::Table`.
    tables: FixedBitSet,
    /// The regions whose loads have not seen all of their contents yet. It is empty between updates.
    grown_regions: FixedBitSet,
    by_tag: [FixedBitSet; Tag::Freed as usize + 1],
}

impl Provenance {
    /// Analyses the reachable `edges` of a module that has `regions` regions. The edges in
    /// `startup` run before the entry function. Fills and copies of units must be expanded.
    ///
    /// If passes have added code since the module was last analysed, the iteration resumes from the
    /// earlier sets, provided that the abstract objects are still the same.
    pub fn update(
        &mut self,
        module: &Module,
        regions: usize,
        edges: &[usize],
        startup: &FxHashSet<usize>,
    ) {
        let moves_data = |&at: &usize| match &module.graph.edges[at].op {
            Op::Skip | Op::Assume { .. } => false,
            Op::Call { args, result, .. } => !args.is_empty() || result.is_some(),
            op => !matches!(op.as_object(), Some(ObjectOp::Check(_))),
        };
        let edges = &Vec::from_iter(edges.iter().copied().filter(moves_data));
        let earlier = std::mem::replace(self, Self::with_objects(module, edges, startup));
        if earlier.objects.len() == self.objects.len() && earlier.sites == self.sites {
            (self.vars, self.regions) = (earlier.vars, earlier.regions);
        }
        self.vars.resize(module.vars.len(), Pointer::default());
        self.regions.resize(regions, Pointer::default());
        self.members.resize(regions, ObjectSet::default());
        let mut worklist = Worklist::new(edges.len(), module.vars.len(), regions);
        while !worklist.is_empty() {
            while let Some(position) = worklist.next_in_round() {
                let at = edges[position];
                self.flow(module, &mut worklist, at, startup);
            }
            // One region may have most of the loads. They wait until the variables are stable.
            if worklist.is_empty() {
                self.grown_regions.ones().for_each(|region| worklist.memory_changed(region));
                self.grown_regions.clear();
            }
        }
        for &at in edges {
            if let Op::Load { addr, region, .. } | Op::Store { addr, region, .. } =
                module.graph.edges[at].op
            {
                let pointer = self.value(module, addr);
                self.members[region.index()].union_with(&pointer.targets);
            }
        }
    }

    /// Covers the expressions and variables that have been added to the reachable `edges` of `module`.
    /// They must not change where any pointer may point.
    pub fn note_new_expressions(&mut self, module: &Module, edges: &[usize]) {
        self.addresses = addresses(module, edges);
        self.vars.resize(module.vars.len(), Pointer::default());
    }

    /// The abstract objects of a module, without any pointers.
    fn with_objects(module: &Module, edges: &[usize], startup: &FxHashSet<usize>) -> Self {
        let mut this = Self { addresses: addresses(module, edges), ..Self::default() };
        let absent = |tag| AbstractObject { tag, declared: None, size: Some(0) };
        this.objects.extend([Tag::Invalid, Tag::Null, Tag::Unknown].map(absent));
        this.external.grow(FIRST_OBJECT + module.objects.len());
        this.external.insert(Tag::Unknown as usize);
        for (index, object) in module.objects.iter().enumerate() {
            let has_table = object.table.is_some();
            this.external.set(this.objects.len(), object.scope == Scope::Global && !has_table);
            this.tables.extend(has_table.then_some(this.objects.len()));
            let id = ObjectId::new(index);
            let tag = match object.constant {
                true => Tag::Constant,
                false if module.standard_streams.contains(&id) => Tag::Stream,
                false => Tag::Declared,
            };
            let size = Some(object.size.into());
            this.objects.push(AbstractObject { tag, declared: Some(id), size });
        }
        for &at in edges {
            match module.graph.edges[at].op {
                Op::Alloc { size, kind, .. } => {
                    let is_external = startup.contains(&at) && kind != AllocKind::Static;
                    this.external.extend(is_external.then_some(this.objects.len()));
                    this.sites.insert(at, this.objects.len());
                    let tag = match kind {
                        _ if Some(module.func_of(at)) == module.stream_allocator => Tag::Stream,
                        AllocKind::Library => Tag::Library,
                        AllocKind::ReadOnly => Tag::ReadOnly,
                        AllocKind::Heap => Tag::Heap,
                        _ => Tag::Stack,
                    };
                    let size = module.exprs.as_const(size);
                    this.objects.push(AbstractObject { tag, declared: None, size });
                }
                Op::Store { addr, .. } | Op::Zero { addr, .. } if startup.contains(&at) => {
                    if let Some((object, _)) = module.exprs.as_address(addr) {
                        this.external.remove(Self::declared(object));
                    }
                }
                _ => {}
            }
        }
        for (index, object) in this.objects.iter().enumerate() {
            this.by_tag[object.tag as usize].grow_and_insert(index);
        }
        this
    }

    /// The set of the abstract objects whose kind is `tag`.
    pub fn tagged(&self, tag: Tag) -> &FixedBitSet {
        &self.by_tag[tag as usize]
    }

    /// The abstract object that stands for a declared one.
    pub fn declared(object: ObjectId) -> usize {
        FIRST_OBJECT + object.index()
    }

    /// Propagates points-to sets along the edge `at`, and puts the readers of changed variables
    /// on `worklist`. `startup` holds the edges that run before the entry function.
    fn flow(
        &mut self,
        module: &Module,
        worklist: &mut Worklist,
        at: usize,
        startup: &FxHashSet<usize>,
    ) {
        let op = &module.graph.edges[at].op;
        // The copy of a prefix keeps each byte in its region, so only foreign contents are new there.
        if let Some(ObjectOp::Copy { from, shape: CopyShape::Prefix(regions), .. }) = op.as_object()
            && !self.read(module, worklist, *from).targets.is_disjoint(&self.external)
        {
            for &region in regions {
                self.store(region, &Pointer::default().or(Tag::Unknown));
            }
        }
        let value = match *op {
            Op::Assign { value, .. } => self.read(module, worklist, value),
            Op::Alloc { .. } => Pointer::to(self.sites[&at], Offset::Constant(0)),
            Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. }
                if !startup.contains(&at) =>
            {
                Pointer::default().or(Tag::Invalid)
            }
            Op::Havoc { .. } | Op::Object(_) => Pointer::default().or(Tag::Unknown).or(Tag::Null),
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                for (&param, &arg) in callee.params.iter().zip(args) {
                    let value = self.read(module, worklist, arg);
                    self.assign(worklist, param, &value);
                }
                if let Some((result, ret)) = result.zip(callee.ret) {
                    worklist.read_var(ret);
                    let value = self.vars[ret.index()].clone();
                    self.assign(worklist, result, &value);
                }
                return;
            }
            Op::Load { var, addr, region } => {
                let mut value = self.regions[region.index()].clone().or(Tag::Null).or(Tag::Invalid);
                if module.vars[var.index()].ty.bits != module.machine.pointer_bits {
                    value = value.resized();
                }
                let targets = self.read(module, worklist, addr).targets;
                if !targets.is_disjoint(&self.external) {
                    value = value.or(Tag::Unknown);
                }
                // A number in a table may equal the address of an object, like any constant.
                let is_wide = module.vars[var.index()].ty.bits >= module.machine.pointer_bits;
                if is_wide && !targets.is_disjoint(&self.tables) {
                    value.offset = Offset::Top;
                }
                worklist.read_memory(region.index());
                self.store(region, &value);
                value
            }
            Op::Store { value, region, .. } => {
                let value = self.read(module, worklist, value);
                return self.store(region, &value);
            }
            _ => return,
        };
        if let Some(var) = op.written() {
            self.assign(worklist, var, &value);
        }
    }

    fn assign(&mut self, worklist: &mut Worklist, var: VarId, value: &Pointer) {
        if self.vars[var.index()].join(value) {
            worklist.var_changed(var);
        }
    }

    fn store(&mut self, region: RegionId, value: &Pointer) {
        if self.regions[region.index()].join(value) {
            self.grown_regions.grow_and_insert(region.index());
        }
    }

    /// Evaluates the expression `id` to an abstract pointer, and records in `worklist` that the
    /// current edge reads the variables involved.
    fn read(&self, module: &Module, worklist: &mut Worklist, id: ExprId) -> Pointer {
        self.evaluate(module, id, &mut |var| worklist.read_var(var))
    }

    /// The abstract value of an expression of the module as it was analysed.
    pub fn value(&self, module: &Module, id: ExprId) -> Pointer {
        self.evaluate(module, id, &mut |_| {})
    }

    /// The abstract value of an expression. Calls `on_read` with each variable on which the result
    /// depends.
    fn evaluate(&self, module: &Module, id: ExprId, on_read: &mut dyn FnMut(VarId)) -> Pointer {
        let number = || Pointer::default().or(Tag::Null).or(Tag::Unknown);
        match self.source(module, id) {
            Source::Object(object, offset) => Pointer::to(object, offset),
            Source::Var(var) => {
                on_read(var);
                self.vars[var.index()].clone()
            }
            Source::Number => number(),
            Source::Displaced(operand, by) => {
                Self::displaced(module, self.evaluate(module, operand, on_read), by)
            }
            Source::Either(operands) => {
                let mut value = number();
                for operand in operands {
                    value.join(&Self::displaced(
                        module,
                        self.evaluate(module, operand, on_read),
                        None,
                    ));
                }
                value
            }
            Source::Cast(operand) => {
                let value = self.evaluate(module, operand, on_read).resized();
                let [from, to] = [operand, id].map(|id| module.exprs.ty(id).bits);
                if (from + 1..=to).contains(&module.machine.pointer_bits) {
                    value.or(Tag::Null).or(Tag::Unknown)
                } else {
                    value
                }
            }
            Source::Ite(_, yes, no) => {
                let mut value = self.evaluate(module, yes, on_read);
                value.join(&self.evaluate(module, no, on_read));
                value
            }
        }
    }

    fn displaced(module: &Module, value: Pointer, by: Option<i128>) -> Pointer {
        let offset = match (value.offset, by) {
            (Offset::Bottom, _) => Offset::Bottom,
            (Offset::Constant(offset), Some(by)) => {
                Offset::Constant(module.machine.size_type().wrap(offset + by))
            }
            _ => Offset::Top,
        };
        Pointer { offset, ..value }
    }

    /// Where the outermost operator of an expression gets its provenance from.
    pub fn source(&self, module: &Module, id: ExprId) -> Source {
        let (exprs, word) = (&module.exprs, module.machine.size_type());
        let has_address = |id: ExprId| self.addresses.contains(&Carrier::Expr(id));
        match exprs.get(id).kind {
            ExprKind::Const(0..MARGIN) => Source::Object(Tag::Null as usize, Offset::Bottom),
            ExprKind::Const(value) => {
                // Such a number may equal the address of an object, without pointing to it.
                let is_ambiguous = exprs.ty(id).bits >= word.bits
                    && module.machine.object_range().contains(&word.wrap(value));
                let offset = if is_ambiguous { Offset::Top } else { Offset::Bottom };
                Source::Object(Tag::Invalid as usize, offset)
            }
            ExprKind::Var(var)
                if module.vars[var.index()].role == cfa::Role::VariantNumber
                    && exprs.ty(id).bits < word.bits =>
            {
                Source::Number
            }
            ExprKind::Var(var) => Source::Var(var),
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                Source::Object(Self::declared(object), Offset::Constant(word.wrap(offset.into())))
            }
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) => {
                Source::Displaced(base, exprs.as_const(index).map(|by| by * i128::from(scale)))
            }
            ExprKind::Pointer(PointerExpr::Expose(pointer)) => Source::Displaced(pointer, Some(0)),
            ExprKind::Cast(operand) if exprs.ty(operand).bits == exprs.ty(id).bits => {
                Source::Displaced(operand, Some(0))
            }
            ExprKind::Cast(operand) => Source::Cast(operand),
            ExprKind::Ite(cond, yes, no) => Source::Ite(cond, yes, no),
            ExprKind::Binary(op, left, right)
                if has_address(id) && exprs.ty(id).bits == word.bits =>
            {
                let by = match (op, exprs.as_const(right)) {
                    (BinOp::Add, by) => by,
                    (BinOp::Sub, by) => by.map(|by| -by),
                    _ => None,
                };
                match (has_address(left), has_address(right)) {
                    (true, false) => Source::Displaced(left, by),
                    (false, true) => Source::Displaced(right, None),
                    _ => Source::Either([left, right]),
                }
            }
            _ => Source::Number,
        }
    }
}

/// The expressions, variables and regions that may hold an address. A difference of pointers or an
/// alignment residue, such as `(uintptr_t)p & 7`, does not count.
fn addresses(module: &Module, edges: &[usize]) -> Tainted {
    let exprs = &module.exprs;
    let declared = exprs.ids().filter(|&id| exprs.as_address(id).is_some()).map(Carrier::Expr);
    let dynamic = edges.iter().filter_map(|&at| match module.graph.edges[at].op {
        Op::Alloc { var, .. } => Some(Carrier::Var(var)),
        _ => None,
    });
    let is_exposed = |mut id| {
        while let ExprKind::Cast(operand) = exprs.get(id).kind {
            id = operand;
        }
        matches!(exprs.get(id).kind, ExprKind::Pointer(PointerExpr::Expose(_)))
    };
    let propagates = |id, operand| match exprs.get(id).kind {
        ExprKind::Binary(BinOp::Add | BinOp::BitOr | BinOp::BitXor, ..) | ExprKind::Cast(_) => true,
        ExprKind::Pointer(PointerExpr::Expose(base) | PointerExpr::Offset { base, .. }) => {
            operand == base
        }
        ExprKind::Binary(BinOp::Sub, left, right) => operand == left && !is_exposed(right),
        ExprKind::Binary(BinOp::BitAnd, left, right) => {
            ![left, right].iter().any(|&mask| matches!(exprs.as_const(mask), Some(0..MARGIN)))
        }
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => false,
    };
    taint(module, edges, declared.chain(dynamic).collect(), propagates)
}
