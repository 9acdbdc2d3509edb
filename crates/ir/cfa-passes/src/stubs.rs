// SPDX-License-Identifier: Apache-2.0
//! The writes of undefined functions and inline assembly to the memory that they can reach.
//!
//! Each site calls a *stub*, whose body is generated once the points-to sets are known. The object or
//! member that an argument points to is overwritten with inputs. Objects behind further pointers are
//! only possibly reachable, so they get unmodelled values, on which no counterexample may depend.

use cfa::{
    BinOp, Builder, CmpOp, ExprId, FuncId, HavocOrigin, IntTy, Module, ObjectId, Op, Query, Region,
    RegionId, Scope, VarId,
};
use cfa_analysis::memory::{Callback, Escape, Partition, Reach, Targets};

use crate::copies::{Cell, for_each_cell};
use crate::frames::FrameState;

/// A function whose body performs the side effects of code that is not analysed.
#[derive(Clone)]
pub struct Stub {
    /// The function; its entry has no edges yet.
    pub func: FuncId,
    /// The values that the unanalysed code is given.
    pub arguments: Vec<StubArgument>,
    /// The havoc origin for the values written to memory that an argument points to directly. These
    /// values are inputs, which a counterexample may choose.
    pub input: HavocOrigin,
    /// The havoc origin for the values written to memory that the unanalysed code only possibly
    /// reaches. No counterexample may depend on these values.
    pub unmodelled: HavocOrigin,
    /// The name of the function that the stub stands for; `None` for assembly, which is assumed not
    /// to call back, and whose writes are never certain.
    pub callee: Option<std::sync::Arc<str>>,
    /// The objects of the functions whose calls by the unanalysed code are in the graph.
    pub modelled_callbacks: Vec<ObjectId>,
}

/// An argument of unanalysed code that may be an address, and so may give that code memory to
/// write.
#[derive(Clone)]
pub struct StubArgument {
    /// What the argument gives access to. Within the stub, its pointer is a constant or a
    /// parameter.
    pub escape: Escape,
    /// Whether the value is a whole argument of pointer type, so that it is certainly an address.
    pub is_pointer: bool,
    /// The offsets of the Booleans that the argument points to.
    pub booleans: Vec<u64>,
}

/// Updates the stubs after locals have been made dynamic allocations. An argument that was the
/// constant address of such a local becomes a parameter of the stub. `images` has the replacement
/// of each expression.
pub(crate) fn substitute(module: &mut Module, stubs: &mut [Stub], images: &[ExprId]) {
    for stub in stubs {
        for StubArgument { escape, .. } in &mut stub.arguments {
            let image = images[escape.pointer.index()];
            if image != escape.pointer {
                escape.pointer = pass_on(module, stub.func, image);
            }
        }
    }
}

/// Makes `pointer`, an expression over the locals of a direct or indirect caller, available in
/// `func` by adding a parameter along the call chain. Returns the expression to use in `func`.
fn pass_on(module: &mut Module, func: FuncId, pointer: ExprId) -> ExprId {
    let is_local = |var: &VarId| module.vars[var.index()].scope == Scope::Local(func);
    if module.exprs.vars(pointer).iter().all(is_local) {
        return pointer;
    }
    for at in 0..module.graph.edges.len() {
        if matches!(module.graph.edges[at].op, Op::Call { callee, .. } if callee == func) {
            let value = pass_on(module, module.func_of(at), pointer);
            if let Op::Call { args, .. } = &mut module.graph.edges[at].op {
                args.push(value);
            }
        }
    }
    let param = module.temporary("pointer", module.exprs.ty(pointer), Scope::Local(func));
    module.funcs[func.index()].params.push(param);
    let value = module.read(param);
    module.pointers.insert(value);
    value
}

/// Generates the bodies of the stubs, which havoc the memory that their arguments reach. Calls of
/// stubs without any effect become skip edges.
pub(crate) fn define(
    module: &mut Module,
    stubs: &[Stub],
    frame: Option<FrameState>,
    partition: &Partition,
) {
    let mut reaches = &partition.reach[..];
    for stub in stubs {
        let own;
        (own, reaches) = reaches.split_at(stub.arguments.len());
        let function = &module.funcs[stub.func.index()];
        let (body, span) = (function.body.expect("a stub has a body"), function.span);
        let mut code = Builder::new(module, body.entry, span);
        build_body(&mut code, stub, own, frame, &partition.regions);
        if code.current == body.entry {
            module.funcs[stub.func.index()].body = None;
        } else {
            code.flow_to(body.exit);
        }
    }
    for edge in &mut module.graph.edges {
        if matches!(edge.op, Op::Call { callee, .. } if module.funcs[callee.index()].body.is_none())
        {
            edge.op = Op::Skip;
        }
    }
}

/// Emits the body of `stub`. `reaches` has what each argument reaches.
fn build_body(
    code: &mut Builder<'_>,
    stub: &Stub,
    reaches: &[Reach],
    frame: Option<FrameState>,
    regions: &[Region],
) {
    let is_modelled =
        |found: &Callback| found.is_typed && stub.modelled_callbacks.contains(&found.object);
    let mut callbacks = reaches.iter().flat_map(|reach| &reach.callbacks);
    if let Some(callee) = &stub.callee
        && let Some(Callback { object, .. }) = callbacks.find(|found| !is_modelled(found))
    {
        let callback = code.module.objects[object.index()].name.clone();
        let construct = cfa::Construct::Callback { function: callee.clone(), callback };
        return code.emit(Op::Unsupported { construct });
    }
    let (mut classes, mut is_foreign) = (Vec::new(), false);
    for (argument, reach) in stub.arguments.iter().zip(reaches) {
        is_foreign |= reach.foreign;
        classes.extend(reach.targets.iter().map(|targets| (argument, targets)));
    }
    if is_foreign {
        overwrite_region(code, stub, RegionId::SHARED, regions);
    }
    classes.retain(|(_, targets)| !targets.regions.is_empty());
    // An inferred frame has only the objects that the arguments point into.
    if let Some(frame) = frame
        && (is_foreign || classes.iter().any(|(_, targets)| !targets.direct))
    {
        let is_inferred = code.module.read(frame.is_inferred);
        let what = "code without a body that may write outside the inferred frame of a loop";
        code.unsupported_if(is_inferred, what);
    }
    // Inputs come last, so that they replace unmodelled values.
    classes.sort_by_key(|(_, targets)| targets.direct);
    for (argument, targets) in classes {
        Overwrite { stub, argument, targets, regions }.class(code);
    }
}

/// Emits the part of a stub that havocs the objects of one points-to class which an argument
/// reaches.
struct Overwrite<'s> {
    stub: &'s Stub,
    argument: &'s StubArgument,
    targets: &'s Targets,
    regions: &'s [Region],
}

impl Overwrite<'_> {
    fn class(&self, code: &mut Builder<'_>) {
        let (pointer, targets) = (self.argument.escape.pointer, self.targets);
        for &id in &targets.declared {
            let object = &code.module.objects[id.index()];
            if object.constant {
                continue;
            }
            let (start, size) = (i128::from(object.addr), i128::from(object.size));
            let exprs = &mut code.module.exprs;
            let misses = match exprs.as_address(pointer) {
                _ if !targets.direct => exprs.truth_const(false),
                Some((object, _)) => exprs.truth_const(object != id),
                None => exprs.outside(pointer, start, start + size),
            };
            let hits = exprs.not(misses);
            let (base, size) = (code.module.address(id), code.module.word(size));
            code.when(hits, |code| self.object(code, base, size));
        }
        if !targets.dynamic {
            return;
        }
        let mut anywhere = code.module.exprs.truth_const(true);
        if targets.direct {
            let [offset, size, is_unknown] = [Query::Offset, Query::DynamicSize, Query::IsUnknown]
                .map(|query| code.query(query, pointer));
            let base = code.module.exprs.offset(pointer, offset, -1);
            self.object(code, base, size);
            anywhere = is_unknown;
        }
        code.when(anywhere, |code| {
            for &region in &targets.regions {
                overwrite_region(code, self.stub, region, self.regions);
            }
        });
    }

    /// Emits a havoc of the cells that the program may read in the object at `base`, which has
    /// `size` bytes. If the argument is confined to a member of this object, only that member is
    /// havocked.
    fn object(&self, code: &mut Builder<'_>, base: ExprId, size: ExprId) {
        let (regions, ids) = (self.regions, &self.targets.regions);
        match self.argument.escape.member_size {
            Some(bytes) if self.targets.direct => self.member(code, base, size, bytes),
            _ => for_each_cell(code, size, regions, ids, &|code, element, cell| {
                self.cell(code, base, element, cell);
            }),
        }
    }

    /// Emits a havoc of those cells of the object at `base` that overlap the `bytes` bytes which
    /// the stub's argument points to. `size` is the size of the whole object.
    fn member(&self, code: &mut Builder<'_>, base: ExprId, size: ExprId, bytes: u64) {
        let (regions, ids) = (self.regions, &self.targets.regions);
        let pointer = self.argument.escape.pointer;
        let start = match code.module.exprs.as_address(pointer) {
            Some((_, offset)) => code.module.word(offset.into()),
            None => code.query(Query::Offset, pointer),
        };
        let (end, bytes) = (code.plus(start, bytes.into()), code.module.word(bytes.into()));
        if ids.iter().all(|id| regions[id.index()].offsets.stride == 1) {
            // All bytes are alike, so the rest of the object need not be visited. If that is too
            // small for the member, the callee may still write what there is.
            let exprs = &mut code.module.exprs;
            let is_inside = exprs.cmp(CmpOp::Lt, start, size);
            let (fits, rest) =
                (exprs.cmp(CmpOp::Le, end, size), exprs.binary(BinOp::Sub, size, start));
            let length = exprs.ite(fits, bytes, rest);
            return code.when(is_inside, |code| {
                for_each_cell(code, length, regions, ids, &|code, element, cell| {
                    self.cell(code, pointer, element, cell);
                });
            });
        }
        for_each_cell(code, size, regions, ids, &|code, element, cell| {
            let first = code.plus(element, cell.offset.into());
            let last = code.plus(element, (cell.end() - 1).into());
            let exprs = &mut code.module.exprs;
            let (from, to) = (exprs.cmp(CmpOp::Le, start, last), exprs.cmp(CmpOp::Lt, first, end));
            code.when(from, |code| code.when(to, |code| self.cell(code, base, element, cell)));
        });
    }

    /// Emits a store of an arbitrary value to `cell` in the element that starts `element` bytes
    /// after `base`. A `_Bool` gets only 0 or 1.
    fn cell(&self, code: &mut Builder<'_>, base: ExprId, element: ExprId, cell: Cell) {
        let Self { stub, argument, targets, .. } = *self;
        let is_certain = stub.callee.is_some() && targets.direct && argument.is_pointer;
        let origin = if is_certain { &stub.input } else { &stub.unmodelled };
        let addr = cell.address(code.module, base, element);
        let mut value = code.havoc(origin.clone(), cell.ty);
        if cell.ty.bits == 8 {
            let exprs = &mut code.module.exprs;
            let conditions = Vec::from_iter(argument.booleans.iter().map(|&offset| {
                let boolean = exprs.displace(argument.escape.pointer, offset.into());
                exprs.cmp(CmpOp::Eq, addr, boolean)
            }));
            let (is_boolean, truth) = (any(exprs, &conditions), exprs.truth(value));
            let truth = exprs.cast(truth, cell.ty);
            value = exprs.ite(is_boolean, truth, value);
        }
        code.emit(Op::Store { addr, value, region: cell.region });
    }
}

/// A disjunction of logarithmic depth.
fn any(exprs: &mut cfa::Exprs, conditions: &[ExprId]) -> ExprId {
    match *conditions {
        [] => exprs.truth_const(false),
        [only] => only,
        _ => {
            let (left, right) = conditions.split_at(conditions.len() / 2);
            let (left, right) = (any(exprs, left), any(exprs, right));
            exprs.or(left, right)
        }
    }
}

/// Emits a loop that stores unmodelled values at unmodelled addresses of `region`, any number of
/// times.
fn overwrite_region(code: &mut Builder<'_>, stub: &Stub, region: RegionId, regions: &[Region]) {
    let (head, after) = (code.fresh(), code.fresh());
    code.flow_to(head);
    let more = code.havoc(stub.input.clone(), IntTy::INT);
    code.branch(more, after);
    let cell = IntTy { bits: regions[region.index()].width.unwrap_or(8), signed: false };
    let [addr, value] =
        [code.module.machine.size_type(), cell].map(|ty| code.havoc(stub.unmodelled.clone(), ty));
    code.emit(Op::Store { addr, value, region });
    code.flow_to(head);
    code.current = after;
}
