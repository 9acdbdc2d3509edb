// SPDX-License-Identifier: Apache-2.0
//! Accesses to device memory: a load becomes an input, and a store is dropped.
//!
//! Only a pointer without an object can point to a device, so one that has left its object is still
//! an error, wherever it lands. An access whose pointer may be such a number gets a test, and is
//! kept for the case that the test fails.

use cfa::firmware::External;
use cfa::objects::{Check, Query};
use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, Fault, HavocOrigin, MARGIN, Module, ObjectOp, Op, Operands,
    Options, PointerExpr, VarId,
};
use cfa_analysis::memory::{Carrier, Tainted};
use cfa_devices::{addresses, holders_of_addresses, numbers, register_stores};
use rustc_hash::FxHashSet;

use super::masks::{OnWrite, RegisterBit};
use super::unmodelled;
use crate::builder::Builder;
use crate::survey::Survey;
use crate::{Annotations, NeedsExternalsInMemory};

/// The registers of a Cortex-M itself. Most of their bits keep what is written to them.
const SYSTEM_CONTROL_SPACE: std::ops::RangeInclusive<i128> = 0xe000_e000..=0xe000_efff;

/// What an access to a device does besides reading an input or dropping a value.
struct Registers<'b> {
    bits: &'b [RegisterBit],
    /// The result of [`addresses`]. A device that is given one may write there.
    addresses: Tainted,
    /// Whether the model of the handlers relies on priorities that the program may change.
    has_equal_priorities: bool,
    /// Whether no interrupt handler is known.
    lacks_handlers: bool,
    /// The addresses of the processor's own registers that the program writes.
    configured: FxHashSet<i128>,
}

pub(super) fn redirect(
    module: &mut Module,
    annotations: &mut Annotations,
    bits: &[RegisterBit],
    options: &Options,
) -> Result<(), NeedsExternalsInMemory> {
    let survey = Survey::new(module, annotations, options)?;
    let numbers = numbers(&survey.module);
    let may_reach_device = |at: usize| {
        let pointer = pointer_of(&survey.module.graph.edges[at].op);
        pointer.is_some_and(|pointer| numbers.contains(&Carrier::Expr(pointer)))
    };
    let is_checked = options.faults.contains(&Fault::InvalidPointer);
    let written = register_stores(module).into_iter().map(|store| store.address);
    let registers = Registers {
        bits,
        configured: written.filter(|address| SYSTEM_CONTROL_SPACE.contains(address)).collect(),
        addresses: addresses(&survey.module, &holders_of_addresses(module)),
        has_equal_priorities: unmodelled::has_equal_priorities(module, &annotations.interrupts),
        lacks_handlers: annotations.interrupts.handlers.is_empty(),
    };
    for at in survey.select(module, annotations, may_reach_device) {
        annotations.device_tests.insert(at, module.graph.edges[at].src);
        redirect_access(module, at, &registers, is_checked);
    }
    Ok(())
}

fn pointer_of(op: &Op) -> Option<ExprId> {
    match (op, op.as_object()) {
        (&Op::Load { addr: pointer, .. } | &Op::Store { addr: pointer, .. }, _)
        | (_, Some(&ObjectOp::Check(Check::Access { pointer, .. }))) => Some(pointer),
        _ => None,
    }
}

/// The pointer to which the offsets and indices of an address are added.
pub(super) fn root(module: &Module, mut address: ExprId) -> ExprId {
    loop {
        address = match module.exprs.get(address).kind {
            ExprKind::Pointer(PointerExpr::Offset { base, .. }) => base,
            ExprKind::Binary(BinOp::Add, left, right) => {
                let is_device = |id| is_device_constant(module, id);
                return [left, right].into_iter().find(|&id| is_device(id)).unwrap_or(address);
            }
            _ => return address,
        };
    }
}

fn is_device_constant(module: &Module, id: ExprId) -> bool {
    module.exprs.as_const(id).is_some_and(|value| module.is_device_memory(value, value))
}

fn redirect_access(module: &mut Module, at: usize, registers: &Registers<'_>, is_checked: bool) {
    let cfa::Edge { op, dst, span, .. } = module.graph.edges[at].clone();
    let address = pointer_of(&op).expect("only accesses are selected");
    let bytes = match op {
        Op::Load { var, .. } => module.word((module.vars[var.index()].ty.bits / 8).into()),
        Op::Store { value, .. } => module.word((module.exprs.ty(value).bits / 8).into()),
        _ => op.operands()[1],
    };
    let root = root(module, address);
    // A small constant that is added to a variable is rather an offset than an address.
    let is_number = module.exprs.as_const(address).is_some()
        || is_device_constant(module, root) && !may_be_offset(module, address, root);
    if is_number {
        let is_device = module.is_device_range(address, bytes);
        let is_always = module.exprs.as_truth(is_device);
        if is_always == Some(false) {
            return;
        }
        if is_checked || is_always.is_some() {
            return Builder::replace(module, at, |code| {
                if is_always.is_none() {
                    let (cond, base) = (code.module.exprs.not(is_device), code.module.word(0));
                    let operands = Operands::Access { address, base, bytes };
                    let fault = Fault::InvalidPointer;
                    code.emit(
                        Check::Guard { fault, span, cond, operands, is_fatal: fault.is_fatal() }
                            .into(),
                    );
                }
                access_device(code, &op, registers);
            });
        }
    }
    Builder::before(module, at, |code| {
        let var = code.temporary(code.module.machine.size_type());
        code.module.vars[var.index()].ghost = true;
        let query = Query::IsDevice { bytes };
        code.emit(ObjectOp::Query { var, pointer: address, query }.into());
        let (is_device, otherwise) = (code.module.read(var), code.fresh());
        code.branch(is_device, otherwise);
        // A member of the structure at a null pointer may have the address of a register.
        if root != address && has_low_devices(code.module) {
            code.branch(root, otherwise);
        }
        access_device(code, &op, registers);
        code.flow_to(dst);
        code.current = otherwise;
    });
}

/// Whether device memory begins so low that offsets from a null pointer reach it.
fn has_low_devices(module: &Module) -> bool {
    module.device_memory.iter().any(|range| i128::from(*range.start()) < MARGIN)
}

/// Whether the sum `address` of the constant `root` and a variable part may be a pointer to an object.
fn may_be_offset(module: &Module, address: ExprId, root: ExprId) -> bool {
    let is_scaled = |id| matches!(module.exprs.get(id).kind, ExprKind::Binary(BinOp::Mul, ..));
    let is_small = module.exprs.as_const(root).is_some_and(|value| value < MARGIN);
    is_small && !module.exprs.operands(address).any(is_scaled)
}

/// Performs an access that lies in device memory.
fn access_device(code: &mut Builder<'_>, op: &Op, registers: &Registers<'_>) {
    let bits = registers.bits;
    match *op {
        Op::Load { var, addr, .. } => {
            let ty = code.module.vars[var.index()].ty;
            let origin = HavocOrigin::External(External::Device);
            let bits = Vec::from_iter(bits.iter().filter(|bit| may_cover(code, addr, ty, bit)));
            if bits.is_empty() {
                let address = code.module.exprs.as_const(addr);
                if address.is_some_and(|address| registers.configured.contains(&address)) {
                    let what = "a register of the processor that the program writes".into();
                    return code.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } });
                }
                return code.emit(Op::Havoc { var, origin });
            }
            // The address may depend on the variable that is loaded.
            let result = code.temporary(ty);
            code.emit(Op::Havoc { var: result, origin });
            for bit in bits {
                where_covered(code, addr, ty, bit, |code, mask| read_bit(code, result, bit, mask));
            }
            let value = code.module.read(result);
            code.emit(Op::Assign { var, value });
        }
        Op::Store { addr, value, .. } => {
            if registers.addresses.contains(&Carrier::Expr(value)) {
                unmodelled::refuse(code, "an address that is given to a device, as for DMA");
            }
            if registers.lacks_handlers {
                unmodelled::refuse_interrupts(code, addr, value);
            }
            if registers.has_equal_priorities {
                unmodelled::refuse_priority(code, addr);
            }
            let ty = code.module.exprs.ty(value);
            for bit in bits {
                where_covered(code, addr, ty, bit, |code, mask| write_bit(code, value, bit, mask));
            }
        }
        _ => {}
    }
}

/// The address of the aligned access of a type that covers a bit.
fn covering_address(ty: cfa::IntTy, bit: &RegisterBit) -> u64 {
    bit.address - bit.address % u64::from(ty.bits / 8)
}

fn may_cover(code: &Builder<'_>, address: ExprId, ty: cfa::IntTy, bit: &RegisterBit) -> bool {
    code.module.exprs.as_const(address).is_none_or(|it| it == covering_address(ty, bit).into())
}

/// Builds `then` for the case that an access covers a bit. It is given the bit in the accessed value.
fn where_covered(
    code: &mut Builder<'_>,
    address: ExprId,
    ty: cfa::IntTy,
    bit: &RegisterBit,
    then: impl FnOnce(&mut Builder<'_>, ExprId),
) {
    let start = covering_address(ty, bit);
    let mut byte = (bit.address - start) as u32;
    if code.module.machine.big_endian {
        byte = ty.bits / 8 - 1 - byte;
    }
    let mask = code.module.exprs.constant(ty, 1 << (8 * byte + bit.bit));
    let start = code.module.word(start.into());
    let covers = code.module.exprs.cmp(CmpOp::Eq, address, start);
    let covers = code.hidden(covers);
    code.when(covers, |code| then(code, mask));
}

fn read_bit(code: &mut Builder<'_>, var: VarId, bit: &RegisterBit, mask: ExprId) {
    let (value, is_masked) = (code.module.read(var), code.module.read(bit.mask));
    let exprs = &mut code.module.exprs;
    let others = exprs.unary(cfa::UnOp::BitNot, mask);
    let [cleared, set] = [(BinOp::BitAnd, others), (BinOp::BitOr, mask)]
        .map(|(op, operand)| exprs.binary(op, value, operand));
    let value = exprs.ite(is_masked, cleared, set);
    code.emit(Op::Assign { var, value });
}

fn write_bit(code: &mut Builder<'_>, written: ExprId, bit: &RegisterBit, mask: ExprId) {
    let (var, exprs) = (bit.mask, &mut code.module.exprs);
    let ty = code.module.vars[var.index()].ty;
    let is_one = exprs.binary(BinOp::BitAnd, written, mask);
    let [unmasked, masked] = [0, 1].map(|value| exprs.constant(ty, value));
    match bit.on_write {
        OnWrite::Assign => {
            let value = exprs.ite(is_one, unmasked, masked);
            code.emit(Op::Assign { var, value });
        }
        OnWrite::Set => code.when(is_one, |code| code.emit(Op::Assign { var, value: unmasked })),
        OnWrite::Clear => code.when(is_one, |code| code.emit(Op::Assign { var, value: masked })),
    }
}
