// SPDX-License-Identifier: Apache-2.0
//! What is known about pointers even in a program whose memory is one region.
//!
//! An object is *sealed* if its address only ever gets into variables. No pointer of unknown origin
//! reaches it, so all its stores are known. The library's table of signal handlers is sealed, and so are
//! most flags that handlers set.

use cfa::{ExprId, ExprKind, HavocOrigin, Module, Op, PointerExpr, Scope, VarId};
use cfa_analysis::memory::{ObjectSet, Offset, Pointer, Provenance, Survey, Tag};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::Software;

/// The model that stores a set of signals, which lies beside the handler in a `struct sigaction`. No
/// such set is the address of code.
const WRITE_SIGNALS: &str = "__write_signals";

/// A place from which a value is copied.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Origin {
    Operand(ExprId),
    Variable(VarId),
    /// The operation on an edge, which writes a variable.
    Result(usize),
}

/// The points-to sets of a survey, with its sealed objects.
pub(super) struct Pointers<'s> {
    module: &'s Module,
    pub(super) provenance: &'s Provenance,
    sealed: FixedBitSet,
    /// The edges that may store to each sealed object.
    stores: FxHashMap<usize, Vec<usize>>,
    definitions: FxHashMap<VarId, Vec<Origin>>,
    startup: &'s FxHashSet<usize>,
}

impl<'s> Pointers<'s> {
    pub(super) fn new(survey: &'s Survey, software: &Software) -> Self {
        let (module, provenance) = (&survey.module, survey.provenance());
        let sealed = sealed_objects(survey, provenance, software);
        let mut stores = FxHashMap::<_, Vec<_>>::default();
        let mut definitions = FxHashMap::<_, Vec<_>>::default();
        for &at in &survey.edges_of_copy {
            let op = &module.graph.edges[at].op;
            if let Some(var) = op.written() {
                definitions.entry(var).or_default().push(Origin::Result(at));
            }
            if let Op::Store { addr, .. } = *op {
                for object in provenance.value(module, addr).targets.among(&sealed) {
                    stores.entry(object).or_default().push(at);
                }
            } else if let Op::Call { callee, args, .. } = op {
                for (&param, &arg) in module.funcs[callee.index()].params.iter().zip(args) {
                    definitions.entry(param).or_default().push(Origin::Operand(arg));
                }
            }
        }
        let startup = &survey.startup_of_copy;
        Self { module, provenance, sealed, stores, definitions, startup }
    }

    pub(super) fn value(&self, id: ExprId) -> Pointer {
        self.provenance.value(self.module, id)
    }

    /// Whether a pointer with `targets` can only reach sealed objects.
    pub(super) fn are_sealed(&self, targets: &ObjectSet) -> bool {
        targets.iter().all(|it| it < Tag::Unknown as usize || self.sealed.contains(it))
    }

    /// The functions to which `pointer` may point; `None` if it may lead to other code.
    pub(super) fn callees(&self, pointer: ExprId) -> Option<ObjectSet> {
        let (mut found, mut seen) = (ObjectSet::default(), FxHashSet::default());
        let mut open = vec![Origin::Operand(pointer)];
        while let Some(origin) = open.pop() {
            if !seen.insert(origin) {
                continue;
            }
            if let Origin::Operand(id) = origin
                && let value = self.value(id)
                && self.has_only_functions(&value)
            {
                found.union_with(&value.targets);
            } else {
                open.extend(self.sources(origin)?);
            }
        }
        Some(found)
    }

    fn has_only_functions(&self, pointer: &Pointer) -> bool {
        let mut objects = pointer.objects().map(|it| self.provenance.objects[it]);
        !pointer.may_be(Tag::Unknown)
            && objects.all(|it| it.tag == Tag::Constant && it.size == Some(0))
    }

    /// Where the address of code in `origin` may come from; `None` if that is not known.
    fn sources(&self, origin: Origin) -> Option<Vec<Origin>> {
        let module = self.module;
        match origin {
            Origin::Variable(var) if module.funcs[module.main.index()].params.contains(&var) => {
                None
            }
            Origin::Variable(var) => self.definitions.get(&var).cloned(),
            Origin::Operand(id) => match module.exprs.get(id).kind {
                ExprKind::Var(var) => Some(vec![Origin::Variable(var)]),
                ExprKind::Cast(inner) => Some(vec![Origin::Operand(inner)]),
                ExprKind::Ite(_, yes, no) => Some([yes, no].map(Origin::Operand).into()),
                _ => None,
            },
            Origin::Result(at) => {
                match module.graph.edges[at].op {
                    Op::Assign { value, .. } => Some(vec![Origin::Operand(value)]),
                    Op::Call { callee, .. } => {
                        Some(vec![Origin::Variable(module.funcs[callee.index()].ret?)])
                    }
                    Op::Load { var, addr, .. } => {
                        self.stored_values(addr, module.vars[var.index()].ty.bits)
                    }
                    Op::Havoc {
                        origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, ..
                    } if !self.startup.contains(&at) => Some(Vec::new()),
                    _ => None,
                }
            }
        }
    }

    /// The stores that a load of so many `bits` at `address` may see, if it reads sealed objects.
    fn stored_values(&self, address: ExprId, bits: u32) -> Option<Vec<Origin>> {
        let pointer = Some(self.value(address)).filter(|it| self.are_sealed(&it.targets))?;
        let stores = pointer.objects().filter_map(|it| self.stores.get(&it)).flatten();
        let overlapping = stores.filter_map(|&at| {
            let Op::Store { addr, value, .. } = self.module.graph.edges[at].op else { return None };
            let is_apart = match (pointer.offset, self.value(addr).offset) {
                (Offset::Constant(read), Offset::Constant(written)) => {
                    read + i128::from(bits / 8) <= written
                        || written + i128::from(self.module.exprs.ty(value).bits / 8) <= read
                }
                _ => false,
            };
            let func = self.module.func_of(at);
            let is_set = self.module.model_name(func) == Some(WRITE_SIGNALS);
            (!is_apart && !is_set).then_some(Origin::Operand(value))
        });
        Some(overlapping.collect())
    }
}

fn sealed_objects(survey: &Survey, provenance: &Provenance, software: &Software) -> FixedBitSet {
    let module = &survey.module;
    // With devices, an address may also come from the linker or from a register.
    if !module.device_memory.is_empty() {
        return FixedBitSet::new();
    }
    let mut escaped = ObjectSet::default();
    provenance.regions.iter().for_each(|held| _ = escaped.union_with(&held.targets));
    let exposed = module.exprs.ids().filter_map(|id| match module.exprs.get(id).kind {
        ExprKind::Pointer(PointerExpr::Expose(pointer)) => Some(pointer),
        _ => None,
    });
    let stub_parameters = software.stubs.iter().flat_map(|it| &module.funcs[it.index()].params);
    stub_parameters.for_each(|it| _ = escaped.union_with(&provenance.vars[it.index()].targets));
    for pointer in exposed.chain(software.escaping_pointers.iter().map(|it| it.1)) {
        escaped.union_with(&provenance.value(module, pointer).targets);
    }
    let initialised =
        survey.startup_of_copy.iter().filter_map(|&at| match module.graph.edges[at].op {
            Op::Store { addr, .. } | Op::Zero { addr, .. } => {
                Some(module.exprs.as_address(addr)?.0)
            }
            _ => None,
        });
    let initialised = FxHashSet::from_iter(initialised);
    let has_foreign_pointers = !survey.partition.unknown.is_empty() || software.calls_unknown_code;
    let is_own = |id: &cfa::ObjectId| {
        let object = &module.objects[id.index()];
        let is_public = has_foreign_pointers && object.is_exposed && object.visible.is_some();
        object.scope != Scope::Global || initialised.contains(id) && !is_public
    };
    let own = (0..module.objects.len()).map(cfa::ObjectId::new).filter(is_own);
    own.map(Provenance::declared).filter(|&it| !escaped.contains(it)).collect()
}
