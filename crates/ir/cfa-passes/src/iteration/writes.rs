// SPDX-License-Identifier: Apache-2.0
//! What the iterations of a loop write, in terms of the state in which the loop is entered.
//!
//! In `for (; i < n; i++) s->data[i] = 0;` that is the variable `i`, and the array at `s->data`. A call
//! writes what the summary of its callee says, with the arguments in place of the parameters.
//!
//! The list of writes is complete. It omits only the variables and objects that an iteration or a
//! callee creates, and the variables of the C library. *Where* a write to memory goes is a guess, from
//! a flow-insensitive search for the definitions of its pointer, and must be checked at run time.

use std::ops::Range;
use std::rc::Rc;

use cfa::{
    ExprId, ExprKind, Exprs, FuncId, HavocOrigin, IntTy, Module, ObjectId, ObjectOp, Op,
    PointerExpr, RawGraph, Scope, VarId,
};
use cfa_analysis::{Bodies, ModRef, OpEffect, Size, TrackedVariables};
use indexmap::IndexSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// The maximum number of written ranges that the summary of a function lists. Further writes count
/// as going to unknown memory.
const MAX_SUMMARY: usize = 256;

/// The types of scalars that cannot take all values of their bits.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Restricted {
    /// `_Bool`
    Boolean,
    /// A pointer.
    Pointer,
}

/// Facts from the C source, such as array sizes, that refine the guesses at which memory a loop
/// writes. The hints may be empty.
#[derive(Clone, Default)]
pub struct Hints {
    /// The address and the size in bytes of each array that is converted to a pointer.
    pub arrays: Vec<(ExprId, u64)>,
    /// The stores that write a `_Bool` or a pointer, by the indices of their edges.
    pub stores: FxHashMap<usize, Restricted>,
    /// The edges that stand for a write at an address, with the number of bytes if that is known.
    pub opaque: FxHashMap<usize, (ExprId, Option<ExprId>)>,
}

/// A pointer that can be computed before the loop.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Base {
    /// The start of a declared object.
    Object(ObjectId),
    /// The value of an expression.
    Value(ExprId),
    /// The pointer that is stored at a distance in bytes from another one.
    Loaded(Box<Base>, i64),
}

/// A pointer into the object of a [`Base`]. Distances are in bytes from the base.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Pointer {
    /// The base from which the pointer is derived.
    pub base: Base,
    /// The distance from `base` in bytes; `None` if the distance varies.
    pub offset: Option<i64>,
    /// The bytes of the array in which the pointer stays, relative to `base`, if known.
    pub array: Option<Range<i64>>,
}

/// How much is written at a pointer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Width {
    Scalar(IntTy, Option<Restricted>),
    /// This many bytes.
    Bytes(ExprId),
    /// Any part of the array that the pointer points into, or else of its object.
    Any,
}

/// A guess at the bytes that a write changes. Its width is [`Width::Any`] if its offset varies.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Access {
    /// Where the written range begins.
    pub pointer: Pointer,
    pub(super) width: Width,
}

/// Something that outlives the iteration which writes it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Written {
    /// A variable of the source.
    Variable(VarId),
    /// Memory; `None` if there is no guess, or if an object is freed.
    Memory(Option<Access>),
}

/// A write of a loop.
#[derive(Clone, Debug)]
pub struct Write {
    /// The index of the edge of the loop that causes it.
    pub edge: usize,
    /// The function that `edge` calls, if the write takes place during that call.
    pub callee: Option<FuncId>,
    /// What changes.
    pub written: Written,
}

/// The analysis that finds which variables a loop and its callees write, and guesses the written
/// memory in terms of the state at loop entry.
pub struct Writes<'m> {
    module: &'m Module,
    graph: &'m RawGraph,
    hints: &'m Hints,
    /// The effects of the user's code on the global variables of the source.
    mod_ref: ModRef,
    bodies: Bodies,
    arrays: FxHashMap<Base, Vec<Range<i64>>>,
    summaries: FxHashMap<FuncId, Rc<[Option<Access>]>>,
    /// Whether the guessed addresses and sizes for a loop may use only plain variables and
    /// constants, as those in function summaries always do.
    has_simple_bases: bool,
}

/// A loop or function body whose writes are being analysed, with the definitions of its variables
/// and the objects that it creates.
struct Code<'m> {
    /// The operations that give values to each variable.
    definitions: FxHashMap<VarId, Vec<&'m Op>>,
    /// The declared objects whose lifetimes start in this loop or function.
    objects: FxHashSet<ObjectId>,
    owner: Owner,
}

enum Owner {
    /// A loop, with the indices of the variables that are declared in it.
    Loop(Range<usize>),
    Function(FuncId),
}

/// The values of a pointer, without null and the objects that the code creates. `None` stands for
/// any other value.
type Pointers = Vec<Option<Pointer>>;

impl Pointer {
    fn to(base: Base) -> Self {
        Self { base, offset: Some(0), array: None }
    }

    /// The pointer advanced by `offset` bytes, or by a varying amount for `None`. `array` is the
    /// byte range, relative to the old pointer, of an array in which the result stays.
    fn moved(self, offset: Option<i64>, array: Option<&Range<i64>>) -> Self {
        let Some(start) = self.offset else { return self };
        let shifted =
            array.map(|array| start.wrapping_add(array.start)..start.wrapping_add(array.end));
        let offset = offset.map(|offset| start.wrapping_add(offset));
        // A pointer to a structure equals one to an array at its start, but may leave that.
        let stays = |array: &Range<i64>| offset.is_none_or(|offset| array.contains(&offset));
        Self { base: self.base, offset, array: shifted.or(self.array.filter(stays)) }
    }

    /// The pointer that is stored where this pointer points; `None` if this pointer's offset
    /// varies.
    fn loaded(self) -> Option<Self> {
        Some(Self::to(Base::Loaded(self.base.into(), self.offset?)))
    }
}

impl Access {
    pub(super) fn new(pointer: Pointer, width: Width) -> Self {
        if pointer.offset.is_none() || width == Width::Any {
            return Self { pointer: Pointer { offset: None, ..pointer }, width: Width::Any };
        }
        Self { pointer, width }
    }
}

impl<'m> Writes<'m> {
    /// Prepares the analysis of a `graph` over the entities of a module, in linear time.
    pub fn new(module: &'m Module, graph: &'m RawGraph, hints: &'m Hints) -> Self {
        let mut arrays = FxHashMap::<Base, Vec<Range<i64>>>::default();
        for &(address, size) in &hints.arrays {
            let (base, start) = split(&module.exprs, address);
            arrays.entry(base).or_default().push(start..start.saturating_add_unsigned(size));
        }
        // Callees, even recursive ones, write the locals of other activations.
        let globals = TrackedVariables::new(module, |var| {
            let var = &module.vars[var.index()];
            var.scope == Scope::Global && !var.temporary
        });
        let is_users_or_call = |&at: &usize| {
            let edge = &graph.edges[at];
            !module.is_model(graph.func(edge.src)) || matches!(edge.op, Op::Call { .. })
        };
        let edges = 0..graph.edges.len();
        Self {
            module,
            graph,
            hints,
            mod_ref: ModRef::of_edges(
                module,
                graph,
                edges.clone().filter(is_users_or_call),
                &globals,
            ),
            bodies: Bodies::new(module, graph, edges),
            arrays,
            summaries: FxHashMap::default(),
            has_simple_bases: false,
        }
    }

    /// Restricts the expressions in guesses to variables and constants. The guess for `a[k] = 0` is
    /// then all of `a`, even if the loop does not change `k`.
    pub fn with_simple_bases(self) -> Self {
        Self { has_simple_bases: true, ..self }
    }

    /// The functions that some edges may call, directly or not.
    pub(crate) fn callees(&self, edges: &[usize]) -> impl Iterator<Item = FuncId> + use<> {
        self.bodies.callees(self.graph, edges).into_iter()
    }

    /// The writes of the loop with these edges, in which the variables with the indices `own` are
    /// declared.
    pub fn of_loop(&mut self, edges: &[usize], own: Range<usize>) -> Vec<Write> {
        let (module, code) = (self.module, self.code(edges, Owner::Loop(own)));
        let is_named = |var: &VarId| !module.vars[var.index()].temporary;
        let mut writes = Vec::new();
        for &edge in edges {
            let OpEffect { assigned, callee, .. } = OpEffect::of(&self.graph.edges[edge].op);
            if let Some(var) = assigned.filter(|var| is_named(var) && self.is_older(&code, *var)) {
                writes.push(Write { edge, callee: None, written: Written::Variable(var) });
            }
            for var in self.mod_ref.of_calls(callee).writes {
                writes.push(Write { edge, callee, written: Written::Variable(var) });
            }
            for access in self.accesses(&code, edge) {
                writes.push(Write { edge, callee, written: Written::Memory(access) });
            }
        }
        widen_moving_pointers(&module.exprs, &mut writes);
        writes
    }

    /// A guess at the objects of the pointer that `edge` assigns or stores. The edge lies in the
    /// loop with the given `edges`, which declares the variables with the indices `own`.
    pub fn objects(&self, edges: &[usize], own: Range<usize>, edge: usize) -> Option<Vec<Base>> {
        let code = self.code(edges, Owner::Loop(own));
        let pointers = match self.graph.edges[edge].op {
            Op::Assign { value, .. } | Op::Store { value, .. } => self.pointers_of(&code, value),
            Op::Load { addr, .. } => loaded(self.pointers_of(&code, addr)),
            _ => return None,
        };
        pointers.into_iter().map(|pointer| Some(pointer?.base)).collect()
    }

    fn code(&self, edges: &[usize], owner: Owner) -> Code<'m> {
        let module = self.module;
        let mut code =
            Code { definitions: FxHashMap::default(), objects: FxHashSet::default(), owner };
        for op in edges.iter().map(|&at| &self.graph.edges[at].op) {
            if let Some(&ObjectOp::StorageLive(object)) = op.as_object() {
                code.objects.insert(object);
            }
            let Some(var) = op.written() else { continue };
            let definitions = code.definitions.entry(var).or_default();
            // Nothing is written through a null or uninitialised pointer, or with the size 0.
            match *op {
                Op::Assign { value, .. } if module.exprs.as_const(value) == Some(0) => {}
                Op::Havoc { origin: HavocOrigin::Uninitialised, .. } => {}
                _ => definitions.push(op),
            }
        }
        code
    }

    /// Whether `var` exists before the loop or function `code` is entered: it is a global, is
    /// declared outside the loop, or is a parameter of the function.
    fn is_older(&self, code: &Code<'_>, var: VarId) -> bool {
        self.module.vars[var.index()].scope == Scope::Global
            || match &code.owner {
                Owner::Loop(own) => !own.contains(&var.index()),
                Owner::Function(func) => self.module.funcs[func.index()].params.contains(&var),
            }
    }

    /// Whether `expr` can be evaluated on entry to `code` to describe a write: it cannot fail, and
    /// reads only older variables that `code` does not assign. For a function, or with simple
    /// bases, it must also be a plain variable or constant.
    fn is_fixed(&self, code: &Code<'_>, expr: ExprId) -> bool {
        let exprs = &self.module.exprs;
        let keeps_value = |var| self.is_older(code, var) && !code.definitions.contains_key(&var);
        let is_simple = matches!(exprs.get(expr).kind, ExprKind::Var(_) | ExprKind::Const(_));
        (is_simple || matches!(code.owner, Owner::Loop(_)) && !self.has_simple_bases)
            && exprs.is_total(expr)
            && exprs.vars(expr).into_iter().all(keeps_value)
    }

    /// Guesses the memory ranges that `edge` or its callee writes, in terms of the state on entry
    /// to `code`. A `None` element is a write without a guess.
    fn accesses(&mut self, code: &Code<'_>, edge: usize) -> Vec<Option<Access>> {
        let (module, op) = (self.module, &self.graph.edges[edge].op);
        if let Op::Call { callee, args, .. } = op {
            return self.accesses_of_call(code, *callee, args);
        }
        let effect = OpEffect::of(op);
        if let Some(address) = effect.released() {
            return self.pointers_of(code, address).iter().map(|_| None).collect();
        }
        let scalar = |ty| Width::Scalar(ty, self.hints.stores.get(&edge).copied());
        let (address, width) = match (effect.store, self.hints.opaque.get(&edge)) {
            (Some(store), _) => match store.size {
                Size::OfVariable(var) => (store.address, scalar(module.vars[var.index()].ty)),
                Size::OfValue(value) => (store.address, scalar(module.exprs.ty(value))),
                Size::Bytes(size) => (store.address, self.bytes(code, size)),
            },
            (None, Some(&(address, size))) => {
                (address, size.map_or(Width::Any, |size| self.bytes(code, size)))
            }
            (None, None) => return Vec::new(),
        };
        let pointers = self.pointers_of(code, address).into_iter();
        pointers.map(|pointer| Some(Access::new(pointer?, width))).collect()
    }

    /// The extent of a write of `size` bytes: exact if the size is known on entry to `code`,
    /// possibly through a variable that is assigned once, and otherwise `Width::Any`.
    fn bytes(&self, code: &Code<'_>, mut size: ExprId) -> Width {
        if let ExprKind::Var(var) = self.module.exprs.get(size).kind
            && !self.is_older(code, var)
            && let Some(&[&Op::Assign { value, .. }]) =
                code.definitions.get(&var).map(Vec::as_slice)
        {
            size = value;
        }
        if self.is_fixed(code, size) { Width::Bytes(size) } else { Width::Any }
    }

    fn accesses_of_call(
        &mut self,
        code: &Code<'_>,
        callee: FuncId,
        args: &[ExprId],
    ) -> Vec<Option<Access>> {
        let module = self.module;
        let passed = |expr: ExprId| {
            let ExprKind::Var(var) = module.exprs.get(expr).kind else { return expr };
            let position =
                module.funcs[callee.index()].params.iter().position(|&param| param == var);
            position.map_or(expr, |position| args[position])
        };
        let mut accesses = Vec::new();
        for access in self.summary(callee).iter() {
            let Some(Access { pointer, width }) = access else {
                accesses.push(None);
                continue;
            };
            let width = match *width {
                Width::Bytes(size) => self.bytes(code, passed(size)),
                other => other,
            };
            for base in self.pointers_of_base(code, &pointer.base, &passed) {
                let moved = base.map(|base| base.moved(pointer.offset, pointer.array.as_ref()));
                accesses.push(moved.map(|moved| Access::new(moved, width)));
            }
        }
        accesses
    }

    /// Translates the pointer `base` from a callee's summary into its possible values in the
    /// calling `code`. `passed` replaces the callee's parameters by the arguments.
    fn pointers_of_base(
        &self,
        code: &Code<'_>,
        base: &Base,
        passed: &impl Fn(ExprId) -> ExprId,
    ) -> Pointers {
        match base {
            Base::Object(_) => vec![Some(Pointer::to(base.clone()))],
            Base::Value(expr) => self.pointers_of(code, passed(*expr)),
            Base::Loaded(cell, offset) => {
                let cells = self.pointers_of_base(code, cell, passed).into_iter();
                loaded(cells.map(|cell| Some(cell?.moved(Some(*offset), None))).collect())
            }
        }
    }

    /// Guesses the memory that `func` and its callees write, in terms of its parameters and of
    /// globals. A `None` element is a write without a guess. The result is cached.
    fn summary(&mut self, func: FuncId) -> Rc<[Option<Access>]> {
        if let Some(known) = self.summaries.get(&func) {
            return known.clone();
        }
        // A recursive call may write anything.
        self.summaries.insert(func, Rc::new([None]));
        let edges = self.bodies.of(func).to_vec();
        let code = self.code(&edges, Owner::Function(func));
        let mut accesses = IndexSet::new();
        for edge in edges {
            for access in self.accesses(&code, edge) {
                let is_of_library = self.module.is_model(func)
                    && access.as_ref().is_some_and(|access| self.is_global(&access.pointer.base));
                let is_dropped = is_of_library || accesses.len() >= MAX_SUMMARY;
                accesses.insert(if is_dropped { None } else { access });
            }
        }
        let summary: Rc<[Option<Access>]> = accesses.into_iter().collect();
        self.summaries.insert(func, summary.clone());
        summary
    }

    fn is_global(&self, base: &Base) -> bool {
        match base {
            Base::Object(_) => true,
            Base::Value(expr) => {
                let vars = self.module.exprs.vars(*expr);
                vars.iter().any(|var| self.module.vars[var.index()].scope == Scope::Global)
            }
            Base::Loaded(cell, _) => self.is_global(cell),
        }
    }

    fn pointers_of(&self, code: &Code<'_>, expr: ExprId) -> Pointers {
        self.search(code, expr, 0, &mut FxHashSet::default())
    }

    /// The possible values of the pointer `expr + bytes`, in terms of the state on entry to `code`,
    /// found by following definitions. Variables in `seen` are not followed again.
    fn search(
        &self,
        code: &Code<'_>,
        expr: ExprId,
        bytes: i64,
        seen: &mut FxHashSet<VarId>,
    ) -> Pointers {
        let exprs = &self.module.exprs;
        let (base, offset) = split(exprs, expr);
        let offset = offset.wrapping_add(bytes);
        let found = match base {
            Base::Object(object) if code.objects.contains(&object) => Vec::new(),
            Base::Value(value) if exprs.as_const(value).is_some() => vec![None],
            Base::Value(value) if !self.is_fixed(code, value) => match exprs.get(value).kind {
                ExprKind::Var(var) => self.values(code, var, value, seen),
                ExprKind::Ite(_, yes, no) => {
                    [yes, no].into_iter().flat_map(|arm| self.search(code, arm, 0, seen)).collect()
                }
                ExprKind::Pointer(PointerExpr::Offset { base, .. }) => {
                    return varying(self.search(code, base, offset, seen));
                }
                _ => vec![None],
            },
            _ => vec![Some(Pointer::to(base.clone()))],
        };
        let arrays = self.arrays.get(&base).into_iter().flatten();
        let array = arrays
            .filter(|array| array.contains(&offset))
            .max_by_key(|array| array.end.abs_diff(array.start));
        found.into_iter().map(|pointer| Some(pointer?.moved(Some(offset), array))).collect()
    }

    /// The possible values of the pointer variable `var`: those of its definitions in `code`, and
    /// its value on entry, `read`, if it has one. Empty if `var` is already in `seen`.
    fn values(
        &self,
        code: &Code<'_>,
        var: VarId,
        read: ExprId,
        seen: &mut FxHashSet<VarId>,
    ) -> Pointers {
        if !seen.insert(var) {
            return Vec::new();
        }
        let definitions = code.definitions.get(&var).map_or(&[][..], Vec::as_slice);
        let is_older = self.is_older(code, var);
        let mut found = Vec::from_iter(is_older.then(|| Some(Pointer::to(Base::Value(read)))));
        for definition in definitions {
            match **definition {
                Op::Assign { value, .. } => found.extend(self.search(code, value, 0, seen)),
                Op::Load { addr, .. } => found.extend(loaded(self.search(code, addr, 0, seen))),
                Op::Alloc { .. } => {}
                _ => found.push(None),
            }
        }
        if definitions.len() + usize::from(is_older) > 1 { varying(found) } else { found }
    }
}

/// An address as a base and a constant number of bytes.
fn split(exprs: &Exprs, address: ExprId) -> (Base, i64) {
    match exprs.get(address).kind {
        ExprKind::Pointer(PointerExpr::Address(object, offset)) => (Base::Object(object), offset),
        ExprKind::Pointer(PointerExpr::Offset { base, index, scale: 1 })
            if let Some(bytes) = exprs.as_const(index) =>
        {
            let signed = IntTy { signed: true, ..exprs.ty(index) };
            (Base::Value(base), signed.wrap(bytes) as i64)
        }
        _ => (Base::Value(address), 0),
    }
}

fn varying(pointers: Pointers) -> Pointers {
    pointers.into_iter().map(|pointer| Some(pointer?.moved(None, None))).collect()
}

/// The pointers obtained by loading from the addresses `cells`. An empty list stands for an object
/// that the code creates, whose contents may point anywhere.
fn loaded(cells: Pointers) -> Pointers {
    if cells.is_empty() {
        return vec![None];
    }
    cells.into_iter().map(|cell| cell?.loaded()).collect()
}

/// Widens the accesses that depend on a variable or a cell which the loop changes, as `*s->next++`
/// does, to their whole objects.
fn widen_moving_pointers(exprs: &Exprs, writes: &mut [Write]) {
    let (mut variables, mut cells) = (FxHashSet::default(), FxHashSet::default());
    for write in writes.iter() {
        match &write.written {
            Written::Variable(var) => _ = variables.insert(*var),
            Written::Memory(Some(access)) => {
                cells.extend(access.pointer.clone().loaded().map(|held| held.base))
            }
            Written::Memory(None) => {}
        }
    }
    let changes = |expr| exprs.vars(expr).iter().any(|var| variables.contains(var));
    for write in writes {
        let Written::Memory(Some(access)) = &mut write.written else { continue };
        let base = &access.pointer.base;
        if cells.contains(base) || matches!(*base, Base::Value(value) if changes(value)) {
            *access = Access::new(Pointer::to(base.clone()), Width::Any);
        } else if matches!(access.width, Width::Bytes(size) if changes(size)) {
            *access = Access::new(access.pointer.clone(), Width::Any);
        }
    }
}
