// SPDX-License-Identifier: Apache-2.0
//! The reduce and expand operators of a [`ModuleCpa`] (Wonisch and Wehrheim, 2012).
//!
//! In one exploration, each unit has one graph of BAM, which starts from the unit's entry state.
//! Each exit state of the graph is a summary for all calls of the unit. If a later call enlarges the
//! entry state, the unit is stale, and the exploration is repeated.

use cfa::{BlockId, FuncId};
use cpa_core::domain::{Call, Unit};
use cpa_core::{Cx, Reducer, Site, Stop};

use crate::calls::site_of_model;
use crate::configurable::{Analysis, Context, ModuleCpa, ModuleState, Reached};
use crate::erased::State;

impl Analysis {
    /// Makes `unit` the one that reads and writes the unknowns of the domain.
    pub(crate) fn resume(&mut self, unit: Unit) {
        self.units.schedule(&mut *self.domain).current = unit;
    }

    /// The first state of the graph of `unit` in this exploration.
    pub(crate) fn root(&mut self, unit: Unit) -> ModuleState {
        let begin = || {
            let calls = self.units[unit].site().iter().map(|site| site.edge).collect();
            let state = self.units.begin(&mut *self.domain, unit);
            ModuleState::new(Some(state), Context { unit, calls, iteration: None })
        };
        self.roots.entry(unit).or_insert_with(begin).clone()
    }

    /// Chooses the unit for the innermost call of `context`, which enters `func` in the state
    /// `caller`, and makes its entry state cover the call.
    pub(crate) fn cover(&mut self, func: FuncId, caller: &mut State, context: &Context) -> Call {
        let &edge = context.calls.last().expect("the function has been entered");
        let site = site_of_model(&self.skeleton.functions.cfg, func, &context.calls);
        let call = self.units.select(&mut *self.domain, (edge, func), site, caller);
        self.units.enter(&mut *self.domain, call, caller);
        // The summary in the table has no exit states, but the reduction has depended on it.
        self.units.leave(&mut *self.domain, call, caller.clone());
        call
    }

    /// Ends the analyses of all units after a complete exploration. Returns whether none is stale.
    pub(crate) fn end_units(&mut self) -> bool {
        for unit in Vec::from_iter(self.roots.keys().copied()) {
            self.resume(unit);
            self.units.end(&mut *self.domain, unit, Vec::new());
        }
        self.units.end_round(&mut *self.domain);
        self.units.stale(&mut *self.domain).is_empty()
    }

    /// Instantiates `exit`, an exit state of the graph that covers `call`, for the state of the
    /// `caller`. `None` if the exit state is obsolete, or infeasible for this call.
    fn apply(&mut self, caller: &Reached, call: Call, exit: &Reached) -> Option<State> {
        if self.is_obsolete(&exit.context) {
            return None;
        }
        let mut exit = exit.state.clone()?;
        self.resume(call.unit);
        self.domain.leave_body(call.func, &mut exit);
        let summary = self.domain.summarise(call.unit, call.func, vec![exit], None)?;
        self.resume(caller.context.unit);
        let entry = self.units[call.unit].entry.as_deref().expect("the call has been covered");
        let states = self.domain.expand(call, caller.state.clone()?, entry, &summary);
        states.into_iter().reduce(|one, other| self.domain.join(one, other))
    }
}

/// The call that has led to `entry`, a state at the entry of `block`.
fn call_of(block: BlockId, entry: &ModuleState) -> Result<Call, Stop> {
    entry.0.call.ok_or_else(|| Stop::Internal(format!("{block} is entered by no call")))
}

impl Reducer for ModuleCpa {
    type Cpa = Self;

    fn reduce(
        &mut self,
        _: &mut Cx,
        block: BlockId,
        entry: &ModuleState,
    ) -> Result<ModuleState, Stop> {
        Ok(self.0.borrow_mut().root(call_of(block, entry)?.unit))
    }

    fn expand(
        &mut self,
        _: &mut Cx,
        site: &Site<'_, ModuleState>,
        exit: &ModuleState,
    ) -> Result<ModuleState, Stop> {
        let call = call_of(site.block, site.entry)?;
        let state = self.0.borrow_mut().apply(&site.entry.0, call, &exit.0);
        Ok(ModuleState::new(state, site.entry.0.context.clone()))
    }

    fn hash(&self, state: &ModuleState) -> u64 {
        state.0.context.unit.index() as u64
    }
}
