// SPDX-License-Identifier: Apache-2.0
//! The priorities that the handlers of a Cortex-M have in its registers, and BASEPRI.
//!
//! A processor implements only the high bits of a priority, and may ignore further bits when it decides about nesting.
//! So a handler *may* run if its priority is less than the current one. It *certainly* does if that also holds for the
//! bits that count on every processor, and only then may a counterexample rely on it.

use cfa::firmware::{Firmware, ProcessorState, Register};
use cfa::{BinOp, Builder, CmpOp, IntTy, Module, Op, Scope, VarId};

use super::Interrupts;
use super::masks::FLAG;
use crate::devices::processor::{self, Uses};
use crate::devices::registers::{Registers, Tracked};
use crate::tasks::Condition;

/// The ghost variables for interrupt priorities. The lists for handlers are in the order of
/// [`Interrupts::handlers`].
pub(crate) struct Priorities {
    /// The priority of each handler, if that is known.
    pub(crate) of_handlers: Vec<Option<VarId>>,
    /// For each handler, a variable that says whether it has been entered and has not returned;
    /// `None` unless the priorities decide about nesting.
    pub(crate) active: Option<Vec<VarId>>,
    pub(crate) base: Option<VarId>,
    /// The register AIRCR, if the program writes it.
    grouping: Option<VarId>,
    /// A mask of the bits of a priority byte that the processor certainly implements.
    pub(crate) implemented: i128,
}

impl Priorities {
    pub(crate) fn new(
        module: &mut Module,
        interrupts: &Interrupts,
        uses: &Uses,
        registers: &mut Registers,
        firmware: &Firmware,
    ) -> Self {
        let base = interrupts.state.get(&ProcessorState::BasePriority).copied();
        let maskable =
            Vec::from_iter(interrupts.handlers.iter().filter(|(_, it)| !it.is_unmaskable));
        let decide_nesting = uses.sets_priorities
            && interrupts.signals.is_none()
            && maskable.len() > 1
            && maskable.iter().any(|(_, handler)| handler.priority.is_none());
        // Armv6-M has two bits, and Armv7-M at least three.
        let least = if module.machine.has_unaligned_arm_access || base.is_some() { 3 } else { 2 };
        let implemented = (0xff00 >> firmware.priority_bits.unwrap_or(least)) & 0xff;
        let mut of_handlers = Vec::new();
        for (_, handler) in &interrupts.handlers {
            let stated = handler
                .priority
                .zip(firmware.priority_bits)
                .map(|(it, bits)| u64::from(it) << (8 - bits) & 0xff);
            let keeps_reset_value = interrupts.has_all_code && handler.priority.is_none();
            let is_set = interrupts.is_reset && (uses.sets_priorities || keeps_reset_value);
            let is_needed = !handler.is_unmaskable
                && (decide_nesting || base.is_some())
                && (is_set || stated.is_some());
            of_handlers.push(is_needed.then_some(()).and_then(|()| {
                let Some(irq) = handler.irq else {
                    let var = module.ghost("(priority)", FLAG, Scope::Global);
                    let value = module.exprs.constant(FLAG, stated?.into());
                    Builder::at_startup(module, vec![Op::Assign { var, value }]);
                    return Some(var);
                };
                let register = Register {
                    address: processor::priority_address(irq),
                    bytes: 1,
                    reset: stated.or(Some(0)),
                    writable: if firmware.priority_bits.is_some() { implemented } else { 0xff },
                    kept: 0xff,
                    ..Register::default()
                };
                let optional = if firmware.priority_bits.is_some() { 0 } else { 0xf };
                registers
                    .tracked
                    .push(Tracked { optional, ..Tracked::new(module, register, true) });
                registers.tracked.last().map(|tracked| tracked.var)
            }));
        }
        let flag = |_| {
            let (var, value) =
                (module.ghost("(active)", FLAG, Scope::Global), module.exprs.constant(FLAG, 0));
            Builder::at_startup(module, vec![Op::Assign { var, value }]);
            var
        };
        let active = decide_nesting.then(|| interrupts.handlers.iter().map(flag).collect());
        let grouping = registers
            .tracked
            .iter()
            .find(|it| it.register.address == processor::AIRCR)
            .map(|it| it.var);
        Self { of_handlers, active, base, grouping, implemented: implemented.into() }
    }

    /// Whether a ghost variable tracks the priority of the handler with this index.
    pub(crate) fn is_known(&self, handler: usize) -> bool {
        self.of_handlers[handler].is_some()
    }

    /// The ghost variables for the priority registers, which the program may change: the priorities
    /// of the handlers, BASEPRI and AIRCR.
    pub(crate) fn variables(&self) -> impl Iterator<Item = VarId> {
        self.of_handlers.iter().flatten().chain(&self.base).chain(&self.grouping).copied()
    }

    /// The condition under which the priorities let the maskable `handler` run. `running` is the
    /// handler that would be interrupted, if the priorities decide about nesting.
    pub(crate) fn permission(
        &self,
        module: &mut Module,
        handler: usize,
        running: Option<usize>,
    ) -> Condition {
        let always = module.exprs.truth_const(true);
        let (mut may, mut certainly) = (always, always);
        if let Some(base) = self.base {
            let own = self.precedes(module, self.of_handlers[handler], Some(base));
            let (base, exprs) = (module.read(base), &mut module.exprs);
            // BASEPRI is off if its implemented bits are 0.
            let (is_off, may_be_off) = (exprs.not(base), {
                let lowest = exprs.constant(FLAG, self.implemented & -self.implemented);
                exprs.cmp(CmpOp::Lt, base, lowest)
            });
            (may, certainly) = (exprs.or(may_be_off, own.may), exprs.or(is_off, own.certainly));
        }
        if let Some((active, running)) = self.active.as_ref().zip(running) {
            let own = self.precedes(module, self.of_handlers[handler], self.of_handlers[running]);
            let (is_active, exprs) = (module.read(active[handler]), &mut module.exprs);
            let is_idle = exprs.not(is_active);
            let nests = exprs.and(is_idle, own.may);
            (may, certainly) = (exprs.and(may, nests), exprs.and(certainly, own.certainly));
        }
        Condition { may, certainly }
    }

    /// The condition that the priority in `one` is strictly more urgent than that in `other`. If
    /// either priority is unknown (`None`), the condition may hold but is not certain.
    pub(crate) fn precedes(
        &self,
        module: &mut Module,
        one: Option<VarId>,
        other: Option<VarId>,
    ) -> Condition {
        let Some(both) = one.zip(other) else {
            let [may, certainly] = [true, false].map(|it| module.exprs.truth_const(it));
            return Condition { may, certainly };
        };
        let [one, other] = <[_; 2]>::from(both).map(|var| module.read(var));
        let grouping = self.grouping.map(|var| module.read(var));
        let (word, exprs) = (IntTy { bits: 32, signed: false }, &mut module.exprs);
        let [mut counted, eight, seven, implemented] =
            [0xfe, 8, 7, self.implemented].map(|it| exprs.constant(word, it));
        if let Some(register) = grouping {
            let field = exprs.binary(BinOp::Shr, register, eight);
            let ignored = exprs.binary(BinOp::BitAnd, field, seven);
            counted = exprs.binary(BinOp::Shl, counted, ignored);
        }
        let counted = exprs.binary(BinOp::BitAnd, counted, implemented);
        let counted = exprs.cast(counted, FLAG);
        let [first, second] = [one, other].map(|it| exprs.binary(BinOp::BitAnd, it, counted));
        Condition {
            may: exprs.cmp(CmpOp::Lt, one, other),
            certainly: exprs.cmp(CmpOp::Lt, first, second),
        }
    }
}
