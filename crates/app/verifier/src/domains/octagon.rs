// SPDX-License-Identifier: Apache-2.0
//! Registers octagons and the other numerical domains.

use std::rc::Rc;

use algo_absint::Analyser;
use cfa::VarId;
use cpa_core::{Arg, ArgId, ComponentPrecision, Engine, Handle, Remerge};
use cpa_octagon::{
    MergeKind, OctagonCpa, OctagonDomain, OctagonOptions, OctagonReducer, OctagonRefiner,
    Thresholds, Transfer,
};
use cpa_value::{Lvalue, Slot, SlotSet, Tracker, ValueRefiner, ValueTransfer};

use super::Assembly;
use crate::config::InitialPrecision;
use crate::{Error, Task};

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    super::value::check_restart(&task.config, assembly)?;
    assembly.octagon = Some(add(task, assembly));
    Ok(())
}

pub(super) fn interpret(task: &Task) -> Option<Box<dyn Engine>> {
    let (transfer, thresholds) = configured(task);
    let domain = OctagonDomain::with_transfer(transfer, thresholds);
    Some(task.interpreter(Analyser::with_domain(domain)))
}

/// The transfer relation and the widening thresholds that the options select.
fn configured(Task { program, config, .. }: &Task) -> (Transfer, Thresholds) {
    let transfer = Transfer::new(program.clone()).with_floats(config.octagon_floats);
    let thresholds =
        if config.octagon_thresholds { transfer.thresholds() } else { Thresholds::default() };
    (transfer.with_domain(config.numeric_domain), thresholds)
}

/// Adds the octagon CPA to `assembly`, and returns the handle of its component in composite states.
pub(crate) fn add(task: &Task, assembly: &mut Assembly) -> Handle<OctagonCpa> {
    let (program, config) = (task.program.clone(), &task.config);
    let (transfer, thresholds) = configured(task);
    let transfer = Rc::new(transfer);
    let (merge, only_at_loop_heads) = (config.octagon_merge, config.octagon_heads);
    let refineable = config.octagon_precision == InitialPrecision::Empty;
    let cpa =
        OctagonCpa::new(transfer.clone(), OctagonOptions { merge, only_at_loop_heads, refineable });
    let handle = assembly.composite.add(cpa.with_thresholds(thresholds));
    if merge != MergeKind::Separate {
        assembly.remerge = Remerge::Keep;
    }
    if let Some((blocks, reducers)) = &mut assembly.bam {
        reducers.add(handle, OctagonReducer::new(transfer.clone(), blocks.clone()));
    }
    if refineable {
        // The delegating refiner of Stieglmaier (2014): explicit values first, then octagons.
        let values = Rc::new(ValueTransfer::new(program.clone()));
        let tracker = Box::new(OctagonTracker { handle, values: values.clone() });
        super::value::add_refiner(config, assembly, ValueRefiner::new(values, tracker));
        assembly.refiners.push(Box::new(OctagonRefiner::new(
            transfer,
            handle,
            config.octagon_steps,
        )));
    }
    assembly.exporters.push(Box::new(move |state, exprs, facts| {
        facts.conjuncts.extend(state.get(handle).facts(&program, exprs));
    }));
    handle
}

/// Turns the variables of a value refutation into an octagon precision. A memory cell is tracked
/// together with the variable that it is loaded into.
struct OctagonTracker {
    handle: Handle<OctagonCpa>,
    values: Rc<ValueTransfer>,
}

impl OctagonTracker {
    fn var(&self, slot: Slot) -> Option<VarId> {
        match self.values.lvalue(slot) {
            Lvalue::Var(var) => Some(var),
            Lvalue::Cell(_) | Lvalue::Zeros(_) | Lvalue::Heap => None,
        }
    }
}

impl Tracker for OctagonTracker {
    fn lacks(&self, arg: &Arg, node: ArgId, slot: Slot) -> bool {
        let state = arg.state(node).get(self.handle);
        match self.values.lvalue(slot) {
            Lvalue::Var(var) => !state.constrains(var),
            Lvalue::Cell(cell) => !state.knows_cell(cell.region, cell.addr, cell.bytes as u32),
            Lvalue::Zeros(_) | Lvalue::Heap => false,
        }
    }

    fn track(&self, arg: &Arg, target: ArgId, slots: &SlotSet) -> Vec<ComponentPrecision> {
        let vars = slots.iter().filter_map(|slot| self.var(slot)).collect();
        vec![OctagonRefiner::track(self.handle, arg, target, vars)]
    }
}
