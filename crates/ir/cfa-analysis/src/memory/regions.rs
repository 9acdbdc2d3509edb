// SPDX-License-Identifier: Apache-2.0
//! Partitions memory into regions, one per field of each points-to class, and finds dead stores.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::ir::Offsets;
use cfa::{
    Check, CopyShape, ExprId, ExprKind, Module, Object, ObjectId, ObjectOp, Op, Region, RegionId,
};
use rustc_hash::{FxHashMap, FxHashSet};

use super::bases::Bases;
use super::classes::{Bytes, Class, Field};
use super::padding;
use super::placement::{self, Dependences};
use super::points_to::PointsTo;
use super::reach::{self, Reach};
use super::{Environment, Input};

/// An access through a pointer that may come from the environment.
pub struct UnknownAccess {
    /// The index of the access's edge.
    pub edge: usize,
    /// The inclusive address intervals of the objects that the program itself lets the pointer
    /// point into.
    pub known: Arc<[(u64, u64)]>,
}

/// The division of a module's memory into regions, with the other results of the unification-based
/// points-to analysis.
#[derive(Default)]
pub struct Partition {
    /// The regions. [`RegionId::SHARED`] is the first.
    pub regions: Vec<Region>,
    /// The regions that each edge accesses: several for [`Op::Zero`] and for the copy of a prefix,
    /// none for a dead store.
    pub of_edges: BTreeMap<usize, Vec<RegionId>>,
    /// The first region of each declared object.
    pub of_objects: Vec<RegionId>,
    /// The expressions that depend on the placement of objects.
    pub placement: Dependences,
    /// The edges that choose and store padding which is never read.
    pub unobserved_padding: Vec<usize>,
    /// The edges that access objects allocated by the same activation.
    pub fresh: FxHashSet<usize>,
    /// The edges with a [`Check::SameObject`] whose pointers have the same base.
    pub same_object: FxHashSet<usize>,
    /// The accesses through pointers from the environment.
    pub unknown: Vec<UnknownAccess>,
    /// What each of [`Environment::escaping`] reaches, in their order.
    pub reach: Vec<Reach>,
}

/// Partitions the memory of a module, such that no execution without undefined behaviour accesses a
/// byte through two regions. Fills and copies of units must be expanded into loads and stores.
///
/// `None` if a pointer from the environment is accessed without [`Environment::externals_in_memory`].
pub fn partition(module: &Module, environment: &Environment) -> Option<Partition> {
    let input = &Input::new(module, environment);
    let found = &mut PointsTo::for_regions(input)?;
    let mut result = Partition::undivided(input, found)?;
    let bases = Bases::new(input, found);
    result.placement = placement::dependences(input, found, &bases);
    result.fresh = bases.fresh(input, found);
    for &(at, edge) in &input.constraints {
        if let Some(&ObjectOp::Check(Check::SameObject([left, right]))) = edge.op.as_object()
            && bases.same_object(input, found, left, right)
        {
            result.same_object.insert(at);
        }
    }
    result.assign_regions(input, found);
    Some(result)
}

/// Like [`partition`], but leaves `placement`, `fresh` and `same_object` empty, which saves more
/// than half of the time.
pub fn regions(module: &Module, environment: &Environment) -> Option<Partition> {
    let input = &Input::new(module, environment);
    let found = &mut PointsTo::for_regions(input)?;
    let mut result = Partition::undivided(input, found)?;
    result.assign_regions(input, found);
    Some(result)
}

/// The pointer through which an operation accesses memory.
pub(super) fn accessed_pointer(op: &Op) -> Option<ExprId> {
    match *op {
        Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Zero { addr, .. } => Some(addr),
        _ => match op.as_object() {
            Some(&ObjectOp::Copy { to, shape: CopyShape::Prefix(_), .. }) => Some(to),
            _ => None,
        },
    }
}

fn unknown_accesses(input: &Input<'_>, found: &mut PointsTo<'_>) -> Vec<UnknownAccess> {
    let mut unknown = Vec::new();
    if !found.wild {
        return unknown;
    }
    let mut of_class: FxHashMap<Option<usize>, Arc<[_]>> = FxHashMap::default();
    for &(at, edge) in &input.constraints {
        if let Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Zero { addr, .. } = edge.op {
            let class = found.target(addr).class;
            if found.is_unknown(addr) || input.environment.isolated && class.is_none() {
                let known = of_class.entry(class).or_insert_with(|| {
                    class.map(|class| intervals(input, found, class).into()).unwrap_or_default()
                });
                unknown.push(UnknownAccess { edge: at, known: known.clone() });
            }
        }
    }
    unknown
}

/// The address intervals that contain the objects of a class and no other declared object.
fn intervals(input: &Input<'_>, found: &PointsTo<'_>, class: usize) -> Vec<(u64, u64)> {
    let (objects, end) = (&input.module.objects, |object: &Object| object.addr + object.size);
    let members = Vec::from_iter((0..objects.len()).filter(|&at| found.classes.find(at) == class));
    let runs = members.chunk_by(|a, b| a + 1 == *b);
    let declared = runs.map(|run| (objects[run[0]].addr, end(&objects[run[run.len() - 1]])));
    let heap = (objects.last().map_or(0, end) + 1, u64::MAX >> (64 - input.pointer_bits));
    found.classes.get(class).allocated.then_some(heap).into_iter().chain(declared).collect()
}

/// The regions that have been created for the fields of the classes.
struct Fields<'a> {
    input: &'a Input<'a>,
    /// The classes that lie in [`RegionId::SHARED`].
    shared: BTreeSet<usize>,
    zeroed: FxHashSet<usize>,
    /// The declared objects of each class.
    objects: FxHashMap<usize, Vec<ObjectId>>,
    /// The regions by class and start of the field.
    ids: BTreeMap<(usize, i64), RegionId>,
}

impl Fields<'_> {
    /// The region of a field, which is created if necessary.
    fn region(
        &mut self,
        regions: &mut Vec<Region>,
        (root, class): (usize, &Class),
        field: &Field,
    ) -> RegionId {
        *self.ids.entry((root, field.start)).or_insert_with(|| {
            let bytes = field.end - field.start;
            let aligned = matches!(bytes, 1 | 2 | 4 | 8)
                && field.start % bytes == 0
                && i64::try_from(class.stride).is_ok_and(|stride| stride % bytes == 0);
            regions.push(Region {
                width: (field.uniform && aligned).then_some((bytes * 8) as u32),
                zeroed: self.zeroed.contains(&root),
                objects: self.objects.get(&root).cloned().unwrap_or_default(),
                others: class.allocated,
                offsets: Offsets { start: field.start, end: field.end, stride: class.stride },
                shadow: false,
            });
            RegionId::new(regions.len() - 1)
        })
    }

    /// Whether the contents of a field can be observed.
    fn is_live(&self, field: &Field) -> bool {
        field.loaded || self.input.environment.scanned
    }

    /// The regions of a class that overlap some bytes, and whose contents can be observed.
    fn live_regions(&self, found: &PointsTo<'_>, root: usize, bytes: Bytes) -> Vec<RegionId> {
        if self.shared.contains(&root) {
            return vec![RegionId::SHARED];
        }
        let fields = found.classes.get(root).overlapping(bytes).filter(|field| self.is_live(field));
        fields.map(|field| self.ids[&(root, field.start)]).collect()
    }

    /// The region that stands for the objects of a class.
    fn first_region(&self, root: usize) -> RegionId {
        let mut ids = self.ids.range((root, i64::MIN)..=(root, i64::MAX));
        ids.next().map_or(RegionId::SHARED, |(_, &id)| id)
    }
}

impl Partition {
    /// The initial partition, in which all memory is in the shared region. Like [`partition`],
    /// returns `None` if the program dereferences a pointer from the environment but its external
    /// variables are not in memory.
    fn undivided(input: &Input<'_>, found: &mut PointsTo<'_>) -> Option<Self> {
        let unknown = unknown_accesses(input, found);
        if !unknown.is_empty() && !input.environment.externals_in_memory {
            return None;
        }
        let shared = Region {
            width: None,
            zeroed: false,
            objects: Vec::new(),
            others: true,
            offsets: Offsets::ALL,
            shadow: false,
        };
        Some(Self {
            regions: vec![shared],
            of_objects: vec![RegionId::SHARED; input.module.objects.len()],
            unknown,
            ..Self::default()
        })
    }

    fn assign_regions(&mut self, input: &Input<'_>, found: &mut PointsTo<'_>) {
        self.unobserved_padding = padding::unobserved(input, found);
        if found.wild && !(input.environment.isolated && found.converged) {
            self.use_one_region(input, found);
        } else {
            self.divide(input, found);
        }
        for at in &self.unobserved_padding {
            self.of_edges.remove(at);
        }
    }

    fn use_one_region(&mut self, input: &Input<'_>, found: &mut PointsTo<'_>) {
        self.regions[0].objects = (0..input.module.objects.len()).map(ObjectId::new).collect();
        for &(at, edge) in &input.constraints {
            if accessed_pointer(&edge.op).is_some() {
                self.of_edges.insert(at, vec![RegionId::SHARED]);
            }
        }
        for escape in &input.environment.escaping {
            self.reach.push(reach::reach(input, found, escape, |_, _, _| vec![RegionId::SHARED]));
        }
    }

    fn divide(&mut self, input: &Input<'_>, found: &mut PointsTo<'_>) {
        let module = input.module;
        let mut fields = Fields {
            input,
            shared: reach::shared_classes(input, found),
            zeroed: zeroed_classes(input, found),
            objects: FxHashMap::default(),
            ids: BTreeMap::new(),
        };
        let mut roots = Vec::new();
        for object in (0..module.objects.len()).map(ObjectId::new) {
            let root = found.classes.find(object.index());
            if fields.shared.contains(&root) {
                self.regions[0].objects.push(object);
            }
            fields.objects.entry(root).or_default().push(object);
            roots.push(root);
        }
        roots.extend(input.constraints.iter().filter_map(|&(at, _)| found.allocated_by(at)));
        let mut seen = FxHashSet::from_iter(fields.shared.iter().copied());
        for root in roots.into_iter().filter(|&root| seen.insert(root)) {
            let class = found.classes.get(root);
            for field in class.fields.values() {
                if fields.is_live(field) {
                    fields.region(&mut self.regions, (root, class), field);
                }
            }
        }
        for &(at, edge) in &input.constraints {
            if let Some(regions) = self.regions_of(&mut fields, found, at, &edge.op) {
                self.of_edges.insert(at, regions);
            }
        }
        for (at, region) in self.of_objects.iter_mut().enumerate() {
            *region = fields.first_region(found.classes.find(at));
        }
        for &(at, _) in &input.constraints {
            if let Some(root) = found.allocated_by(at) {
                self.of_edges.insert(at, vec![fields.first_region(root)]);
            }
        }
        for escape in &input.environment.escaping {
            let live = |found: &PointsTo<'_>, root, bytes| fields.live_regions(found, root, bytes);
            self.reach.push(reach::reach(input, found, escape, live));
        }
    }

    /// The regions that the operation `op` of edge `at` accesses, which are created if necessary.
    /// Empty for a dead store; `None` if the operation does not access memory.
    fn regions_of(
        &mut self,
        fields: &mut Fields<'_>,
        found: &mut PointsTo<'_>,
        at: usize,
        op: &Op,
    ) -> Option<Vec<RegionId>> {
        let (input, addr) = (fields.input, accessed_pointer(op)?);
        let module = input.module;
        let root = found.target(addr).class;
        let Some(root) = root.filter(|root| !fields.shared.contains(root)) else {
            return Some(vec![RegionId::SHARED]);
        };
        let (bits, is_removable) = match *op {
            Op::Load { var, .. } => (module.vars[var.index()].ty.bits, false),
            Op::Store { value, .. } => {
                let bits = module.exprs.ty(value).bits;
                (bits, module.exprs.is_total(value) && is_valid_store(input, at, addr, bits))
            }
            _ => return Some(fields.live_regions(found, root, Bytes::ALL)),
        };
        let (_, offset) = found.access(addr, bits / 8).expect("the address has a class");
        let field = found.classes.field(root, offset);
        if is_removable && !fields.is_live(field) {
            return Some(Vec::new());
        }
        Some(vec![fields.region(&mut self.regions, (root, found.classes.get(root)), field)])
    }
}

/// Whether a store is always within the bounds of one writable declared object.
fn is_valid_store(input: &Input<'_>, edge: usize, addr: ExprId, bits: u32) -> bool {
    let Some((object, offset)) = input.module.exprs.as_address(addr) else { return false };
    let object = &input.module.objects[object.index()];
    u64::try_from(offset).is_ok_and(|offset| offset + u64::from(bits / 8) <= object.size)
        && (!object.constant || input.startup.contains(&edge))
}

/// The classes whose objects are all zero-initialised: static objects before any store, dynamic
/// ones on allocation.
fn zeroed_classes(input: &Input<'_>, found: &PointsTo<'_>) -> FxHashSet<usize> {
    let Module { exprs, objects, .. } = input.module;
    let (mut cleared, mut zeroings) = (vec![false; objects.len()], FxHashSet::default());
    for &(at, edge) in &input.constraints {
        let Op::Zero { addr, size, .. } = edge.op else { continue };
        if let ExprKind::Var(var) = exprs.get(addr).kind {
            zeroings.insert((edge.src, var));
        } else if let Some((object, 0)) = exprs.as_address(addr) {
            let is_whole = exprs.as_const(size) == Some(objects[object.index()].size.into());
            cleared[object.index()] |= is_whole && input.startup.contains(&at);
        }
    }
    let mut zeroed = FxHashSet::from_iter(found.classes.roots());
    for at in (0..objects.len()).filter(|&at| !cleared[at]) {
        zeroed.remove(&found.classes.find(at));
    }
    for &(at, edge) in &input.constraints {
        if let (&Op::Alloc { var, .. }, Some(class)) = (&edge.op, found.allocated_by(at))
            && !zeroings.contains(&(edge.dst, var))
        {
            zeroed.remove(&class);
        }
    }
    zeroed
}
