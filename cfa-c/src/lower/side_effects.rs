// SPDX-License-Identifier: Apache-2.0
//! The writes of undefined functions and inline assembly to the memory that they can reach.
//!
//! Each site calls a *stub*, whose body is generated once the points-to sets are known. The object
//! that an argument points into is overwritten with inputs. Objects behind further pointers are
//! only possibly reachable, so they get unmodelled values, on which no counterexample may depend.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::ir::{Body, Function, Linkage, Offsets};
use cfa::{
    BinOp, CmpOp, Construct, ExprId, FuncId, HavocOrigin, IntTy, Op, Region, RegionId, Scope,
};

use crate::ast::Range;
use crate::layout::leaves;
use crate::memory::{Reach, Targets};
use crate::types::Type;

use super::context::Cx;
use super::lvalue::{PARTS, Place};
use super::{Lower, Signature, Val};

/// The most iterations that are unrolled.
const MAX_UNROLLED: i128 = 64;

/// Code that is not analysed.
pub(super) enum Agent {
    Function(Arc<str>),
    Assembly,
}

/// A generated function that performs the side effects of one site.
pub(super) struct Stub {
    agent: Agent,
    func: FuncId,
    arguments: Vec<Argument>,
}

/// A value that may be an address.
struct Argument {
    /// Its value within the stub: a constant or a parameter.
    pointer: ExprId,
    writable: bool,
    /// Whether it is a whole argument of pointer type, so that `writable` is exact.
    is_pointer: bool,
    /// The offsets of the Booleans that it points to.
    booleans: Vec<u64>,
}

/// How the objects of a class are overwritten.
struct Overwrite<'s> {
    argument: &'s Argument,
    targets: &'s Targets,
    regions: &'s [Region],
    origin: &'s HavocOrigin,
    range: Range,
}

impl Agent {
    fn name(&self) -> &str {
        match self {
            Self::Function(name) => name,
            Self::Assembly => "asm",
        }
    }

    fn input(&self) -> HavocOrigin {
        HavocOrigin::Output { function: self.name().into() }
    }

    fn unmodelled(&self) -> HavocOrigin {
        HavocOrigin::Unmodelled { what: format!("memory that '{}' may change", self.name()).into() }
    }
}

impl Lower<'_> {
    /// Havocs what is reachable from `values`, except the targets of those that are `read_only`.
    pub(super) fn side_effects(
        &mut self,
        agent: Agent,
        values: &[Val],
        read_only: &[bool],
        range: Range,
    ) {
        if self.unevaluated_at.is_some() || self.before_start || self.at_file_scope() {
            return;
        }
        let mut arguments = Vec::new();
        for (at, value) in values.iter().enumerate() {
            let writable = read_only.get(at) != Some(&true);
            match self.possible_addresses(value, writable, range) {
                Some(found) => arguments.extend(found),
                None => {
                    return self.unsupported(Construct::UndefinedCall(agent.name().into()), range);
                }
            }
        }
        arguments.retain(|argument| {
            self.exprs.as_const(argument.pointer).is_none_or(|at| self.object_at(at).is_some())
        });
        if arguments.is_empty() {
            return;
        }
        let (func, word) = (FuncId::new(self.funcs.len()), self.machine.size_type());
        let name = self.unique_name(&format!("(effects of {})", agent.name()));
        let (mut params, mut args) = (Vec::new(), Vec::new());
        for Argument { pointer, .. } in &mut arguments {
            if self.exprs.as_const(*pointer).is_none() {
                let param =
                    self.new_var(&format!("{name}::pointer"), word, Scope::Local(func), true);
                let outer = std::mem::replace(pointer, self.exprs.var(param, word));
                if self.memory.typing.pointers.contains(&outer) {
                    self.memory.typing.pointers.insert(*pointer);
                }
                params.push(param);
                args.push(outer);
            }
        }
        let body = Body { entry: self.graph.node(func, true), exit: self.graph.node(func, true) };
        let (linkage, span) = (Linkage::Internal, self.span(range));
        self.funcs.push(Function { name, linkage, params, ret: None, body: Some(body), span });
        self.signatures.push(Signature {
            ret_address: None,
            ret: Type::Void,
            params: Vec::new(),
            vars: Vec::new(),
            ret_parts: None,
            variadic: false,
            arguments: None,
            unspecified: true,
            empty_list: false,
            declared: true,
        });
        self.emit(Op::Call { callee: func, args, result: None }, range);
        self.environment.stubs.push(Stub { agent, func, arguments });
    }

    /// The parts of a value that may be addresses; `None` if they are not modelled.
    fn possible_addresses(
        &mut self,
        value: &Val,
        writable: bool,
        range: Range,
    ) -> Option<Vec<Argument>> {
        let word = self.machine.size_type();
        let plain = |pointer, writable| Argument {
            pointer,
            writable,
            is_pointer: false,
            booleans: Vec::new(),
        };
        Some(match value {
            Val::Int(pointer, Type::Pointer(target)) => {
                self.memory.note_type(value);
                vec![Argument {
                    pointer: *pointer,
                    writable,
                    is_pointer: true,
                    booleans: self.boolean_offsets(target),
                }]
            }
            Val::Int(_, Type::VaList) => return None,
            Val::Int(value, Type::Int(ty))
                if ty.bits >= word.bits && self.exprs.as_const(*value).is_none() =>
            {
                vec![plain(self.exprs.cast(*value, word), true)]
            }
            Val::Aggregate(Place::Memory(address), _) => vec![plain(*address, false)],
            Val::Aggregate(place, ty) => {
                let mut found = Vec::new();
                for leaf in leaves(ty, &self.records, self.machine, PARTS)? {
                    for at in 0..leaf.ty.bits / word.bits {
                        let part =
                            self.offset_place(place, leaf.offset + u64::from(at * word.bits / 8));
                        let pointer = self.load(&part, word, None, range);
                        found.push(plain(pointer, true));
                    }
                }
                found
            }
            Val::Opaque(ty, _) if !ty.is_float() => return None,
            _ => Vec::new(),
        })
    }

    /// The arguments of all stubs, and whether their targets are writable.
    pub(super) fn escaping_pointers(&self) -> Vec<(ExprId, bool)> {
        let arguments = self.environment.stubs.iter().flat_map(|stub| &stub.arguments);
        arguments.map(|argument| (argument.pointer, argument.writable)).collect()
    }

    /// Generates the bodies of the stubs, and removes those without an effect.
    pub(super) fn define_stubs(&mut self, reach: &BTreeMap<ExprId, Reach>, regions: &[Region]) {
        let before_start = std::mem::take(&mut self.before_start);
        for stub in std::mem::take(&mut self.environment.stubs) {
            let Function { name, body, span, .. } = self.funcs[stub.func.index()].clone();
            let (body, range) = (body.expect("a stub has a body"), (span.start, span.end));
            let cx = std::mem::replace(
                &mut self.cx,
                Cx::new(stub.func, name, Type::Void, None, body.exit),
            );
            (self.file, self.cur) = (span.file as usize, body.entry);
            let first = self.graph.edges.len();
            self.stub_body(&stub, reach, regions, range);
            self.checks.valid_edges.extend(first..self.graph.edges.len());
            if self.cur == body.entry {
                self.funcs[stub.func.index()].body = None;
            } else {
                self.flow_to(body.exit, range);
            }
            self.cx = cx;
        }
        self.before_start = before_start;
        for edge in &mut self.graph.edges {
            if matches!(edge.op, Op::Call { callee, .. } if self.funcs[callee.index()].body.is_none())
            {
                edge.op = Op::Skip;
            }
        }
    }

    fn stub_body(
        &mut self,
        stub: &Stub,
        reach: &BTreeMap<ExprId, Reach>,
        regions: &[Region],
        range: Range,
    ) {
        let agent = &stub.agent;
        let reached = stub.arguments.iter().filter_map(|one| Some((one, reach.get(&one.pointer)?)));
        let mut all = Vec::from_iter(
            reached.clone().flat_map(|(one, reach)| reach.targets.iter().map(move |to| (one, to))),
        );
        let is_function = matches!(agent, Agent::Function(_));
        let mut fixed =
            all.iter().flat_map(|(_, to)| &to.fixed).map(|&at| &self.memory.objects[at]);
        if is_function
            && let Some(callback) = fixed.find(|object| object.size == 0 && object.constant)
        {
            let (function, callback) = (agent.name().into(), callback.name.clone());
            return self.unsupported(Construct::Callback { function, callback }, range);
        }
        if reached.clone().any(|(_, reach)| reach.foreign) {
            self.overwrite_region(agent, RegionId::new(0), regions, range);
        }
        all.retain(|(argument, to)| !to.regions.is_empty() && (argument.writable || !to.direct));
        // Inputs come last, so that they replace unmodelled values.
        all.sort_by_key(|(_, targets)| targets.direct);
        for (argument, targets) in all {
            let is_certain = is_function && targets.direct && argument.is_pointer;
            let origin = &if is_certain { agent.input() } else { agent.unmodelled() };
            self.overwrite_class(agent, &Overwrite { argument, targets, regions, origin, range });
        }
    }

    fn overwrite_class(&mut self, agent: &Agent, how: &Overwrite<'_>) {
        let Overwrite { argument: &Argument { pointer, .. }, targets, regions, range, .. } = *how;
        for &at in &targets.fixed {
            let object = &self.memory.objects[at];
            if object.constant {
                continue;
            }
            let (base, size) = (i128::from(object.addr), i128::from(object.size));
            let misses = match targets.direct {
                true => self.outside(pointer, base, base + size),
                false => self.exprs.truth_const(false),
            };
            let hits = self.exprs.not(misses);
            let [base, size] = [base, size].map(|value| self.size_constant(value));
            if self.exprs.as_const(hits) != Some(0) {
                self.when(hits, range, |lower| lower.overwrite_object(base, size, how));
            }
        }
        if !targets.dynamic {
            return;
        }
        let mut anywhere = self.exprs.truth_const(true);
        if targets.direct {
            let [offset, size, is_unknown] = self.dynamic_extent(pointer, range);
            let base = self.displace(BinOp::Sub, pointer, offset);
            self.overwrite_object(base, size, how);
            anywhere = is_unknown;
        }
        self.when(anywhere, range, |lower| {
            targets
                .regions
                .iter()
                .for_each(|&id| lower.overwrite_region(agent, id, regions, range));
        });
    }

    /// Overwrites the cells of an object that the program may read.
    fn overwrite_object(&mut self, base: ExprId, size: ExprId, how: &Overwrite<'_>) {
        for &region in &how.targets.regions {
            let Region { width, offsets, .. } = how.regions[region.index()];
            let Offsets { start, end, stride } =
                if region.index() == 0 { Offsets { start: 0, end: 1, stride: 1 } } else { offsets };
            let ty = IntTy { bits: width.unwrap_or(8), signed: false };
            let bytes = ty.bits / 8;
            self.for_each_element(size, stride, how.range, |lower, element| {
                for offset in (start.max(0)..end).step_by(bytes as usize) {
                    let [from, to] = [0, bytes].map(|more| {
                        let offset = lower.size_constant(i128::from(offset) + i128::from(more));
                        lower.exprs.binary(BinOp::Add, element, offset)
                    });
                    let fits = lower.exprs.cmp(CmpOp::Le, to, size);
                    let addr = lower.displace(BinOp::Add, base, from);
                    lower
                        .when(fits, how.range, |lower| lower.overwrite_cell(addr, ty, region, how));
                }
            });
        }
    }

    /// Lowers `act` for the multiples of `stride` below `size`; only for 0 if there is no stride.
    fn for_each_element(
        &mut self,
        size: ExprId,
        stride: u64,
        range: Range,
        act: impl Fn(&mut Self, ExprId),
    ) {
        let step = i128::from(stride);
        let count = match self.exprs.as_const(size) {
            _ if stride == 0 => 1,
            Some(size) if size <= MAX_UNROLLED * step => (size + step - 1) / step,
            _ => return self.emit_counted_loop(size, stride, range, act),
        };
        for index in 0..count {
            let element = self.size_constant(index * step);
            act(self, element);
        }
    }

    fn overwrite_cell(&mut self, addr: ExprId, ty: IntTy, region: RegionId, how: &Overwrite<'_>) {
        let mut value = self.any_integer(how.origin.clone(), ty, how.range);
        let truth = self.exprs.truth(value);
        let truth = self.exprs.cast(truth, ty);
        for &offset in how.argument.booleans.iter().filter(|_| ty.bits == 8) {
            let offset = self.size_constant(offset.into());
            let boolean = self.exprs.binary(BinOp::Add, how.argument.pointer, offset);
            let is_boolean = self.exprs.cmp(CmpOp::Eq, addr, boolean);
            value = self.exprs.ite(is_boolean, truth, value);
            value = self.bounded(value, how.range);
        }
        self.emit(Op::Store { addr, value, region }, how.range);
    }

    /// Overwrites any number of cells of a region, wherever they are.
    fn overwrite_region(
        &mut self,
        agent: &Agent,
        region: RegionId,
        regions: &[Region],
        range: Range,
    ) {
        let head = self.fresh();
        self.flow_to(head, range);
        let more = self.any_integer(agent.input(), IntTy::INT, range);
        self.when(more, range, |lower| {
            let cell = IntTy { bits: regions[region.index()].width.unwrap_or(8), signed: false };
            let [addr, value] = [lower.machine.size_type(), cell]
                .map(|ty| lower.any_integer(agent.unmodelled(), ty, range));
            lower.emit(Op::Store { addr, value, region }, range);
            lower.jump(head, range);
        });
    }

    pub(super) fn any_integer(&mut self, origin: HavocOrigin, ty: IntTy, range: Range) -> ExprId {
        let var = self.temporary(ty);
        self.emit(Op::Havoc { var, origin }, range);
        self.exprs.var(var, ty)
    }

    fn size_constant(&mut self, value: i128) -> ExprId {
        self.exprs.constant(self.machine.size_type(), value)
    }
}
