// SPDX-License-Identifier: Apache-2.0
//! The bits of device memory that have a state, and the code for the accesses to a device.
//!
//! A read is an input, into which the bits with a state are inserted. A write changes only those.

use std::ops::RangeInclusive;
use std::sync::Arc;

use cfa::firmware::{Bit, External, Register};
use cfa::{
    Architecture, BinOp, Builder, CmpOp, ExprId, Exprs, HavocOrigin, IntTy, Module, Op, Scope,
    UnOp, VarId,
};

use crate::devices::two_wire::TwoWire;

/// What writing a [`MaskBit`] does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnWrite {
    /// The bit takes the written value.
    Assign,
    /// Writing a 1 sets the bit.
    Set,
    /// Writing a 1 clears the bit.
    Clear,
}

/// A bit of device memory that enables an interrupt: the bit is 1 exactly if a mask variable is 0.
#[derive(Clone, Copy)]
pub(crate) struct MaskBit {
    /// The position of the bit in device memory.
    pub(crate) bit: Bit,
    /// The mask variable, which is 0 exactly if the bit is 1.
    pub(crate) mask: VarId,
    /// How a store to the bit changes the bit.
    pub(crate) on_write: OnWrite,
    /// Whether a load yields the state of the bit.
    pub(crate) is_readable: bool,
}

/// A register, with the variable for what has been written to it.
#[derive(Clone)]
pub(crate) struct Tracked {
    /// The description of the register.
    pub(crate) register: Register,
    /// The variable for the value that has been written, with the width of the register.
    pub(crate) var: VarId,
    /// The bits that the hardware may lack. A read is not modelled while one of them is set.
    pub(crate) optional: u64,
    /// Whether only the bits that were written as 1 are expected to read back. Any other bit may be
    /// a flag that the device sets.
    pub(crate) expects_only_ones: bool,
}

impl Tracked {
    /// Adds a ghost variable for `register`. The variable starts with the reset value if `is_reset`
    /// is set and that value is known. Otherwise its writable bits start with arbitrary values.
    pub(crate) fn new(module: &mut Module, register: Register, is_reset: bool) -> Self {
        let ty = IntTy { bits: 8 * register.bytes, signed: false };
        let var =
            module.ghost(&format!("(register at {:#x})", register.address), ty, Scope::Global);
        let (fixed, exprs) = (register.reset.unwrap_or(0), &mut module.exprs);
        let mut initial = vec![Op::Assign { var, value: exprs.constant(ty, fixed.into()) }];
        if !is_reset || register.reset.is_none() {
            let [any, writable, others] = [
                exprs.var(var, ty),
                exprs.constant(ty, register.writable.into()),
                exprs.constant(ty, (fixed & !register.writable).into()),
            ];
            let written = exprs.binary(BinOp::BitAnd, any, writable);
            let value = exprs.binary(BinOp::BitOr, written, others);
            initial =
                vec![Op::Havoc { var, origin: input_of(&register) }, Op::Assign { var, value }];
        }
        Builder::at_startup(module, initial);
        Self { register, var, optional: 0, expects_only_ones: false }
    }

    /// Adds a ghost variable for a register that has no description, and that the program both
    /// writes and reads. The bits written as 1 are expected to read back, so that a counterexample
    /// does not find a device disabled which the program has enabled.
    pub(crate) fn undescribed(module: &mut Module, address: u64, bytes: u32) -> Self {
        let all = all_ones(IntTy { bits: 8 * bytes, signed: false });
        let register = Register {
            address,
            bytes,
            reset: Some(0),
            writable: all,
            expected: all,
            ..Register::default()
        };
        Self { expects_only_ones: true, ..Self::new(module, register, true) }
    }
}

fn input_of(register: &Register) -> HavocOrigin {
    HavocOrigin::External(External::Device(register.name.as_ref().map(Arc::clone)))
}

/// All that is known about device memory.
#[derive(Default)]
pub(crate) struct Registers {
    /// The bits that mask interrupts.
    pub(crate) bits: Vec<MaskBit>,
    /// The registers whose written values are kept in ghost variables.
    pub(crate) tracked: Vec<Tracked>,
    /// All registers that have a description, with or without a state.
    pub(crate) described: Vec<Register>,
    /// The I2C device of an AVR, if the program reads its status.
    pub(crate) two_wire: Option<TwoWire>,
    /// The memory on whose contents no counterexample relies.
    pub(crate) unmodelled: Vec<Unmodelled>,
}

/// A part of device memory on whose contents no counterexample may rely.
#[derive(Clone)]
pub(crate) struct Unmodelled {
    /// The addresses of the unmodelled memory.
    pub(crate) ranges: Vec<RangeInclusive<u64>>,
    /// A message that says what is not known about the memory, and how the user can state it.
    pub(crate) what: &'static str,
}

/// Emits the test whether `address` lies in one of `ranges`, and returns the result in a ghost
/// variable, so that reports show no branch on the test.
pub(crate) fn lies_in(
    code: &mut Builder<'_>,
    address: ExprId,
    ranges: &[RangeInclusive<u64>],
) -> ExprId {
    let exprs = &mut code.module.exprs;
    let mut result = exprs.truth_const(false);
    for range in ranges {
        let is_outside = exprs.outside(address, (*range.start()).into(), (*range.end()).into());
        let is_inside = exprs.not(is_outside);
        result = exprs.or(result, is_inside);
    }
    code.hidden(result)
}

/// A load or a store that lies in device memory.
#[derive(Clone, Copy)]
pub(crate) struct Access {
    pub(crate) address: ExprId,
    pub(crate) ty: IntTy,
}

impl Access {
    /// Builds `then` for each address from which the access covers one of the `bytes` bytes at
    /// `first`. `then` is given the number of bits by which the byte at `first` lies above the
    /// lowest byte of the accessed value.
    pub(crate) fn where_covering(
        self,
        code: &mut Builder<'_>,
        (first, bytes): (u64, u32),
        mut then: impl FnMut(&mut Builder<'_>, i32),
    ) {
        let (machine, own) = (code.module.machine, u64::from(self.ty.bits / 8));
        // The other processors do not support misaligned accesses to devices.
        let step = if machine.architecture == Architecture::Avr { 1 } else { own };
        for start in
            (first.saturating_sub(own - 1)..first + u64::from(bytes)).filter(|it| it % step == 0)
        {
            let mut byte = first as i64 - start as i64;
            if machine.big_endian {
                byte = own as i64 - i64::from(bytes) - byte;
            }
            let start = code.module.word(start.into());
            let covers = code.module.exprs.cmp(CmpOp::Eq, self.address, start);
            let covers = code.hidden(covers);
            code.when(covers, |code| then(code, 8 * byte as i32));
        }
    }
}

/// `value` as an unsigned number, shifted left by `bits` (right if `bits` is negative) and
/// converted to `ty`.
pub(crate) fn shifted(exprs: &mut Exprs, value: ExprId, bits: i32, ty: IntTy) -> ExprId {
    let unsigned = IntTy { signed: false, ..exprs.ty(value) };
    let (op, within) =
        if bits < 0 { (BinOp::Shr, unsigned) } else { (BinOp::Shl, IntTy { signed: false, ..ty }) };
    let value = exprs.cast(value, unsigned);
    let (value, amount) = (exprs.cast(value, within), exprs.constant(within, bits.abs().into()));
    let value = if bits == 0 { value } else { exprs.binary(op, value, amount) };
    exprs.cast(value, ty)
}

/// `mask`, shifted up or down by `bits` as in [`shifted`], in the type `ty`.
fn shifted_mask(mask: u64, bits: i32, ty: IntTy) -> u64 {
    let moved = if bits < 0 { mask >> -bits } else { mask << bits };
    moved & all_ones(ty)
}

fn all_ones(ty: IntTy) -> u64 {
    u64::MAX >> (64 - ty.bits)
}

/// Emits `var = (var & ~mask) | (new & mask)`.
fn insert(code: &mut Builder<'_>, var: VarId, new: ExprId, mask: u64) {
    let (old, exprs) = (code.module.read(var), &mut code.module.exprs);
    let ty = exprs.ty(old);
    let value = match mask {
        0 => return,
        _ if mask == all_ones(ty) => new,
        _ => {
            let mask = exprs.constant(ty, ty.wrap(mask.into()));
            let others = exprs.unary(UnOp::BitNot, mask);
            let [kept, taken] =
                [(old, others), (new, mask)].map(|(a, b)| exprs.binary(BinOp::BitAnd, a, b));
            exprs.binary(BinOp::BitOr, kept, taken)
        }
    };
    code.emit(Op::Assign { var, value });
}

impl Registers {
    /// The registers and bits that do not lie in `range`.
    pub(crate) fn outside(&self, range: &RangeInclusive<i128>) -> Self {
        let is_outside = |address: u64| !range.contains(&address.into());
        Self {
            bits: self.bits.iter().filter(|it| is_outside(it.bit.address)).copied().collect(),
            tracked: self
                .tracked
                .iter()
                .filter(|it| is_outside(it.register.address))
                .cloned()
                .collect(),
            described: self.described.iter().filter(|it| is_outside(it.address)).cloned().collect(),
            two_wire: self.two_wire,
            unmodelled: self.unmodelled.clone(),
        }
    }

    /// The tracked registers that are modelled for an access: all if the address `is_constant`, and
    /// otherwise only those with bits that are guaranteed to keep what is written.
    fn tracked_at(&self, is_constant: bool) -> impl Iterator<Item = &Tracked> {
        self.tracked.iter().filter(move |it| is_constant || it.register.kept != 0)
    }

    /// Emits a load from device memory into `var`. With `is_divider`, a divisor is computed from
    /// the value, and no counterexample relies on the value unless the register is described.
    pub(crate) fn load(
        &self,
        code: &mut Builder<'_>,
        var: VarId,
        address: ExprId,
        is_divider: bool,
    ) {
        let access = Access { address, ty: code.module.vars[var.index()].ty };
        let constant = code.module.exprs.as_const(address);
        let own = self.described.iter().find(|it| Some(it.address.into()) == constant);
        let origin = own.map_or(HavocOrigin::External(External::Device(None)), input_of);
        // The address may depend on the variable that is loaded.
        let result = code.temporary(access.ty);
        let first = code.module.graph.edges.len();
        code.emit(Op::Havoc { var: result, origin: origin.clone() });
        let after_input = code.module.graph.edges.len();
        if is_divider {
            self.doubt_divider(code, result, address);
        }
        if let Some(device) = self.two_wire {
            device.load(code, result, access);
        }
        for &Unmodelled { ref ranges, what } in &self.unmodelled {
            let is_inside = lies_in(code, address, ranges);
            let origin = HavocOrigin::Unmodelled { what: what.into() };
            code.when(is_inside, |code| code.emit(Op::Havoc { var: result, origin }));
        }
        for register in self.described.iter().filter(|it| it.values.is_some()) {
            access.where_covering(code, (register.address, register.bytes), |code, shift| {
                restrict(code, result, register, shift)
            });
        }
        for tracked in self.tracked_at(constant.is_some()) {
            let Register { address, bytes, .. } = tracked.register;
            access.where_covering(code, (address, bytes), |code, shift| {
                read(code, result, tracked, shift)
            });
        }
        for MaskBit { bit, mask, .. } in self.bits.iter().filter(|bit| bit.is_readable) {
            access.where_covering(code, (bit.address, 1), |code, shift| {
                let (is_masked, exprs) = (code.module.read(*mask), &mut code.module.exprs);
                let selected = 1 << (shift as u32 + bit.number);
                let [clear, set] = [0, selected]
                    .map(|it: u64| exprs.constant(access.ty, access.ty.wrap(it.into())));
                let new = exprs.ite(is_masked, clear, set);
                insert(code, result, new, selected);
            });
        }
        if code.module.graph.edges.len() == after_input {
            code.module.graph.edges[first].op = Op::Havoc { var, origin };
        } else {
            let value = code.module.read(result);
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits code that gives `result` an unmodelled value unless a register description applies to
    /// `address`. `result` holds a value that is loaded from a device and may flow into a divisor.
    fn doubt_divider(&self, code: &mut Builder<'_>, result: VarId, address: ExprId) {
        let is_constant = code.module.exprs.as_const(address).is_some();
        let applies = |it: &&Register| is_constant || it.kept != 0 || it.values.is_some();
        let bytes = |it: &Register| it.address..=it.address + u64::from(it.bytes) - 1;
        let ranges = Vec::from_iter(self.described.iter().filter(applies).map(bytes));
        let is_described = lies_in(code, address, &ranges);
        let is_doubtful = code.module.exprs.not(is_described);
        let what = "what the register of a divider holds; describe it with --svd or --register";
        let origin = HavocOrigin::Unmodelled { what: what.into() };
        code.when(is_doubtful, |code| code.emit(Op::Havoc { var: result, origin }));
    }

    /// Emits the updates of the tracked registers, the two-wire interface and the interrupt masks
    /// for a store of `value` to the device memory at `address`.
    pub(crate) fn store(&self, code: &mut Builder<'_>, address: ExprId, value: ExprId) {
        let access = Access { address, ty: code.module.exprs.ty(value) };
        for Tracked { register, var, .. } in
            self.tracked_at(code.module.exprs.as_const(address).is_some())
        {
            access.where_covering(code, (register.address, register.bytes), |code, shift| {
                let ty = code.module.vars[var.index()].ty;
                let new = shifted(&mut code.module.exprs, value, -shift, ty);
                insert(
                    code,
                    *var,
                    new,
                    register.writable & shifted_mask(all_ones(access.ty), -shift, ty),
                );
            });
        }
        if let Some(device) = self.two_wire {
            device.store(code, access, value);
        }
        for bit in &self.bits {
            access.where_covering(code, (bit.bit.address, 1), |code, shift| {
                write_bit(code, value, bit, shift)
            });
        }
    }
}

/// Replaces an input in `result` that `register` cannot hold by the register's least value, if the
/// access covers the whole register.
fn restrict(code: &mut Builder<'_>, result: VarId, register: &Register, shift: i32) {
    let (input, exprs) = (code.module.read(result), &mut code.module.exprs);
    let (ty, values) = (exprs.ty(input), register.values.as_ref().expect("it has a range"));
    if shift != 0 || ty.bits != 8 * register.bytes {
        let what = "a part of a register whose values are stated".into();
        return code.emit(Op::Havoc { var: result, origin: HavocOrigin::Unmodelled { what } });
    }
    let unsigned = exprs.cast(input, IntTy { signed: false, ..ty });
    let is_impossible = exprs.outside(unsigned, (*values.start()).into(), (*values.end()).into());
    let value = exprs.constant(ty, ty.wrap((*values.start()).into()));
    code.when(is_impossible, |code| code.emit(Op::Assign { var: result, value }));
}

/// Emits code that copies the kept and expected bits of a `tracked` register, shifted left by
/// `shift`, into the `result` of a load. Bits that are only expected, or that the hardware may
/// lack, may get unmodelled values instead.
fn read(code: &mut Builder<'_>, result: VarId, tracked: &Tracked, shift: i32) {
    let Tracked { register: Register { kept, expected, .. }, var, optional, expects_only_ones } =
        *tracked;
    let (ty, held) = (code.module.vars[result.index()].ty, code.module.read(var));
    let mut is_doubtful = None;
    if shifted_mask(expected, shift, ty) != 0 {
        is_doubtful = Some((code.choice(External::Deviation), expected));
    } else if optional != 0 {
        let exprs = &mut code.module.exprs;
        let bits = exprs.constant(exprs.ty(held), optional.into());
        is_doubtful = Some((exprs.binary(BinOp::BitAnd, held, bits), optional));
    }
    let mut new = shifted(&mut code.module.exprs, held, shift, ty);
    if expects_only_ones {
        let input = code.module.read(result);
        new = code.module.exprs.binary(BinOp::BitOr, input, new);
    }
    insert(code, result, new, shifted_mask(kept | expected, shift, ty));
    if let Some((cond, bits)) = is_doubtful {
        let cond = code.hidden(cond);
        code.when(cond, |code| {
            let what = "a register that does not hold what was written to it".into();
            let any = code.havoc(HavocOrigin::Unmodelled { what }, ty);
            insert(code, result, any, shifted_mask(bits, shift, ty));
        });
    }
}

fn write_bit(code: &mut Builder<'_>, written: ExprId, bit: &MaskBit, shift: i32) {
    let (var, exprs) = (bit.mask, &mut code.module.exprs);
    let (ty, own) = (code.module.vars[var.index()].ty, exprs.ty(written));
    let selected = exprs.constant(own, own.wrap(1 << (shift as u32 + bit.bit.number)));
    let is_one = exprs.binary(BinOp::BitAnd, written, selected);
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
