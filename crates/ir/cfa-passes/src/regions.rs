// SPDX-License-Identifier: Apache-2.0
//! Assigns the regions of the points-to analysis to the memory operations.

use cfa::ir::Offsets;
use cfa::{
    BinOp, Builder, CmpOp, CopyShape, ExprId, FuncId, HavocOrigin, IntTy, Module, ObjectId,
    ObjectOp, Op, Region, RegionId, Scope, VarId,
};
use cfa_analysis::memory::{Partition, UnknownAccess};
use rustc_hash::{FxHashMap, FxHashSet};

/// The maximum number of address intervals that are tested before an access through a pointer from
/// the environment; `MAX_PUBLIC` likewise limits the public objects. Omitting objects only rejects
/// more counterexamples.
const MAX_INTERVALS: usize = 32;
const MAX_PUBLIC: usize = 4;
/// Guards with more intervals test a copy of the address, so that they share their expressions.
const MAX_OWN_INTERVALS: usize = 4;
/// With more accesses through pointers from the environment than this, the size limits of their
/// guards shrink in proportion, down to two intervals.
const FULL_GUARDS: usize = 2048;

/// Who may find an address that no load of the program sees.
#[derive(Clone, Copy)]
pub(crate) struct Finders {
    /// Whether `fwrite` or the like may send it from an exposed object, so that it comes back as input.
    pub(crate) output: bool,
    /// Whether a library may follow its arguments to it, as into a `struct iovec`.
    pub(crate) library: bool,
}

/// Keeps the dead stores that may put an address where one of the `finders` sees it.
pub(crate) fn keep_stored_addresses(module: &Module, partition: &mut Partition, finders: Finders) {
    let mut region_of: FxHashMap<Option<ObjectId>, RegionId> = FxHashMap::default();
    for (&at, regions) in partition.of_edges.iter_mut().filter(|(_, regions)| regions.is_empty()) {
        let Op::Store { addr, value, .. } = module.graph.edges[at].op else { continue };
        let is_sent =
            |&object: &ObjectId| finders.output && module.objects[object.index()].is_exposed;
        let sent = module.exprs.as_address(addr).map(|(object, _)| object).filter(is_sent);
        let is_passed =
            finders.library && module.exprs.ty(value).bits >= module.machine.size_type().bits;
        if module.exprs.as_const(value).is_none() && (sent.is_some() || is_passed) {
            regions.push(*region_of.entry(sent).or_insert_with(|| {
                partition.regions.push(region_without_loads(module, sent));
                RegionId::new(partition.regions.len() - 1)
            }));
        }
    }
}

/// A region for the bytes that are never loaded, of one `object` or of all.
fn region_without_loads(module: &Module, object: Option<ObjectId>) -> Region {
    let all = || (0..module.objects.len()).map(ObjectId::new).collect();
    Region {
        width: None,
        zeroed: false,
        objects: object.map_or_else(all, |object| vec![object]),
        others: object.is_none(),
        offsets: Offsets::ALL,
        shadow: false,
    }
}

/// Sets the regions of operations and objects. Removes dead stores, and returns them with their edges.
pub(crate) fn assign(module: &mut Module, partition: &Partition) -> Vec<(usize, Op)> {
    for (object, &region) in module.objects.iter_mut().zip(&partition.of_objects) {
        object.region = region;
    }
    for &at in &partition.unobserved_padding {
        module.graph.edges[at].op = Op::Skip;
    }
    let mut dead = Vec::new();
    for (&at, regions) in &partition.of_edges {
        let op = &mut module.graph.edges[at].op;
        match (&mut *op, &regions[..]) {
            (Op::Object(op), _) => {
                if let ObjectOp::Copy { shape, .. } = &mut **op {
                    *shape = CopyShape::Prefix(regions.clone());
                }
            }
            (_, []) => dead.push((at, std::mem::replace(op, Op::Skip))),
            (&mut Op::Zero { addr, size, .. }, &[first, ref others @ ..]) if !others.is_empty() => {
                *op = Op::Zero { addr, size, region: first };
                // The zeroings of one object stay adjacent.
                let cfa::Edge { dst, span, .. } = module.graph.edges[at];
                let start = module.graph.node(module.func_of(at), false);
                module.graph.edges[at].dst = start;
                let ops = others.iter().map(|&region| Op::Zero { addr, size, region }).collect();
                module.graph.chain(start, ops, span);
                module.graph.edges.last_mut().expect("there are others").dst = dst;
            }
            (
                Op::Load { region, .. }
                | Op::Store { region, .. }
                | Op::Alloc { region, .. }
                | Op::Zero { region, .. },
                &[first, ..],
            ) => *region = first,
            _ => unreachable!("only these have regions"),
        }
    }
    dead
}

/// Inserts a test before each access through a pointer from the environment, so that a
/// counterexample cannot rely on guessing an object's address. Proofs are unaffected. Returns the
/// ghost variables of these tests.
pub(crate) fn guard_unknown_accesses(
    module: &mut Module,
    accesses: &[UnknownAccess],
    public: &[ObjectId],
) -> FxHashSet<VarId> {
    let mut ghosts = FxHashMap::default();
    for access in accesses {
        guard_unknown_access(module, &mut ghosts, access, public, accesses.len());
    }
    ghosts.into_values().collect()
}

/// Inserts an assumption on an unmodelled value before an access, unless the address lies in a known
/// object or accesses a `public` one as a whole. Every valid access can satisfy it, so proofs cover every
/// target, whereas a counterexample cannot guess the address of any other object.
fn guard_unknown_access(
    module: &mut Module,
    ghosts: &mut FxHashMap<(FuncId, &'static str), VarId>,
    access: &UnknownAccess,
    public: &[ObjectId],
    accesses: usize,
) {
    let share = |most: usize| most * FULL_GUARDS / accesses.max(FULL_GUARDS);
    let cfa::Edge { src, span, ref op, .. } = module.graph.edges[access.edge];
    let Some(&address) = op.operands().first() else { return };
    let bits = match *op {
        Op::Load { var, .. } => module.vars[var.index()].ty.bits,
        Op::Store { value, .. } => module.exprs.ty(value).bits,
        _ => 0,
    };
    let (func, byte) = (module.graph.func(src), IntTy { bits: 8, signed: false });
    let mut ghost = |module: &mut Module, name, ty| {
        *ghosts.entry((func, name)).or_insert_with(|| module.ghost(name, ty, Scope::Local(func)))
    };
    let var = ghost(module, "foreign", byte);
    let value = module.read(var);
    let mut known = Vec::from_iter(access.known.iter().copied().take(share(MAX_INTERVALS).max(2)));
    let mut cond = module.exprs.equals(value, 0);
    let objects = public.iter().map(|object| &module.objects[object.index()]);
    let whole = objects.filter(|object| object.size * 8 == bits.into()).take(share(MAX_PUBLIC));
    let starts = Vec::from_iter(whole.map(|object| object.addr));
    let word = module.exprs.ty(address);
    let mut code = Builder::new(module, src, span);
    // Reports leave out the steps on ghost variables.
    let mut accessed = address;
    if !starts.is_empty() {
        let var = ghost(code.module, "accessed", word);
        code.emit(Op::Assign { var, value: address });
        accessed = code.module.read(var);
    }
    for start in starts {
        known.push((start, start));
        // Any other access of this size that overlaps the object is out of bounds.
        let (start, reach, exprs) =
            (i128::from(start), i128::from(bits / 8 - 1), &mut code.module.exprs);
        let is_whole = exprs.equals(accessed, start);
        let is_apart = exprs.outside(accessed, start - reach, start + reach);
        let (is_valid, dead_end) = (exprs.or(is_whole, is_apart), code.fresh());
        code.branch(is_valid, dead_end);
    }
    let mut tested = address;
    if known.len() > MAX_OWN_INTERVALS {
        let var = ghost(code.module, "tested", word);
        code.emit(Op::Assign { var, value: address });
        tested = code.module.read(var);
    }
    let src = code.current;
    for (low, high) in known {
        let is_elsewhere = module.exprs.outside(tested, low.into(), high.into());
        let is_known = module.exprs.not(is_elsewhere);
        cond = module.exprs.or(is_known, cond);
    }
    let havoc = Op::Havoc { var, origin: HavocOrigin::ForeignTarget };
    let graph = &mut module.graph;
    let branch = graph.chain(src, vec![havoc], span);
    graph.edges[access.edge].src =
        graph.chain(branch, vec![Op::Assume { cond, truth: true }], span);
    graph.chain(branch, vec![Op::Assume { cond, truth: false }], span);
}

/// Redirects control flow around the tests that `guard_unknown_accesses` has inserted, which are
/// recognised by their ghost `variables`. These tests only concern counterexamples, and may make up
/// half of the edges of a module.
pub(crate) fn bypass_guards(module: &mut Module, variables: &FxHashSet<VarId>) {
    let (leaving, edges) = (module.graph.leaving(), &mut module.graph.edges);
    let mut shortcuts = Vec::new();
    for first in 0..edges.len() {
        if !edges[first].op.written().is_some_and(|var| variables.contains(&var)) {
            continue;
        }
        // All paths but the dead ends lead to the havoc, and from there to the access.
        let next = |edge: &&cfa::Edge| {
            let following = leaving.of(edge.dst.index()).iter().map(|&at| &edges[at as usize]);
            following.into_iter().find(|next| !leaving.of(next.dst.index()).is_empty())
        };
        let mut path = std::iter::successors(Some(&edges[first]), next);
        path.find(|edge| matches!(edge.op, Op::Havoc { origin: HavocOrigin::ForeignTarget, .. }));
        shortcuts.extend(path.next().map(|test| (first, test.dst)));
    }
    for (first, access) in shortcuts {
        (edges[first].dst, edges[first].op) = (access, Op::Skip);
    }
}

/// The vector `argv` of the entry function.
#[derive(Clone, Copy)]
pub struct ArgumentVector {
    /// The parameter `argc`.
    pub count: VarId,
    /// The parameter `argv`.
    pub pointer: VarId,
    /// The size of the vector in bytes.
    pub size: ExprId,
}

/// After each load in `main` from the argument vector, inserts the constraint that `argv[i]` is not
/// null for `i < argc` (C17 5.1.2.2.1). This is done only if the program modifies neither `argc`,
/// `argv` nor the vector.
pub(crate) fn assume_arguments_exist(module: &mut Module, vector: ArgumentVector) {
    let (startup, mut modified) = (module.funcs[module.main.index()].span, Vec::<RegionId>::new());
    for edge in module.graph.edges.iter().filter(|edge| edge.span != startup) {
        match edge.op {
            Op::Store { region, .. } | Op::Zero { region, .. } => modified.push(region),
            Op::Call { callee, .. } if callee == module.main => return,
            _ if [Some(vector.count), Some(vector.pointer)].contains(&edge.op.written()) => return,
            _ => {}
        }
    }
    let word = module.machine.size_type();
    let width = i128::from(word.bits / 8);
    let [width, mask] = [width, width - 1].map(|value| module.word(value));
    let (base, end) =
        (module.read(vector.pointer), module.exprs.binary(BinOp::Sub, vector.size, width));
    for at in 0..module.graph.edges.len() {
        let Op::Load { var, addr, region } = module.graph.edges[at].op else { continue };
        let read = module.exprs.vars(addr);
        if !read.contains(&vector.pointer)
            || read.contains(&var)
            || module.vars[var.index()].ty != word
            || modified.contains(&region)
        {
            continue;
        }
        let (loaded, exprs) = (module.read(var), &mut module.exprs);
        let offset = exprs.binary(BinOp::Sub, addr, base);
        let mut fact = exprs.cmp(CmpOp::Le, end, offset);
        for value in [exprs.binary(BinOp::BitAnd, offset, mask), loaded] {
            let non_zero = exprs.truth(value);
            fact = exprs.or(non_zero, fact);
        }
        Builder::after(module, at, |code| {
            let dead_end = code.fresh();
            code.branch(fact, dead_end);
        });
    }
}
