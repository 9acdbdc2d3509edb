// SPDX-License-Identifier: Apache-2.0
//! Describes the masks and priorities of the handlers to `crate::tasks`, in a program with a real-time kernel.

use cfa::firmware::{Handler, Irq, ProcessorState};
use cfa::{BinOp, Module, Op, VarId};

use super::Interrupts;
use super::masks::{FLAG, Masks};
use crate::tasks::{Condition, Processor, Tasks};

/// Turns the interrupt handlers into threads, for a program with an RTOS kernel. The variables from
/// `first_shared` on have been added for the hardware.
pub(crate) fn add(
    module: &mut Module,
    interrupts: &Interrupts,
    masks: &Masks,
    first_shared: VarId,
) -> Tasks {
    // Atomic operations are primitives of threads.
    let flags =
        Vec::from_iter(masks.global.iter().copied().filter(|it| !masks.operations.contains(it)));
    let mut handlers = Vec::new();
    for (index, (func, handler)) in interrupts.handlers.iter().enumerate() {
        let mut is_admitted = constant(module, true);
        if !handler.is_unmaskable {
            let (are_clear, own) =
                (module.are_zero(&flags), masks.priorities.permission(module, index, None));
            let [may, certainly] =
                [own.may, own.certainly].map(|it| module.exprs.and(are_clear, it));
            is_admitted = Condition { may, certainly };
        }
        // A kernel starts SysTick, with the least priority.
        let (source, mut at_start) = (&masks.sources[index], Vec::new());
        if handler.irq == Some(Irq::SYSTICK) {
            let priority =
                masks.priorities.of_handlers[index].map(|var| (var, masks.priorities.implemented));
            for (var, value) in priority.into_iter().chain(source.bits.iter().map(|&var| (var, 0)))
            {
                at_start.push(Op::Assign { var, value: module.exprs.constant(FLAG, value) });
            }
        }
        let others = 0..interrupts.handlers.len();
        handlers.push(crate::tasks::Handler {
            func: *func,
            irq: handler.irq,
            is_admitted,
            preempts: others
                .map(|other| preempts(module, interrupts, masks, [index, other]))
                .collect(),
            switches: source.masks().collect(),
            doubts: source.doubts.clone(),
            at_start,
        });
    }
    let mut is_unclear = module.exprs.truth_const(false);
    if let Some(base) = masks.priorities.base.map(|var| module.read(var)) {
        let counted = module.exprs.constant(FLAG, masks.priorities.implemented & 0xfe);
        let counted = module.exprs.binary(BinOp::BitAnd, base, counted);
        let is_off = module.exprs.not(counted);
        is_unclear = module.exprs.and(base, is_off);
    }
    let processor = Processor {
        is_unclear,
        masks: flags.into_iter().chain(masks.priorities.base).collect(),
        set_in_handlers: masks.set_in_handlers(module),
        cleared_by_return: masks.faults,
        exception: interrupts.state.get(&ProcessorState::Exception).copied(),
        others: masks.operations.iter().copied().chain(masks.monitor).collect(),
    };
    let priorities = masks.priorities.variables().filter(|&it| Some(it) != masks.priorities.base);
    Tasks::new(module, processor, handlers, priorities.collect(), first_shared)
}

/// The condition under which the handler `indices[0]` is urgent enough to interrupt the handler
/// `indices[1]`.
fn preempts(
    module: &mut Module,
    interrupts: &Interrupts,
    masks: &Masks,
    indices: [usize; 2],
) -> Condition {
    let [one, other] = indices.map(|it| &interrupts.handlers[it].1);
    if masks.priorities.active.is_some() && !one.is_unmaskable && !other.is_unmaskable {
        let [one, other] = indices.map(|it| masks.priorities.of_handlers[it]);
        return masks.priorities.precedes(module, one, other);
    }
    let urgency =
        |it: &Handler| (it.irq != Some(Irq::SYSTICK) || it.priority.is_some(), it.urgency());
    constant(module, urgency(one) > urgency(other))
}

fn constant(module: &mut Module, holds: bool) -> Condition {
    let value = module.exprs.truth_const(holds);
    Condition { may: value, certainly: value }
}
