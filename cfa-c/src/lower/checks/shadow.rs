// SPDX-License-Identifier: Apache-2.0
//! Disjoint pointer metadata (Nagarakatte, Zhao, Martin and Zdancewic, *SoftBound*, 2009).
//!
//! A pointer in a variable has its object's base address, size and [`Tag`] in ghost variables. A
//! pointer in memory has only the base, byte for byte in a shadow region; loading it looks up the rest
//! in tables indexed by the base. Metadata is created on demand and omitted where it is constant.

use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, FuncId, HavocOrigin, IntTy, MARGIN, Op, RegionId, Scope, VarId,
};
use indexmap::IndexMap;
use itertools::Itertools;
use petgraph::unionfind::UnionFind;
use rustc_hash::FxHashMap;

use super::instrumenter::Instrumenter;
use super::provenance::{AbstractObject, Carrier, Offset, Pointer, Provenance, Source, Tag};
use crate::lower::Lower;

pub(super) const TAG: IntTy = IntTy { bits: 8, signed: false };

/// A lookup among more fixed objects is a binary search.
const LINEAR_SEARCH: usize = 16;

/// A component of the metadata of a value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Field {
    Base,
    Size,
    Tag,
    /// The mask of uninitialised bits.
    Poison,
}

/// The metadata created so far.
pub(super) struct Shadows {
    vars: FxHashMap<(VarId, Field), VarId>,
    regions: FxHashMap<(RegionId, Field), RegionId>,
    /// The tables indexed by base address, for each group of objects.
    pub(super) tables: IndexMap<(usize, Field), RegionId>,
    /// Objects are in one group if a pointer may point to either.
    pub(super) groups: UnionFind<usize>,
    /// The edges that define each variable or region.
    definitions: FxHashMap<Carrier, Vec<usize>>,
    calls: FxHashMap<FuncId, Vec<usize>>,
    /// Metadata whose definitions are not yet instrumented.
    pending: Vec<(Carrier, Field)>,
}

impl Shadows {
    pub(super) fn new(lower: &Lower<'_>, provenance: &Provenance, edges: &[usize]) -> Self {
        let (vars, regions, tables, definitions, calls, pending) = Default::default();
        let groups = UnionFind::new(provenance.objects.len());
        let mut this = Self { vars, regions, tables, groups, definitions, calls, pending };
        let mut unite = |pointer: &Pointer| {
            pointer.objects().tuple_windows().for_each(|(a, b)| _ = this.groups.union(a, b))
        };
        provenance.vars.iter().for_each(&mut unite);
        for &at in edges {
            let op = &lower.graph.edges[at].op;
            if let Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Free { addr } = *op {
                unite(&provenance.value(lower, addr));
            }
            if let Op::Call { callee, .. } = *op {
                this.calls.entry(callee).or_default().push(at);
            }
            if let Some(defined) =
                op.written().map(Carrier::Var).or(op.accessed().map(Carrier::Region))
            {
                this.definitions.entry(defined).or_default().push(at);
            }
        }
        this
    }
}

impl AbstractObject {
    fn get(&self, field: Field) -> Option<i128> {
        match field {
            Field::Base => self.address.map(i128::from),
            Field::Size => self.size,
            Field::Tag => Some(self.tag as i128),
            Field::Poison => None,
        }
    }
}

impl Instrumenter<'_, '_> {
    fn field_type(&self, field: Field, of: IntTy) -> IntTy {
        match field {
            Field::Base | Field::Poison => of,
            Field::Size => self.lower.machine.size_type(),
            Field::Tag => TAG,
        }
    }

    pub(super) fn tag_constant(&mut self, tag: Tag) -> ExprId {
        self.lower.exprs.constant(TAG, tag as i128)
    }

    /// The metadata of an expression. Base and size are arbitrary if there is no object.
    pub(super) fn metadata(&mut self, id: ExprId, field: Field) -> ExprId {
        if field == Field::Poison {
            return self.poison(id);
        }
        let ty = self.field_type(field, self.lower.exprs.ty(id));
        match self.provenance.source(self.lower, id) {
            Source::Object(object, _) => self
                .lower
                .exprs
                .constant(ty, self.provenance.objects[object].get(field).unwrap_or(0)),
            Source::Var(var) => self
                .derived(&self.pointer(id), id, field)
                .unwrap_or_else(|| self.shadow(var, field)),
            Source::Displaced(operand, _) => self.metadata(operand, field),
            Source::Cast(operand)
                if field != Field::Base
                    && self.lower.exprs.ty(operand).bits < self.lower.machine.long_bits() =>
            {
                self.lower.exprs.constant(
                    ty,
                    self.provenance.objects[Tag::Unknown as usize].get(field).unwrap_or(0),
                )
            }
            Source::Cast(operand) => {
                let value = self.metadata(operand, field);
                self.lower.exprs.cast(value, ty)
            }
            Source::Ite(cond, yes, no) => {
                let [yes, no] = [yes, no].map(|branch| self.metadata(branch, field));
                self.lower.exprs.ite(cond, yes, no)
            }
        }
    }

    /// The metadata of `value`, if it follows from its abstract value.
    fn derived(&mut self, pointer: &Pointer, value: ExprId, field: Field) -> Option<ExprId> {
        let ty = self.field_type(field, self.lower.exprs.ty(value));
        let get = |object: usize| self.provenance.objects[object].get(field);
        let constant = match (field, pointer.offset) {
            (Field::Tag, _) => pointer.targets.ones().map(get).all_equal_value(),
            (_, Offset::Bottom) => Ok(Some(0)),
            (Field::Base, Offset::Constant(offset)) => {
                let offset = self.lower.exprs.constant(ty, offset);
                return Some(self.lower.exprs.binary(BinOp::Sub, value, offset));
            }
            (Field::Base, _)
                if pointer.may_be_unknown() || ty.bits != self.lower.machine.long_bits() =>
            {
                return None;
            }
            _ => pointer.objects().map(get).all_equal_value(),
        };
        Some(self.lower.exprs.constant(ty, constant.ok()??))
    }

    /// The distance of a pointer from its base. It mentions no address where that can be avoided.
    pub(super) fn offset(&mut self, id: ExprId) -> ExprId {
        match (
            self.pointer(id).offset,
            self.provenance.source(self.lower, id),
            &self.lower.exprs.get(id).kind,
        ) {
            (Offset::Constant(offset), ..) => self.word(offset),
            (
                _,
                Source::Displaced(pointer, _),
                &ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), left, right),
            ) if pointer == left => {
                let offset = self.offset(left);
                self.lower.exprs.binary(op, offset, right)
            }
            _ => {
                let base = self.metadata(id, Field::Base);
                self.lower.exprs.binary(BinOp::Sub, id, base)
            }
        }
    }

    /// Reads the ghost variable for a field of a variable. That of a function's result is global.
    pub(super) fn shadow(&mut self, var: VarId, field: Field) -> ExprId {
        if !self.shadows.vars.contains_key(&(var, field)) {
            let data = self.lower.vars[var.index()].clone();
            let scope = match data.scope {
                Scope::Local(func) if self.lower.funcs[func.index()].ret == Some(var) => {
                    Scope::Global
                }
                scope => scope,
            };
            let name = format!("{}@{}", data.name, format!("{field:?}").to_lowercase());
            let ty = self.field_type(field, data.ty);
            let shadow = self.lower.ghost(&name, ty, scope);
            if scope == Scope::Global {
                self.prologue
                    .push(Op::Assign { var: shadow, value: self.lower.exprs.constant(ty, 0) });
            }
            self.shadows.vars.insert((var, field), shadow);
            self.shadows.pending.push((Carrier::Var(var), field));
        }
        self.read(self.shadows.vars[&(var, field)])
    }

    /// The shadow region for a field of the values in a region.
    pub(super) fn shadow_of_region(&mut self, region: RegionId, field: Field) -> RegionId {
        if !self.shadows.regions.contains_key(&(region, field)) {
            let shadow = self.shadow_region(self.regions[region.index()].width);
            self.shadows.regions.insert((region, field), shadow);
            self.shadows.pending.push((Carrier::Region(region), field));
        }
        self.shadows.regions[&(region, field)]
    }

    /// The table with a field of an object and the others of its group.
    pub(super) fn table(&mut self, object: usize, field: Field) -> RegionId {
        let key = (self.shadows.groups.find_mut(object), field);
        if !self.shadows.tables.contains_key(&key) {
            let table = self.shadow_region(Some(self.field_type(field, TAG).bits));
            self.shadows.tables.insert(key, table);
        }
        self.shadows.tables[&key]
    }

    /// The store that updates a table, unless the table is never read.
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

    /// Instruments the definitions of all metadata that is used, transitively.
    pub(super) fn propagate_shadows(&mut self) {
        while let Some((carrier, field)) = self.shadows.pending.pop() {
            for at in self.shadows.definitions.get(&carrier).cloned().unwrap_or_default() {
                match carrier {
                    Carrier::Var(var) => self.define(at, var, field),
                    _ if field == Field::Poison => self.store_poison(at),
                    _ => self.store_base(at),
                }
            }
            if let Carrier::Var(var) = carrier {
                self.pass_as_parameter(var, field);
            }
        }
        for at in self.edges.clone() {
            let Op::Alloc { var, size, .. } = self.op(at) else { continue };
            let (object, base) = (self.provenance.sites[&at], self.read(var));
            let tag = self.tag_constant(self.provenance.objects[object].tag);
            for (field, value) in [(Field::Size, size), (Field::Tag, tag)] {
                self.update(object, field, base, value)
                    .into_iter()
                    .for_each(|op| self.after(at, op));
            }
        }
        self.poison_new_objects();
    }

    fn pass_as_parameter(&mut self, var: VarId, field: Field) {
        let Scope::Local(func) = self.lower.vars[var.index()].scope else { return };
        let params = &mut self.lower.funcs[func.index()].params;
        let position = params.iter().position(|&param| param == var);
        let Some((position, calls)) = position.zip(self.shadows.calls.get(&func)) else { return };
        params.push(self.shadows.vars[&(var, field)]);
        for at in calls.clone() {
            let value = self.metadata(self.op(at).operands()[position], field);
            if let Op::Call { args, .. } = &mut self.lower.graph.edges[at].op {
                args.push(value);
            }
        }
    }

    fn store_base(&mut self, at: usize) {
        if let Op::Store { addr, value, region } = self.op(at) {
            let value = self.metadata(value, Field::Base);
            let region = self.shadow_of_region(region, Field::Base);
            self.before(at, Op::Store { addr, value, region });
        }
    }

    /// Updates a field of `var` along an edge that writes the variable.
    fn define(&mut self, at: usize, var: VarId, field: Field) {
        let (shadow, current) = (self.shadows.vars[&(var, field)], self.read(var));
        let ty = self.lower.vars[shadow.index()].ty;
        let is_local = !self.startup.contains(&at) && !self.lower.vars[var.index()].ghost;
        let value = match (self.op(at), field) {
            (Op::Assign { value, .. }, _) => {
                let value = self.metadata(value, field);
                if value != self.read(shadow) {
                    self.before(at, Op::Assign { var: shadow, value });
                }
                return;
            }
            (Op::Call { callee, .. }, _) => {
                self.shadow(self.lower.funcs[callee.index()].ret.expect("it has a result"), field)
            }
            (Op::Load { addr, region, .. }, Field::Poison) => {
                self.load_poison(at, addr, region, ty)
            }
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
            (Op::Havoc { origin: HavocOrigin::Uninitialised, .. }, Field::Poison) if is_local => {
                self.lower.exprs.constant(ty, -1)
            }
            (Op::Havoc { origin: HavocOrigin::Uninitialised, .. }, Field::Tag) if is_local => {
                self.tag_constant(Tag::Invalid)
            }
            (Op::Havoc { origin, .. }, Field::Tag) => {
                let [unknown, null] = [Tag::Unknown, Tag::Null].map(|tag| self.tag_constant(tag));
                if origin.unmodelled().is_some() {
                    unknown
                } else {
                    self.lower.exprs.ite(current, unknown, null)
                }
            }
            _ => self.lower.exprs.constant(ty, 0),
        };
        self.after(at, Op::Assign { var: shadow, value });
    }

    /// The size or tag of a pointer that has just been loaded from a region.
    fn look_up(&mut self, at: usize, value: ExprId, region: RegionId, field: Field) -> ExprId {
        let content = self.provenance.regions[region.index()].clone();
        if let Some(constant) = self.derived(&content, value, field) {
            return constant;
        }
        let (ty, word) = (self.field_type(field, TAG), self.lower.machine.size_type());
        let base = self.metadata(value, Field::Base);
        let [base, value] = [base, value].map(|id| self.lower.exprs.cast(id, word));
        let is_unknown = field == Field::Tag && content.may_be_unknown();
        let mut result =
            self.lower.exprs.constant(ty, if is_unknown { Tag::Unknown as i128 } else { 0 });
        let (fixed, dynamic): (Vec<_>, Vec<_>) = content
            .objects()
            .partition(|&object| self.provenance.objects[object].address.is_some());
        if let Some(&object) = dynamic.first() {
            let table = self.table(object, field);
            let (load, entry) = self.load(at, table, base, ty);
            self.after(at, load);
            result = if is_unknown { self.lower.exprs.ite(entry, entry, result) } else { entry };
        }
        result = self.search(&fixed, base, field, result);
        if field == Field::Size {
            return result;
        }
        let non_null = if is_unknown || content.offset == Offset::Constant(0) {
            value
        } else {
            self.lower.outside(value, 0, MARGIN - 1)
        };
        let null = self.tag_constant(Tag::Null);
        self.lower.exprs.ite(non_null, result, null)
    }

    /// The field of the fixed object at `base`, or `default` if it is none of `objects`.
    fn search(&mut self, objects: &[usize], base: ExprId, field: Field, default: ExprId) -> ExprId {
        let get = |this: &Self, object: usize, field| {
            this.provenance.objects[object].get(field).expect("the object is fixed")
        };
        if objects.len() > LINEAR_SEARCH {
            let (low, high) = objects.split_at(objects.len() / 2);
            let pivot = self.word(get(self, high[0], Field::Base));
            let is_low = self.lower.exprs.cmp(CmpOp::Lt, base, pivot);
            let [low, high] = [low, high].map(|half| self.search(half, base, field, default));
            return self.lower.exprs.ite(is_low, low, high);
        }
        objects.iter().fold(default, |otherwise, &object| {
            let [address, value] = [Field::Base, field].map(|field| get(self, object, field));
            let value = self.lower.exprs.constant(self.lower.exprs.ty(default), value);
            let found = self.lower.equals(base, address);
            self.lower.exprs.ite(found, value, otherwise)
        })
    }
}
