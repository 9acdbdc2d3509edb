// SPDX-License-Identifier: Apache-2.0
//! Uses of undefined objects that have a meaning only if the linker defines them.
//!
//! An object that no file defines is a variable of another file, or a place that the linker names,
//! such as an end of a table. It is modelled as the former. An execution that leaves what C defines
//! for a variable, in a way that is usual for such a place, reaches an unsupported edge.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{
    BinOp, Builder, Check, CmpOp, ExprId, ExprKind, Module, NodeId, ObjectId, ObjectOp, Op,
    PointerExpr, Query, Scope, VarId,
};
use cfa_analysis::memory::{Offset, Partition, Pointer, Provenance};
use cfa_analysis::{OpEffect, expressions_containing};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// The size in bytes up to which an object is taken for a scalar.
const SCALAR_BYTES: u64 = 8;

/// An undefined object, as a message names it.
pub fn describe_undefined(name: &str) -> String {
    format!("'{name}', which no file defines and the linker may place anywhere")
}

/// What is done with a pointer.
#[derive(Clone, Copy)]
enum Use {
    /// The given number of bytes is accessed through the pointer. An access outside the object is
    /// unsupported.
    Access { bytes: ExprId },
    /// The pointer is ordered with, or subtracted from, `other`. The operation is unsupported if
    /// the two point into different objects.
    Relation { other: ExprId },
    /// The pointer is tested for equality with `other`. The test is unsupported if the pointer has
    /// left its object and `other` points into a different object.
    Equality { other: ExprId },
    /// The pointer is converted to an integer.
    Conversion,
}

/// A use of a pointer to an undefined object that may be unsupported.
struct Suspect {
    pointer: ExprId,
    usage: Use,
    /// The undefined objects for which the use may be unsupported.
    objects: Vec<ObjectId>,
}

/// Inserts unsupported edges where the program uses an `undefined` object as a linker symbol and
/// not as a C variable, as in `&_end - &_start` or an access beyond the object. The accesses on
/// `valid` edges need none. The edges of `block_ops` start the expansions of these copies and fills,
/// whose whole ranges are tested there.
pub(crate) fn confine(
    module: &mut Module,
    undefined: &BTreeSet<ObjectId>,
    partition: &Partition,
    provenance: &mut Provenance,
    valid: &FxHashSet<usize>,
    block_ops: &[(usize, cfa::Edge)],
) {
    if undefined.is_empty() {
        return;
    }
    let edges = module.reachable_edges();
    let startup = FxHashSet::from_iter(module.startup_edges());
    provenance.update(module, partition.regions.len(), &edges, &startup);
    let finder = Finder::new(module, provenance, undefined);
    let affected = expressions_containing(&module.exprs, |id| match module.exprs.get(id).kind {
        ExprKind::Pointer(PointerExpr::Address(object, _)) => undefined.contains(&object),
        // An expression that no edge uses may read a variable that the lowering has discarded.
        ExprKind::Var(var) => provenance
            .vars
            .get(var.index())
            .is_some_and(|held| !held.targets.is_disjoint(&finder.undefined)),
        _ => false,
    });
    // The two edges of a branch have the same condition.
    let mut visited = FixedBitSet::with_capacity(module.graph.len());
    let mut suspects = BTreeMap::<NodeId, Vec<Suspect>>::new();
    let originals = FxHashMap::from_iter(block_ops.iter().map(|(at, edge)| (*at, &edge.op)));
    for at in edges {
        let cfa::Edge { src, ref op, .. } = module.graph.edges[at];
        let op = originals.get(&at).copied().unwrap_or(op);
        if !op.operands().iter().any(|id| affected.contains(id.index())) {
            continue;
        }
        let is_exempt =
            startup.contains(&at) || valid.contains(&at) || partition.same_object.contains(&at);
        if !is_exempt && !visited.put(src.index()) {
            let found = finder.suspects(module, &op.clone());
            suspects.extend((!found.is_empty()).then_some((src, found)));
        }
    }
    let leaving = module.graph.leaving();
    for (node, found) in suspects {
        let edges = leaving.of(node.index());
        let span = module.graph.edges[edges[0] as usize].span;
        Builder::at_node(module, node, edges, span, |code| {
            for suspect in &found {
                refuse(code, suspect);
            }
        });
    }
}

/// Uses points-to sets to find the operations that may treat an undefined object as a linker
/// symbol.
struct Finder<'p> {
    provenance: &'p Provenance,
    /// The abstract objects of the undefined objects.
    undefined: FixedBitSet,
    /// The undefined objects that may mark a place in memory: scalars, and the objects that a
    /// pointer steps over as over an element of an array. An index beyond any other object is an
    /// error of the program.
    markers: BTreeSet<ObjectId>,
}

impl<'p> Finder<'p> {
    fn new(module: &Module, provenance: &'p Provenance, undefined: &BTreeSet<ObjectId>) -> Self {
        let size = |object: &ObjectId| module.objects[object.index()].size;
        let scalars = undefined.iter().copied().filter(|object| size(object) <= SCALAR_BYTES);
        let undefined = undefined.iter().copied().map(Provenance::declared).collect();
        let mut finder = Self { provenance, undefined, markers: scalars.collect() };
        let signed = cfa::IntTy { signed: true, ..module.machine.size_type() };
        for id in module.exprs.ids() {
            if let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) =
                module.exprs.get(id).kind
            {
                let count = module.exprs.as_const(index).map_or(1, |count| signed.wrap(count));
                let step = (count * i128::from(scale)).abs();
                let mut objects = finder.targets(&finder.provenance.value(module, base));
                objects.retain(|object| step >= i128::from(size(object)));
                finder.markers.extend(objects);
            }
        }
        finder
    }

    /// The undefined objects that a pointer may have.
    fn targets(&self, pointer: &Pointer) -> Vec<ObjectId> {
        let undefined = pointer.targets.among(&self.undefined);
        undefined.filter_map(|object| self.provenance.objects[object].declared).collect()
    }

    fn suspects(&self, module: &mut Module, op: &Op) -> Vec<Suspect> {
        let mut found = Vec::new();
        for (pointer, usage) in uses(module, op) {
            let value = self.provenance.value(module, pointer);
            let mut objects = self.targets(&value);
            objects.retain(|&object| self.may_be_unsupported(module, &value, usage, object));
            if !objects.is_empty() {
                found.push(Suspect { pointer, usage, objects });
            }
        }
        found
    }

    fn may_be_unsupported(
        &self,
        module: &Module,
        pointer: &Pointer,
        usage: Use,
        object: ObjectId,
    ) -> bool {
        let (size, is_marker) =
            (module.objects[object.index()].size, self.markers.contains(&object));
        // Whether some bytes lie within the object, if that is evident.
        let fits = |bytes: i128| match pointer.offset {
            Offset::Constant(offset) => Some(offset >= 0 && offset + bytes <= i128::from(size)),
            Offset::Bottom | Offset::Top => None,
        };
        let own = Provenance::declared(object);
        match usage {
            Use::Access { bytes } => {
                module.exprs.as_const(bytes).and_then(fits).map_or(is_marker, |fits| !fits)
            }
            Use::Relation { other } => {
                self.provenance.value(module, other).objects().any(|target| target != own)
            }
            Use::Equality { other } => {
                let other = self.provenance.value(module, other);
                fits(1) != Some(true)
                    && other.objects().any(|target| target != own)
                    && (is_marker || !other.targets.contains(own))
            }
            Use::Conversion => size <= SCALAR_BYTES,
        }
    }
}

/// The values that an operation may use as pointers.
fn uses(module: &mut Module, op: &Op) -> Vec<(ExprId, Use)> {
    let mut found = Vec::new();
    let OpEffect { load, store, .. } = OpEffect::of(op);
    for access in load.into_iter().chain(store) {
        let Module { exprs, vars, machine, .. } = module;
        let bytes = access.size.in_bytes(exprs, vars, machine.size_type());
        found.push((access.address, Use::Access { bytes }));
    }
    match op.as_object() {
        Some(&ObjectOp::Check(Check::Access { pointer, bytes, .. })) => {
            found.push((pointer, Use::Access { bytes }));
        }
        Some(&ObjectOp::Check(Check::SameObject([left, right]))) => {
            found.push((left, Use::Relation { other: right }));
            found.push((right, Use::Relation { other: left }));
        }
        _ => {}
    }
    let (mut open, mut seen) = (op.operands(), FxHashSet::default());
    while let Some(id) = open.pop() {
        // A leaf uses no pointer.
        if module.exprs.depth(id) == 1 || !seen.insert(id) {
            continue;
        }
        match module.exprs.get(id).kind {
            ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right)
                if module.exprs.ty(left).bits == module.machine.pointer_bits =>
            {
                found.push((left, Use::Equality { other: right }));
                found.push((right, Use::Equality { other: left }));
            }
            ExprKind::Pointer(PointerExpr::Expose(pointer)) => {
                found.push((pointer, Use::Conversion));
            }
            _ => {}
        }
        open.extend(module.exprs.operands(id));
    }
    found
}

/// Emits a run-time test for whether the suspect use treats one of its undefined objects as a
/// linker symbol, and an unsupported edge for that case.
fn refuse(code: &mut Builder<'_>, &Suspect { pointer, usage, ref objects }: &Suspect) {
    let end = code.fresh();
    let what = match usage {
        Use::Access { bytes } => {
            continue_if_outside(code, pointer, bytes, end);
            "the memory around"
        }
        Use::Relation { other } => {
            continue_if_unrelated(code, [pointer, other], end);
            "the position of"
        }
        Use::Equality { other } => {
            let one = code.module.word(1);
            continue_if_outside(code, pointer, one, end);
            continue_if_unrelated(code, [pointer, other], end);
            "the position of"
        }
        Use::Conversion => "the address of",
    };
    for &object in objects {
        let (next, start) = (code.fresh(), code.module.address(object));
        // Abstract interpretation tells objects apart only by their sizes.
        for query in [Query::Size, Query::Object] {
            let [ours, theirs] = [pointer, start].map(|address| code.query(query, address));
            let is_equal = code.module.exprs.cmp(CmpOp::Eq, ours, theirs);
            code.branch(is_equal, next);
        }
        let symbol = describe_undefined(&code.module.objects[object.index()].name);
        code.emit(Op::Unsupported { construct: format!("{what} {symbol}").into() });
        code.flow_to(next);
    }
    code.flow_to(end);
}

fn ghost_word(code: &mut Builder<'_>) -> VarId {
    let scope = Scope::Local(code.module.graph.func(code.current));
    let word = code.module.machine.size_type();
    code.module.ghost("symbol", word, scope)
}

fn as_word(code: &mut Builder<'_>, value: ExprId) -> ExprId {
    let word = code.module.machine.size_type();
    code.module.exprs.cast(value, word)
}

/// Emits a branch that falls through if the range of `bytes` bytes at `pointer` exceeds its object,
/// and jumps to `otherwise` if not.
fn continue_if_outside(code: &mut Builder<'_>, pointer: ExprId, bytes: ExprId, otherwise: NodeId) {
    let [offset, size] = [Query::Offset, Query::Size].map(|query| code.query(query, pointer));
    let bytes = as_word(code, bytes);
    let exprs = &mut code.module.exprs;
    let room = exprs.binary(BinOp::Sub, size, offset);
    let is_beyond = exprs.cmp(CmpOp::Lt, size, offset);
    let is_too_long = exprs.cmp(CmpOp::Lt, room, bytes);
    let is_outside = exprs.or(is_beyond, is_too_long);
    code.branch(is_outside, otherwise);
}

/// Emits branches that fall through if both `pointers` are non-null and point into different
/// objects, and jump to `otherwise` if not.
fn continue_if_unrelated(code: &mut Builder<'_>, pointers: [ExprId; 2], otherwise: NodeId) {
    let pointers = pointers.map(|pointer| as_word(code, pointer));
    let (var, zero, one) = (ghost_word(code), code.module.word(0), code.module.word(1));
    code.emit(Op::Assign { var, value: zero });
    code.emit(ObjectOp::UnlessSameObject(pointers, Op::Assign { var, value: one }).into());
    for cond in [code.module.read(var), pointers[0], pointers[1]] {
        code.branch(cond, otherwise);
    }
}
