// SPDX-License-Identifier: Apache-2.0
//! The writes of undefined functions and inline assembly to the memory that they can reach.
//!
//! Each site calls a *stub*, whose body is generated once the points-to sets are known. The object
//! that an argument points into is overwritten with inputs. Objects behind further pointers are
//! only possibly reachable, so they get unmodelled values, on which no counterexample may depend.

use cfa::objects::Query;
use cfa::{CmpOp, ExprId, FuncId, HavocOrigin, IntTy, Module, Op, Region, RegionId};
use cfa_analysis::memory::{Partition, Targets};

use crate::builder::Builder;
use crate::copies::for_each_cell;
use crate::frames::FrameState;

/// A function whose body performs the side effects of code that is not analysed.
#[derive(Clone)]
pub struct Stub {
    /// The function; its entry has no edges yet.
    pub func: FuncId,
    /// The values that the code is given.
    pub arguments: Vec<StubArgument>,
    /// The origin of the values that it certainly may write.
    pub input: HavocOrigin,
    /// The origin of the values that it possibly may write.
    pub unmodelled: HavocOrigin,
    /// The name of the function that it stands for; `None` for assembly, which is assumed not to call
    /// back, and whose writes are never certain.
    pub callee: Option<std::sync::Arc<str>>,
}

/// A value that may be an address.
#[derive(Clone)]
pub struct StubArgument {
    /// Its value within the stub: a constant or a parameter.
    pub pointer: ExprId,
    /// Whether the object that it points to may be written.
    pub writable: bool,
    /// Whether it is a whole argument of pointer type, so that `writable` is exact.
    pub is_pointer: bool,
    /// The offsets of the Booleans that it points to.
    pub booleans: Vec<u64>,
}

/// Generates the bodies of the stubs, and removes those without an effect.
pub(crate) fn define(
    module: &mut Module,
    stubs: &[Stub],
    frame: Option<FrameState>,
    partition: &Partition,
) {
    for stub in stubs {
        let function = &module.funcs[stub.func.index()];
        let (body, span) = (function.body.expect("a stub has a body"), function.span);
        let mut code = Builder::new(module, body.entry, span);
        build_body(&mut code, stub, frame, partition);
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

fn build_body(
    code: &mut Builder<'_>,
    stub: &Stub,
    frame: Option<FrameState>,
    partition: &Partition,
) {
    let (regions, mut classes, mut is_foreign) = (&partition.regions[..], Vec::new(), false);
    for argument in &stub.arguments {
        let reach = &partition.reach[&argument.pointer];
        is_foreign |= reach.foreign;
        classes.extend(reach.targets.iter().map(|targets| (argument, targets)));
    }
    let declared = classes.iter().flat_map(|(_, targets)| &targets.declared);
    let mut objects = declared.map(|object| &code.module.objects[object.index()]);
    if let Some(callee) = &stub.callee
        && let Some(function) = objects.find(|object| object.size == 0 && object.constant)
    {
        let (function, callback) = (callee.clone(), function.name.clone());
        let construct = cfa::Construct::Callback { function, callback };
        return code.emit(Op::Unsupported { construct });
    }
    if is_foreign {
        overwrite_region(code, stub, RegionId::SHARED, regions);
    }
    classes.retain(|(argument, to)| !to.regions.is_empty() && (argument.writable || !to.direct));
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

/// How the objects of a class are overwritten.
struct Overwrite<'s> {
    stub: &'s Stub,
    argument: &'s StubArgument,
    targets: &'s Targets,
    regions: &'s [Region],
}

impl Overwrite<'_> {
    fn class(&self, code: &mut Builder<'_>) {
        let (pointer, targets) = (self.argument.pointer, self.targets);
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

    /// Overwrites the cells of an object that the program may read.
    fn object(&self, code: &mut Builder<'_>, base: ExprId, size: ExprId) {
        let Self { stub, argument, targets, regions } = *self;
        let is_certain = stub.callee.is_some() && targets.direct && argument.is_pointer;
        let origin = if is_certain { &stub.input } else { &stub.unmodelled };
        for_each_cell(code, size, regions, &targets.regions, &|code, element, cell| {
            let addr = cell.address(code.module, base, element);
            let mut value = code.havoc(origin.clone(), cell.ty);
            if cell.ty.bits == 8 {
                let exprs = &mut code.module.exprs;
                let conditions = Vec::from_iter(argument.booleans.iter().map(|&offset| {
                    let boolean = exprs.displace(argument.pointer, offset.into());
                    exprs.cmp(CmpOp::Eq, addr, boolean)
                }));
                let (is_boolean, truth) = (any(exprs, &conditions), exprs.truth(value));
                let truth = exprs.cast(truth, cell.ty);
                value = exprs.ite(is_boolean, truth, value);
            }
            code.emit(Op::Store { addr, value, region: cell.region });
        });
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

/// Overwrites any number of cells of a region, wherever they are.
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
