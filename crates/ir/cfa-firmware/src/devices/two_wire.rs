// SPDX-License-Identifier: Apache-2.0
//! The status codes of the two-wire interface (I2C) of an AVR.
//!
//! A driver stops a transfer by not acknowledging a byte, and trusts the device to report no further one. So with arbitrary
//! codes each driver overflows its buffer. The codes here follow the data sheet of the ATmega328P (Microchip, 2018,
//! section 22.7), without lost arbitration, general calls and bus errors. No proof relies on them, but a
//! counterexample must agree.

use std::sync::Arc;

use cfa::firmware::{External, TwoWirePorts};
use cfa::{BinOp, Builder, ExprId, Exprs, HavocOrigin, IntTy, Module, Op, Scope, VarId};

use crate::devices::registers::{Access, shifted};

const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// The bit of TWCR that lets the device take its next step.
const TWINT: u8 = 0x80;
/// The bit of TWCR by which the device acknowledges its address and each byte.
const TWEA: u8 = 0x40;
/// The bit of TWCR that asks for a start condition.
const TWSTA: u8 = 0x20;
/// The bit of TWCR that asks for a stop condition.
const TWSTO: u8 = 0x10;
/// The bit of TWCR that enables the device.
const TWEN: u8 = 0x04;
/// The bits of TWSR that hold the prescaler.
const PRESCALER: u8 = 0x03;

/// A status code, named as in `<util/twi.h>`.
#[derive(Clone, Copy)]
enum Status {
    Start = 0x08,
    RepeatedStart = 0x10,
    MtAddressAck = 0x18,
    MtAddressNack = 0x20,
    MtDataAck = 0x28,
    MtDataNack = 0x30,
    MrAddressAck = 0x40,
    MrAddressNack = 0x48,
    MrDataAck = 0x50,
    MrDataNack = 0x58,
    SrAddressAck = 0x60,
    SrDataAck = 0x80,
    SrDataNack = 0x88,
    SrStop = 0xa0,
    StAddressAck = 0xa8,
    StDataAck = 0xb8,
    StDataNack = 0xc0,
    StLastData = 0xc8,
    NoInfo = 0xf8,
}

/// What the program must have written for a [`Step`].
#[derive(Clone, Copy)]
enum Request {
    Any,
    /// All bits of this mask must be set in the control register TWCR.
    Control(u8),
    /// The data register TWDR must hold a bus address with the read bit set.
    Read,
}

/// A transition of the device: the status codes in which it starts (empty for all), what the
/// program must have written, and the usual and the unusual next code.
type Step = (&'static [Status], Request, [Status; 2]);

/// The transitions of the two-wire interface. The first one that applies is taken.
const STEPS: [Step; 13] = {
    use Request::*;
    use Status::*;
    const SENDING: &[Status] = &[MtAddressAck, MtAddressNack, MtDataAck, MtDataNack];
    [
        (&[], Control(TWSTO | TWSTA), [Start; 2]),
        (&[], Control(TWSTO), [NoInfo; 2]),
        (&[SrAddressAck, SrDataAck], Control(TWEA), [SrDataAck, SrStop]),
        (&[SrAddressAck, SrDataAck], Any, [SrDataNack, SrStop]),
        (&[StAddressAck, StDataAck], Control(TWEA), [StDataAck, StDataNack]),
        (&[StAddressAck, StDataAck], Any, [StDataNack, StLastData]),
        (&[Start, RepeatedStart], Read, [MrAddressAck, MrAddressNack]),
        (&[Start, RepeatedStart], Any, [MtAddressAck, MtAddressNack]),
        (&[MrAddressAck, MrDataAck], Control(TWEA), [MrDataAck; 2]),
        (&[MrAddressAck, MrDataAck], Any, [MrDataNack; 2]),
        (
            &[MtAddressAck, MtAddressNack, MtDataAck, MtDataNack, MrAddressNack, MrDataNack],
            Control(TWSTA),
            [RepeatedStart; 2],
        ),
        (SENDING, Any, [MtDataAck, MtDataNack]),
        (&[], Control(TWSTA), [Start; 2]),
    ]
};

/// The model of an AVR's two-wire (I2C) interface, with the ghost variables for its state.
#[derive(Clone, Copy)]
pub(crate) struct TwoWire {
    ports: TwoWirePorts,
    status: VarId,
    /// The value that has been written to TWSR. `control` and `data` hold the values for TWCR and
    /// TWDR.
    prescaler: VarId,
    control: VarId,
    data: VarId,
}

impl TwoWire {
    /// Adds the variables, with their values after a reset.
    pub(crate) fn new(module: &mut Module, ports: TwoWirePorts) -> Self {
        let mut variable = |name: &str, initial: u8| {
            let var = module.ghost(&format!("(two-wire {name})"), BYTE, Scope::Global);
            let value = module.exprs.constant(BYTE, initial.into());
            Builder::at_startup(module, vec![Op::Assign { var, value }]);
            var
        };
        Self {
            ports,
            status: variable("status", Status::NoInfo as u8),
            prescaler: variable("prescaler", 0),
            control: variable("control", 0),
            data: variable("data", 0xff),
        }
    }

    /// Emits code that gives `var` the modelled status if `access` is an 8-bit load from the status
    /// register TWSR.
    pub(crate) fn load(&self, code: &mut Builder<'_>, var: VarId, access: Access) {
        if access.ty.bits == 8 {
            access.where_covering(code, (self.ports.status, 1), |code, _| {
                self.read_status(code, var)
            });
        }
    }

    fn read_status(&self, code: &mut Builder<'_>, var: VarId) {
        // An idle device is addressed by a master, if it answers.
        let addressed = either(code, [Status::SrAddressAck, Status::StAddressAck]);
        let [status, control] = [self.status, self.control].map(|it| code.module.read(it));
        let exprs = &mut code.module.exprs;
        let is_idle = exprs.equals(status, Status::NoInfo as i128);
        let answers = has_bits(exprs, control, TWEN | TWEA);
        let is_addressed = exprs.and(is_idle, answers);
        let value = exprs.ite(is_addressed, addressed, status);
        code.emit(Op::Assign { var: self.status, value });

        let (ty, prescaler) = (code.module.vars[var.index()].ty, code.module.read(self.prescaler));
        let value = code.module.exprs.binary(BinOp::BitOr, status, prescaler);
        let value = code.module.exprs.cast(value, ty);
        code.emit(Op::Assign { var, value });
        let deviates = code.choice(External::Deviation);
        let deviates = code.hidden(deviates);
        code.when(deviates, |code| {
            let what = "a status of the two-wire interface that does not follow from the last one";
            code.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what: what.into() } });
        });
    }

    /// Emits the effect on the two-wire interface if `access` stores `value` to TWSR, TWDR or TWCR.
    /// A store to TWCR may advance the status.
    pub(crate) fn store(&self, code: &mut Builder<'_>, access: Access, value: ExprId) {
        let byte = |code: &mut Builder<'_>, shift: i32| {
            shifted(&mut code.module.exprs, value, -shift, BYTE)
        };
        access.where_covering(code, (self.ports.status, 1), |code, shift| {
            let value = byte(code, shift);
            let mask = code.module.exprs.constant(BYTE, PRESCALER.into());
            let value = code.module.exprs.binary(BinOp::BitAnd, value, mask);
            code.emit(Op::Assign { var: self.prescaler, value });
        });
        access.where_covering(code, (self.ports.data, 1), |code, shift| {
            let value = byte(code, shift);
            code.emit(Op::Assign { var: self.data, value })
        });
        access.where_covering(code, (self.ports.control, 1), |code, shift| {
            let value = byte(code, shift);
            code.emit(Op::Assign { var: self.control, value });
            self.step(code);
        });
    }

    /// Emits the change of the status after a store to TWCR.
    fn step(&self, code: &mut Builder<'_>) {
        let is_unusual = is_unusual(code);
        let [status, control, data] =
            [self.status, self.control, self.data].map(|it| code.module.read(it));
        let exprs = &mut code.module.exprs;
        let idle = exprs.constant(BYTE, Status::NoInfo as i128);
        let mut next = idle;
        for (from, request, to) in STEPS.into_iter().rev() {
            let mut starts_here = exprs.truth_const(from.is_empty());
            for &known in from {
                let is_it = exprs.equals(status, known as i128);
                starts_here = exprs.or(starts_here, is_it);
            }
            let is_requested = match request {
                Request::Any => exprs.truth_const(true),
                Request::Control(bits) => has_bits(exprs, control, bits),
                Request::Read => has_bits(exprs, data, 1),
            };
            let [usual, unusual] = to.map(|it| exprs.constant(BYTE, it as i128));
            let (applies, result) =
                (exprs.and(starts_here, is_requested), exprs.ite(is_unusual, unusual, usual));
            next = exprs.ite(applies, result, next);
        }
        let [goes_on, is_enabled] = [TWINT, TWEN].map(|bit| has_bits(exprs, control, bit));
        let next = exprs.ite(goes_on, next, status);
        let value = exprs.ite(is_enabled, next, idle);
        code.emit(Op::Assign { var: self.status, value });
    }
}

/// The condition `(byte & bits) == bits`.
fn has_bits(exprs: &mut Exprs, byte: ExprId, bits: u8) -> ExprId {
    let mask = exprs.constant(BYTE, bits.into());
    let selected = exprs.binary(BinOp::BitAnd, byte, mask);
    exprs.equals(selected, bits.into())
}

/// An input that says whether the other party on the bus does the less usual of two things. Few
/// input values select that case, which lets a fuzzer complete long transfers.
fn is_unusual(code: &mut Builder<'_>) -> ExprId {
    let origin = HavocOrigin::External(External::Device(Some(Arc::from("the two-wire bus"))));
    let answer = code.havoc(origin, BYTE);
    code.module.exprs.equals(answer, 2)
}

/// The usual status `codes[0]` or the unusual `codes[1]`, as an input decides.
fn either(code: &mut Builder<'_>, codes: [Status; 2]) -> ExprId {
    let is_unusual = is_unusual(code);
    let [usual, unusual] = codes.map(|it| code.module.exprs.constant(BYTE, it as i128));
    code.module.exprs.ite(is_unusual, unusual, usual)
}
