// SPDX-License-Identifier: Apache-2.0
//! The objects whose addresses a device is given, as for DMA.
//!
//! ```c
//! DMA->DESTINATION = (uint32_t)frame;   // from here on, each read of `frame` is an input
//! ```
//!
//! So are the reads of the objects whose addresses are stored in `frame`, as in a descriptor. A device that may be
//! given a function, an allocated object or a part of an address is not supported.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::External;
use cfa::objects::Query;
use cfa::{
    BinOp, ExprId, ExprKind, HavocOrigin, IntTy, MARGIN, Module, ObjectId, ObjectOp, Op,
    PointerExpr, Scope, VarId,
};
use cfa_analysis::memory::{Carrier, Provenance, Tainted, taint};
use cfa_builder::Builder;

use crate::members::Members;

/// The most objects that one store is compared with.
const MAX_CANDIDATES: usize = 16;

/// The values of the flag of an object that has been given.
const PERHAPS: i128 = 1;
const CERTAINLY: i128 = 2;

/// What is assumed about the devices.
pub const ASSUMPTION: &str = "a device writes only to objects whose addresses it is given, and may do so at any time; an address that is shifted or reinterpreted is followed only through variables and members at fixed offsets";

/// What a store may give to a device.
#[derive(Default)]
struct Gift {
    /// The declared objects that the value may point to and that have an effect.
    objects: Vec<ObjectId>,
    /// Whether it may point to others, which are not supported.
    has_others: bool,
    /// Whether it may be a part of an address.
    is_derived: bool,
}

/// Decides what the values of a module give away.
pub struct Addresses<'m> {
    module: &'m Module,
    provenance: &'m Provenance,
    /// What may be a pointer that a cast has converted to an integer.
    converted: Tainted,
    /// What may be a pointer in any type, as far as [`Members`] follows it.
    reinterpreted: Tainted,
    /// The expressions that may take some bits of the latter, each with that operand.
    wholes: BTreeMap<ExprId, ExprId>,
    /// What may be computed from those.
    derived: Tainted,
    /// For each abstract object, those whose addresses are stored in it, and whether that is certain.
    contents: BTreeMap<usize, BTreeMap<usize, bool>>,
    /// The abstract objects that may hold a part of an address.
    with_parts: BTreeSet<usize>,
}

impl<'m> Addresses<'m> {
    /// `module` has regions, and `original` also has the stores that the program never reads.
    pub fn new(module: &'m Module, original: &Module, provenance: &'m Provenance) -> Self {
        let (exprs, edges) = (&module.exprs, module.reachable_edges());
        let is_exposure =
            |&id: &ExprId| matches!(exprs.get(id).kind, ExprKind::Pointer(PointerExpr::Expose(_)));
        let keeps = |id, operand| keeps_object(module, id, operand);
        let casts = Vec::from_iter(exprs.ids().filter(is_exposure).map(Carrier::Expr));
        let stores_pointer = |&at: &usize| matches!(module.graph.edges[at].op, Op::Store { value, .. } if module.pointers.contains(&value));
        let others = Vec::from_iter(edges.iter().copied().filter(|at| !stores_pointer(at)));
        let converted = taint(module, &others, casts.clone(), keeps);
        let members = Members::new(module, provenance, &edges);
        let pointers = module.pointers.iter().copied().map(Carrier::Expr);
        let reinterpreted = members.taint(casts.into_iter().chain(pointers).collect(), keeps);
        let mut this = Self {
            module,
            provenance,
            converted,
            reinterpreted,
            wholes: BTreeMap::new(),
            derived: Tainted::default(),
            contents: BTreeMap::new(),
            with_parts: BTreeSet::new(),
        };
        for id in exprs.ids() {
            let is_whole = |&it: &ExprId| {
                selects_bits(module, id, it)
                    && !keeps_object(module, id, it)
                    && this.reinterpreted.contains(&Carrier::Expr(it))
                    && !this.pointees(it).is_empty()
            };
            if let Some(whole) = exprs.operands(id).find(is_whole) {
                this.wholes.insert(id, whole);
            }
        }
        let seeds = this.wholes.keys().copied().map(Carrier::Expr).collect();
        this.derived = members.taint(seeds, |id, operand| selects_bits(module, id, operand));
        this.find_contents(original);
        this
    }

    fn find_contents(&mut self, original: &Module) {
        let mut copies = Vec::new();
        for at in original.reachable_edges() {
            let op = &original.graph.edges[at].op;
            if let Some(&ObjectOp::Copy { to, from, .. }) = op.as_object() {
                copies.push((self.objects_of(to), self.objects_of(from)));
            }
            let Op::Store { addr, value, .. } = *op else { continue };
            let (holders, held) = (self.objects_of(addr), self.pointees(value));
            let is_certain = holders.len() == 1 && held.len() == 1;
            for holder in holders {
                self.with_parts
                    .extend(self.derived.contains(&Carrier::Expr(value)).then_some(holder));
                for &object in &held {
                    *self.contents.entry(holder).or_default().entry(object).or_default() |=
                        is_certain;
                }
            }
        }
        let size = |this: &Self| {
            this.contents.values().map(BTreeMap::len).sum::<usize>() + this.with_parts.len()
        };
        loop {
            let before = size(self);
            for (targets, sources) in &copies {
                let held = sources.iter().filter_map(|it| self.contents.get(it));
                let held = BTreeSet::from_iter(held.flat_map(BTreeMap::keys).copied());
                if sources.iter().any(|it| self.with_parts.contains(it)) {
                    self.with_parts.extend(targets);
                }
                for (&target, &object) in
                    targets.iter().flat_map(|it| held.iter().map(move |held| (it, held)))
                {
                    self.contents.entry(target).or_default().entry(object).or_default();
                }
            }
            if size(self) == before {
                return;
            }
        }
    }

    /// The possible addresses of which some values have parts.
    fn taken_apart(&self, module: &Module, values: &[ExprId]) -> BTreeSet<ExprId> {
        let parts = cfa::reachable(values.iter().copied(), |id| module.exprs.operands(id));
        parts.iter().filter_map(|part| self.wholes.get(part)).copied().collect()
    }

    /// The abstract objects that an address may have.
    fn objects_of(&self, address: ExprId) -> Vec<usize> {
        self.provenance.value(self.module, address).objects().collect()
    }

    /// The same for a value, unless that is neither a pointer nor converted from one.
    fn pointees(&self, value: ExprId) -> Vec<usize> {
        let is_address = [&self.converted, &self.reinterpreted]
            .iter()
            .any(|it| it.contains(&Carrier::Expr(value)));
        let is_whole = self.module.exprs.ty(value).bits >= self.module.machine.pointer_bits;
        if is_address && is_whole { self.objects_of(value) } else { Vec::new() }
    }

    /// The declared object that an abstract one is, unless a device that has it is not supported.
    fn supported(&self, object: usize) -> Option<ObjectId> {
        self.provenance.objects[object]
            .declared
            .filter(|it| self.module.objects[it.index()].size > 0)
    }

    /// The objects that a device can find from one, each with whether it certainly can. `None` if it may find one that
    /// is not supported.
    fn closure(&self, first: ObjectId) -> Option<BTreeMap<ObjectId, bool>> {
        let (mut found, mut waiting) = (BTreeMap::from([(first, true)]), vec![first]);
        while let Some(holder) = waiting.pop() {
            for (&object, &is_certain) in
                self.contents.get(&Provenance::declared(holder)).into_iter().flatten()
            {
                let (object, is_certain) = (self.supported(object)?, is_certain && found[&holder]);
                if found.get(&object).is_none_or(|&known| is_certain && !known) {
                    found.insert(object, is_certain);
                    waiting.push(object);
                }
            }
        }
        Some(found)
    }

    /// What a stored value may give away.
    fn gift(&self, value: ExprId) -> Gift {
        let mut gift =
            Gift { is_derived: self.derived.contains(&Carrier::Expr(value)), ..Gift::default() };
        for object in self.pointees(value) {
            match self.supported(object).filter(|&it| self.closure(it).is_some()) {
                Some(object) => gift.objects.push(object),
                None => gift.has_others = true,
            }
        }
        if gift.objects.len() > MAX_CANDIDATES {
            gift = Gift { objects: Vec::new(), has_others: true, ..gift };
        }
        gift
    }
}

fn has_object(code: &mut Builder<'_>, value: ExprId) -> ExprId {
    let other = code.module.exprs.cast(value, code.module.machine.size_type());
    code.query(Query::SameObject { other }, other)
}

/// Whether an expression has the object of an operand.
pub(crate) fn keeps_object(module: &Module, id: ExprId, operand: ExprId) -> bool {
    let exprs = &module.exprs;
    match exprs.get(id).kind {
        _ if exprs.ty(id).bits < module.machine.pointer_bits => false,
        ExprKind::Cast(_) | ExprKind::Binary(BinOp::Add | BinOp::BitOr | BinOp::BitXor, ..) => true,
        ExprKind::Binary(BinOp::Sub, left, _) => operand == left,
        ExprKind::Binary(BinOp::BitAnd, _, mask) => {
            !matches!(exprs.as_const(mask), Some(0..MARGIN))
        }
        ExprKind::Pointer(PointerExpr::Offset { base, .. }) => operand == base,
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => false,
    }
}

/// Whether an expression has at least a byte of an operand, in some position.
fn selects_bits(module: &Module, id: ExprId, operand: ExprId) -> bool {
    let exprs = &module.exprs;
    match exprs.get(id).kind {
        ExprKind::Cast(_) | ExprKind::Binary(BinOp::BitOr, ..) => true,
        ExprKind::Binary(BinOp::Shl | BinOp::Shr | BinOp::Div, left, right) => {
            operand == left && exprs.as_const(right).is_some()
        }
        ExprKind::Binary(BinOp::BitAnd, _, mask) => {
            exprs.as_const(mask).is_some_and(|it| it.count_ones() >= 8)
        }
        _ => false,
    }
}

/// The flags of the objects that devices may be given.
#[derive(Default)]
pub struct Given {
    flags: BTreeMap<ObjectId, VarId>,
    /// The variable that is 1 once the program has taken an address apart, if anything depends on that.
    has_parts: Option<VarId>,
}

impl Given {
    /// Those objects.
    pub fn objects(&self) -> BTreeSet<ObjectId> {
        self.flags.keys().copied().collect()
    }

    /// Emits the code for a value that is stored to a device. It is `known` in the module of `addresses`.
    pub fn give(
        &mut self,
        code: &mut Builder<'_>,
        addresses: &Addresses<'_>,
        value: ExprId,
        known: ExprId,
    ) {
        let Gift { objects, has_others, is_derived } = addresses.gift(known);
        if is_derived {
            self.note_parts(code, addresses, &[value]);
            self.refuse_part(code);
        }
        if objects.is_empty() && !has_others {
            return;
        }
        let end = code.fresh();
        for object in objects {
            let (is_it, otherwise) = (code.points_to(value, object), code.fresh());
            code.branch(is_it, otherwise);
            let mut closure = addresses.closure(object).expect("it is supported");
            if closure.keys().any(|&it| addresses.with_parts.contains(&Provenance::declared(it))) {
                self.refuse_part(code);
            }
            closure.retain(|found, _| !code.module.objects[found.index()].constant);
            for (found, is_certain) in closure {
                let var = *self.flags.entry(found).or_insert_with(|| {
                    let name = format!("(given {})", code.module.objects[found.index()].name);
                    code.module.ghost(&name, IntTy::INT, Scope::Global)
                });
                let value = code
                    .module
                    .exprs
                    .constant(IntTy::INT, if is_certain { CERTAINLY } else { PERHAPS });
                code.emit(Op::Assign { var, value });
            }
            code.flow_to(end);
            code.current = otherwise;
        }
        if has_others {
            let has_object = has_object(code, value);
            code.when(has_object, |code| {
                code.refuse("an address that is given to a device, as for DMA")
            });
        }
        code.flow_to(end);
    }

    fn refuse_part(&mut self, code: &mut Builder<'_>) {
        let var = self.has_parts(code.module);
        let has_parts = code.module.read(var);
        code.when(has_parts, |code| {
            code.refuse("a part of an address that is given to a device, as for DMA")
        });
    }

    /// Maintains the flags, when all stores have been seen. `edges` are those of the program itself.
    pub fn finish(&mut self, module: &mut Module, addresses: &Addresses<'_>, edges: &[usize]) {
        for &at in if self.has_parts.is_some() { edges } else { &[] } {
            let values = match module.graph.edges[at].op {
                Op::Assign { value, .. } | Op::Store { value, .. } => vec![value],
                Op::Call { ref args, .. } => args.to_vec(),
                _ => continue,
            };
            if !addresses.taken_apart(module, &values).is_empty() {
                Builder::before(module, at, |code| self.note_parts(code, addresses, &values));
            }
        }
        let (value, flags) =
            (module.exprs.constant(IntTy::INT, 0), self.flags.values().chain(&self.has_parts));
        let ops = Vec::from_iter(flags.map(|&var| Op::Assign { var, value }));
        if !ops.is_empty() {
            Builder::at_startup(module, ops);
        }
    }

    /// Emits the code that notes whether some values take the address of an object apart.
    fn note_parts(&mut self, code: &mut Builder<'_>, addresses: &Addresses<'_>, values: &[ExprId]) {
        for whole in addresses.taken_apart(code.module, values) {
            let (var, value) =
                (self.has_parts(code.module), code.module.exprs.constant(IntTy::INT, 1));
            let has_object = has_object(code, whole);
            code.when(has_object, |code| code.emit(Op::Assign { var, value }));
        }
    }

    fn has_parts(&mut self, module: &mut Module) -> VarId {
        *self.has_parts.get_or_insert_with(|| {
            module.ghost("(an address is taken apart)", IntTy::INT, Scope::Global)
        })
    }

    /// Emits the code that follows a load into `var`, if `is_its` says that it has read a certain object.
    pub fn overwrite(&self, code: &mut Builder<'_>, var: VarId, object: ObjectId, is_its: ExprId) {
        let (flag, loaded) = (code.module.read(self.flags[&object]), code.module.read(var));
        // A device that writes a pointer follows a protocol.
        let level = if code.module.pointers.contains(&loaded) { CERTAINLY + 1 } else { CERTAINLY };
        let exprs = &mut code.module.exprs;
        let (is_given, is_input) = (exprs.and(is_its, flag), exprs.equals(flag, level));
        code.when(is_given, |code| {
            let (otherwise, end) = (code.fresh(), code.fresh());
            code.branch(is_input, otherwise);
            code.emit(Op::Havoc { var, origin: HavocOrigin::External(External::DirectAccess) });
            code.flow_to(end);
            code.current = otherwise;
            let what = "what a device may write to memory, as by DMA".into();
            code.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } });
            code.flow_to(end);
        });
    }
}
