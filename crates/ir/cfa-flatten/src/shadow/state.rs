// SPDX-License-Identifier: Apache-2.0
//! Disjoint pointer metadata (Nagarakatte, Zhao, Martin and Zdancewic, *SoftBound*, 2009).
//!
//! A pointer in a variable has its object's base address, size and [`Tag`] in ghost variables. A
//! pointer in memory has only the base, byte for byte in a shadow region; loading it looks up the rest
//! in tables indexed by the base. Metadata is created on demand and omitted where it is constant.

use cfa::ir::ShortList;
use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, HavocOrigin, IntTy, MARGIN, Module, Op, PointerExpr, RegionId,
    Scope, Var, VarId,
};
use cfa_analysis::memory::{Carrier, Offset, Pointer, Provenance, Source, Tag};
use fixedbitset::FixedBitSet;
use indexmap::IndexMap;
use itertools::{Either, Itertools};
use petgraph::unionfind::UnionFind;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::Instrumenter;

pub(super) const TAG: IntTy = IntTy { bits: 8, signed: false };

/// The most declared objects that a lookup of metadata tests one by one. If there are more, the
/// lookup finds them in the metadata tables, like dynamic objects.
const LINEAR_SEARCH: usize = 16;

/// One kind of shadow metadata of a value: the base, size or kind of a pointer's object, or a mask
/// over the value's bits.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Field {
    Base,
    Size,
    Tag,
    /// The mask of uninitialised bits.
    Poison,
    /// The mask of the bits that belong to an address.
    AddressBits,
}

impl Field {
    /// The suffix of the names of the field's ghost variables.
    fn name(self) -> &'static str {
        match self {
            Self::Base => "base",
            Self::Size => "size",
            Self::Tag => "tag",
            Self::Poison => "poison",
            Self::AddressBits => "addressbits",
        }
    }
}

/// The ghost variables, shadow regions and metadata tables that the instrumentation has created so
/// far, on demand.
pub(super) struct Shadows {
    vars: FxHashMap<(VarId, Field), VarId>,
    regions: FxHashMap<(RegionId, Field), RegionId>,
    /// The tables indexed by base address, for each group of objects.
    pub(super) tables: IndexMap<(usize, Field), RegionId, FxBuildHasher>,
    /// For each metadata field, the declared objects for which the field is stored in the tables.
    entered: FxHashMap<Field, FixedBitSet>,
    /// The pairs of a region and a metadata field for which the tables have all declared objects
    /// that the region's contents may point to.
    entered_regions: FxHashSet<(RegionId, Field)>,
    /// Groups of abstract objects that share their metadata tables. Two objects are in one group if
    /// some pointer may point to either.
    pub(super) groups: UnionFind<usize>,
    /// Metadata whose definitions are not yet instrumented.
    pending: Vec<(Carrier, Field)>,
}

impl Shadows {
    pub(super) fn new(module: &Module, provenance: &Provenance, edges: &[usize]) -> Self {
        let mut this = Self {
            vars: FxHashMap::default(),
            regions: FxHashMap::default(),
            tables: IndexMap::default(),
            entered: FxHashMap::default(),
            entered_regions: FxHashSet::default(),
            groups: UnionFind::new(provenance.objects.len()),
            pending: Vec::new(),
        };
        let mut united = FxHashSet::default();
        let mut unite = |pointer: &Pointer| {
            if pointer.objects().nth(1).is_some() && united.insert(pointer.targets.clone()) {
                pointer.objects().tuple_windows().for_each(|(a, b)| _ = this.groups.union(a, b))
            }
        };
        provenance.vars.iter().for_each(&mut unite);
        for &at in edges {
            let op = &module.graph.edges[at].op;
            if let Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Free { addr } = *op {
                unite(&provenance.value(module, addr));
            }
        }
        this
    }
}

impl Instrumenter {
    fn field_type(&self, field: Field, of: IntTy) -> IntTy {
        match field {
            Field::Base | Field::Poison | Field::AddressBits => of,
            Field::Size => self.module.machine.size_type(),
            Field::Tag => TAG,
        }
    }

    /// A metadata field of an abstract object, if that is constant.
    fn field_of(&mut self, object: usize, field: Field, ty: IntTy) -> Option<ExprId> {
        let object = self.provenance.objects[object];
        let value = match field {
            Field::Base => self.module.address(object.declared?),
            Field::Size => self.module.word(object.size?),
            Field::Tag => self.tag_constant(object.tag),
            Field::Poison | Field::AddressBits => return None,
        };
        Some(self.module.exprs.cast(value, ty))
    }

    pub(super) fn tag_constant(&mut self, tag: Tag) -> ExprId {
        self.module.exprs.constant(TAG, tag as i128)
    }

    /// Builds an expression for the metadata `field` of the value `id`, such as the size of the
    /// object that it points into. Creates shadow state on demand. Base and size are arbitrary if
    /// there is no object.
    pub(super) fn metadata(&mut self, id: ExprId, field: Field) -> ExprId {
        match field {
            Field::Poison => return self.poison(id),
            Field::AddressBits => return self.address_bits(id),
            Field::Base | Field::Size | Field::Tag => {}
        }
        let ty = self.field_type(field, self.module.exprs.ty(id));
        match self.provenance.source(&self.module, id) {
            Source::Object(object, _) => self
                .field_of(object, field, ty)
                .unwrap_or_else(|| self.module.exprs.constant(ty, 0)),
            Source::Number => self.metadata_of_number(id, field, ty),
            Source::Either([left, right]) => {
                let mut result = self.metadata_of_number(id, field, ty);
                for (pointer, other) in [(right, left), (left, right)] {
                    let (value, exprs) = (self.metadata(pointer, field), &mut self.module.exprs);
                    let other = exprs.cast(other, IntTy { signed: true, ..exprs.ty(other) });
                    let is_large = exprs.outside(other, 1 - MARGIN, MARGIN - 1);
                    result = exprs.ite(is_large, result, value);
                }
                result
            }
            Source::Var(var) => self
                .derived(&self.pointer(id), id, field)
                .unwrap_or_else(|| self.shadow(var, field)),
            Source::Cast(operand)
                if field != Field::Base
                    && self.module.exprs.ty(operand).bits < self.module.machine.pointer_bits =>
            {
                self.metadata_of_number(id, field, ty)
            }
            Source::Displaced(operand, _) | Source::Cast(operand) => {
                let value = self.metadata(operand, field);
                self.module.exprs.cast(value, ty)
            }
            Source::Ite(cond, yes, no) => {
                let [yes, no] = [yes, no].map(|branch| self.metadata(branch, field));
                self.module.exprs.ite(cond, yes, no)
            }
        }
    }

    fn metadata_of_number(&mut self, id: ExprId, field: Field, ty: IntTy) -> ExprId {
        if field != Field::Tag {
            return self.module.exprs.constant(ty, 0);
        }
        let [unknown, null] = [Tag::Unknown, Tag::Null].map(|tag| self.tag_constant(tag));
        let is_large = self.module.exprs.outside(id, 0, MARGIN - 1);
        self.module.exprs.ite(is_large, unknown, null)
    }

    /// Builds the metadata `field` of the expression `value` from its points-to information
    /// `pointer` alone, as when all possible objects have the same size. `None` if shadow state is
    /// needed.
    fn derived(&mut self, pointer: &Pointer, value: ExprId, field: Field) -> Option<ExprId> {
        let ty = self.field_type(field, self.module.exprs.ty(value));
        let is_word = ty.bits == self.module.machine.pointer_bits;
        let candidates = match (field, pointer.offset) {
            (Field::Tag, _) => Either::Left(pointer.targets.iter()),
            (_, Offset::Bottom) => return Some(self.module.exprs.constant(ty, 0)),
            (Field::Base, Offset::Constant(offset)) => {
                let offset = self.module.exprs.constant(ty, offset);
                return Some(self.module.exprs.binary(BinOp::Sub, value, offset));
            }
            (Field::Base, _) if pointer.may_be(Tag::Unknown) || !is_word => return None,
            _ => Either::Right(pointer.objects()),
        };
        candidates.map(|object| self.field_of(object, field, ty)).all_equal_value().ok()?
    }

    /// Builds an expression for the byte offset of the pointer `id` within its object. Where
    /// possible, the expression mentions no address.
    pub(super) fn offset(&mut self, id: ExprId) -> ExprId {
        if let Offset::Constant(offset) = self.pointer(id).offset {
            return self.module.exprs.constant(self.module.exprs.ty(id), offset);
        }
        match (self.module.exprs.get(id).kind.clone(), self.provenance.source(&self.module, id)) {
            (ExprKind::Pointer(PointerExpr::Offset { base, index, scale }), _) => {
                let offset = self.offset(base);
                self.module.exprs.integer_offset(offset, index, scale)
            }
            (ExprKind::Pointer(PointerExpr::Expose(pointer)), _) => self.offset(pointer),
            (
                ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), left, right),
                Source::Displaced(pointer, _),
            ) if pointer == left => {
                let offset = self.offset(left);
                self.module.exprs.binary(op, offset, right)
            }
            _ => {
                let base = self.metadata(id, Field::Base);
                self.module.exprs.binary(BinOp::Sub, id, base)
            }
        }
    }

    /// Reads the ghost variable for a metadata field of a variable. The ghost variable for a
    /// function's result is global.
    pub(super) fn shadow(&mut self, var: VarId, field: Field) -> ExprId {
        if !self.shadows.vars.contains_key(&(var, field)) {
            let data = self.module.vars[var.index()].clone();
            let scope = match data.scope {
                Scope::Local(func) if self.module.funcs[func.index()].ret == Some(var) => {
                    Scope::Global
                }
                scope => scope,
            };
            let name = format!("{}@{}", data.name, field.name());
            let ty = self.field_type(field, data.ty);
            let shadow = VarId::new(self.module.vars.len());
            let name = self.module.names.fresh(&name);
            self.module.vars.push(Var { ghost: true, ..Var::temporary(name, ty, scope) });
            if scope == Scope::Global {
                self.prologue
                    .push(Op::Assign { var: shadow, value: self.module.exprs.constant(ty, 0) });
            }
            self.shadows.vars.insert((var, field), shadow);
            self.shadows.pending.push((Carrier::Var(var), field));
        }
        self.module.read(self.shadows.vars[&(var, field)])
    }

    /// The shadow region for a metadata field of the values in a region.
    pub(super) fn shadow_of_region(&mut self, region: RegionId, field: Field) -> RegionId {
        if !self.shadows.regions.contains_key(&(region, field)) {
            let shadow = self.shadow_region(self.partition.regions[region.index()].width);
            self.shadows.regions.insert((region, field), shadow);
            self.shadows.pending.push((Carrier::Region(region), field));
        }
        self.shadows.regions[&(region, field)]
    }

    /// The shadow region that holds a metadata field of `object` and of the other objects in its
    /// group.
    pub(super) fn table(&mut self, object: usize, field: Field) -> RegionId {
        let key = (self.shadows.groups.find_mut(object), field);
        if !self.shadows.tables.contains_key(&key) {
            let table = self.shadow_region(Some(self.field_type(field, TAG).bits));
            self.shadows.tables.insert(key, table);
        }
        self.shadows.tables[&key]
    }

    /// The store that sets the metadata `field` to `value` for the object at the base address
    /// `addr`, in the table for the abstract `object`. `None` if nothing reads that table.
    pub(super) fn update(
        &self,
        object: usize,
        field: Field,
        addr: ExprId,
        value: ExprId,
    ) -> Option<Op> {
        let &region = self.shadows.tables.get(&(self.shadows.groups.find(object), field))?;
        Some(Op::Store { addr, value, region })
    }

    /// Inserts the updates of all shadow variables and regions in use, at the edges that write the
    /// shadowed values. Repeats for any further shadow state that these updates read.
    pub(super) fn propagate_shadows(&mut self) {
        let mut definitions: FxHashMap<Carrier, ShortList<usize>> = FxHashMap::default();
        let mut calls = vec![Vec::new(); self.module.funcs.len()];
        for &at in &self.edges {
            let op = &self.module.graph.edges[at].op;
            if let Op::Call { callee, .. } = *op {
                calls[callee.index()].push(at);
            }
            if let Some(defined) =
                op.written().map(Carrier::Var).or(op.accessed().map(Carrier::Region))
            {
                definitions.entry(defined).or_default().push(at);
            }
        }
        while let Some((carrier, field)) = self.shadows.pending.pop() {
            for &at in definitions.get(&carrier).into_iter().flatten() {
                match carrier {
                    Carrier::Var(var) => self.define(at, var, field),
                    _ if field == Field::Poison => self.store_poison(at),
                    _ => self.store_field(at, field),
                }
            }
            if let Carrier::Var(var) = carrier {
                self.pass_as_parameter(var, field, &calls);
            }
        }
        for at in self.edges.clone() {
            let Op::Alloc { var, size, .. } = self.op(at) else { continue };
            let (object, base) = (self.provenance.sites[&at], self.module.read(var));
            let tag = self.tag_constant(self.provenance.objects[object].tag);
            for (field, value) in [(Field::Size, size), (Field::Tag, tag)] {
                self.update(object, field, base, value)
                    .into_iter()
                    .for_each(|op| self.after(at, op));
            }
        }
        self.poison_new_objects();
    }

    /// If `var` is a parameter, adds a ghost parameter for its metadata `field`, and passes the
    /// argument's metadata at every call. `calls` has the call edges of each function.
    fn pass_as_parameter(&mut self, var: VarId, field: Field, calls: &[Vec<usize>]) {
        let Scope::Local(func) = self.module.vars[var.index()].scope else { return };
        let params = &mut self.module.funcs[func.index()].params;
        let position = params.iter().position(|&param| param == var);
        let calls = &calls[func.index()];
        let Some(position) = position.filter(|_| !calls.is_empty()) else { return };
        params.push(self.shadows.vars[&(var, field)]);
        for &at in calls {
            let value = self.metadata(self.op(at).operands()[position], field);
            if let Op::Call { args, .. } = &mut self.module.graph.edges[at].op {
                args.push(value);
            }
        }
    }

    fn store_field(&mut self, at: usize, field: Field) {
        if let Op::Store { addr, value, region } = self.op(at) {
            let value = self.metadata(value, field);
            let region = self.shadow_of_region(region, field);
            self.before(at, Op::Store { addr, value, region });
        }
    }

    /// Updates a metadata field of `var` along an edge that writes the variable.
    fn define(&mut self, at: usize, var: VarId, field: Field) {
        let (shadow, current) = (self.shadows.vars[&(var, field)], self.module.read(var));
        let ty = self.module.vars[shadow.index()].ty;
        let is_local = !self.startup.contains(&at) && !self.module.vars[var.index()].ghost;
        let value = match (self.op(at), field) {
            (Op::Assign { value, .. }, _) => {
                let value = self.metadata(value, field);
                if value != self.module.read(shadow) {
                    self.before(at, Op::Assign { var: shadow, value });
                }
                return;
            }
            (Op::Call { callee, .. }, _) => {
                self.shadow(self.module.funcs[callee.index()].ret.expect("it has a result"), field)
            }
            (Op::Load { addr, region, .. }, Field::Poison) => {
                self.load_poison(at, addr, region, ty)
            }
            (Op::Load { addr, region, .. }, Field::AddressBits) => {
                let region = self.shadow_of_region(region, field);
                return self.before(at, Op::Load { var: shadow, addr, region });
            }
            (Op::Alloc { .. }, Field::AddressBits) => self.module.exprs.constant(ty, -1),
            (Op::Load { addr, region, .. }, Field::Base) => {
                let content = self.provenance.regions[region.index()].clone();
                let Some(base) = self.derived(&content, current, field) else {
                    let region = self.shadow_of_region(region, field);
                    return self.before(at, Op::Load { var: shadow, addr, region });
                };
                // The lookups of the other fields follow, and may already be there.
                return self.first_after(at, Op::Assign { var: shadow, value: base });
            }
            (Op::Load { region, .. }, _) => self.look_up(at, current, region, field),
            (Op::Alloc { .. }, Field::Base) => current,
            (Op::Alloc { size, .. }, Field::Size) => size,
            (Op::Alloc { .. }, Field::Tag) => {
                self.tag_constant(self.provenance.objects[self.provenance.sites[&at]].tag)
            }
            (
                Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. },
                Field::Poison,
            ) if is_local => self.module.exprs.constant(ty, -1),
            (
                Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. },
                Field::Tag,
            ) if is_local => self.tag_constant(Tag::Invalid),
            (Op::Havoc { origin, .. }, Field::Tag) => {
                let [unknown, null] = [Tag::Unknown, Tag::Null].map(|tag| self.tag_constant(tag));
                if origin.unmodelled().is_some() {
                    unknown
                } else {
                    self.module.exprs.ite(current, unknown, null)
                }
            }
            _ => self.module.exprs.constant(ty, 0),
        };
        self.after(at, Op::Assign { var: shadow, value });
    }

    /// Builds an expression for the size or tag (`field`) of the object of the pointer `value`,
    /// which the edge `at` has just loaded from `region`. Unless the result is constant, it is
    /// looked up by the pointer's base address.
    fn look_up(&mut self, at: usize, value: ExprId, region: RegionId, field: Field) -> ExprId {
        let content = self.provenance.regions[region.index()].clone();
        if let Some(constant) = self.derived(&content, value, field) {
            return constant;
        }
        let (ty, word) = (self.field_type(field, TAG), self.module.machine.size_type());
        let base = self.metadata(value, Field::Base);
        let [base, value] = [base, value].map(|id| self.module.exprs.cast(id, word));
        let is_unknown = field == Field::Tag && content.may_be(Tag::Unknown);
        let mut result =
            self.module.exprs.constant(ty, if is_unknown { Tag::Unknown as i128 } else { 0 });
        // Declared objects precede the others.
        let is_declared = |&object: &usize| self.provenance.objects[object].declared.is_some();
        let mut fixed =
            Vec::from_iter(content.objects().take_while(is_declared).take(LINEAR_SEARCH + 1));
        let in_table = if fixed.len() > LINEAR_SEARCH {
            if self.shadows.entered_regions.insert((region, field)) {
                self.enter(&Vec::from_iter(content.objects().take_while(is_declared)), field);
            }
            // The loaded variable may have any of the objects, so they are in one group.
            fixed.drain(..).next()
        } else {
            content.objects().nth(fixed.len())
        };
        if let Some(object) = in_table {
            let table = self.table(object, field);
            let (load, entry) = self.load(at, table, base, ty);
            self.after(at, load);
            result = if is_unknown { self.module.exprs.ite(entry, entry, result) } else { entry };
        }
        result = self.search(&fixed, base, field, result);
        if field == Field::Size {
            return result;
        }
        let non_null = if is_unknown || content.offset == Offset::Constant(0) {
            value
        } else {
            self.module.exprs.outside(value, 0, MARGIN - 1)
        };
        let null = self.tag_constant(Tag::Null);
        self.module.exprs.ite(non_null, result, null)
    }

    /// Stores a metadata field of declared objects in its table at the start of the program, once
    /// for each.
    fn enter(&mut self, objects: &[usize], field: Field) {
        let entered = self.shadows.entered.entry(field).or_default();
        entered.grow(self.provenance.objects.len());
        let (word, new) = (self.module.machine.size_type(), objects.iter().copied());
        for object in Vec::from_iter(new.filter(|&object| !entered.put(object))) {
            let [addr, value] = [Field::Base, field].map(|field| {
                let ty = self.field_type(field, word);
                self.field_of(object, field, ty).expect("the object is declared")
            });
            let region = self.table(object, field);
            self.prologue.push(Op::Store { addr, value, region });
        }
    }

    /// Builds a chain of conditionals that compares `base` with the address of each of the declared
    /// `objects` and yields that object's metadata `field`, or `default` if none matches.
    fn search(&mut self, objects: &[usize], base: ExprId, field: Field, default: ExprId) -> ExprId {
        let (word, ty) = (self.module.machine.size_type(), self.module.exprs.ty(default));
        let get = |this: &mut Self, object, field, ty| {
            this.field_of(object, field, ty).expect("the object is declared")
        };
        objects.iter().fold(default, |otherwise, &object| {
            let (address, value) =
                (get(self, object, Field::Base, word), get(self, object, field, ty));
            let found = self.module.exprs.cmp(CmpOp::Eq, base, address);
            self.module.exprs.ite(found, value, otherwise)
        })
    }
}
