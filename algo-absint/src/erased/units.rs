// SPDX-License-Identifier: Apache-2.0
//! Type erasure for a domain with units.

use cfa::{CheckedModule, EdgeId, FuncId, NodeId, Span};
use cpa_core::domain::{Interpretable, Unit, Units};

use super::State;

/// [`Units`] without the type of the states. Each method has the contract of its namesake there.
pub(crate) trait AnyUnits {
    fn is_allocator(&mut self, func: FuncId) -> bool;
    fn apply_model(&mut self, func: FuncId, entry: &State) -> Option<Vec<State>>;
    fn apply_loop(&mut self, head: NodeId, entry: &State) -> Option<Vec<State>>;
    fn call(&mut self, edge: EdgeId, func: FuncId, entry: &mut State, is_exclusive: bool) -> Unit;
    fn returns(&mut self, unit: Unit, entry: State) -> Vec<State>;
    fn invariants(&mut self, checked: &CheckedModule) -> Vec<(Span, String)>;
    fn refinements(&mut self) -> usize;
    fn reopen(&mut self, unit: Unit);
    fn is_stale(&mut self, unit: Unit) -> bool;
    fn stale(&mut self) -> Vec<Unit>;
    fn end_round(&mut self);
    fn begin(&mut self, unit: Unit) -> (Option<FuncId>, State);
    fn end(&mut self, unit: Unit, exits: Vec<State>);
}

fn units<D: Interpretable>(domain: &mut D) -> &mut dyn Units<D::State> {
    domain.units().expect("`AnyDomain::units` returns only a domain that has units")
}

impl<D: Interpretable> AnyUnits for D {
    fn is_allocator(&mut self, func: FuncId) -> bool {
        units(self).is_allocator(func)
    }

    fn apply_model(&mut self, func: FuncId, entry: &State) -> Option<Vec<State>> {
        units(self).apply_model(func, entry.get::<D>()).map(State::new_all::<D>)
    }

    fn apply_loop(&mut self, head: NodeId, entry: &State) -> Option<Vec<State>> {
        units(self).apply_loop(head, entry.get::<D>()).map(State::new_all::<D>)
    }

    fn call(&mut self, edge: EdgeId, func: FuncId, entry: &mut State, is_exclusive: bool) -> Unit {
        units(self).call(edge, func, entry.get_mut::<D>(), is_exclusive)
    }

    fn returns(&mut self, unit: Unit, entry: State) -> Vec<State> {
        State::new_all::<D>(units(self).returns(unit, entry.take::<D>()))
    }

    fn invariants(&mut self, checked: &CheckedModule) -> Vec<(Span, String)> {
        units(self).invariants(checked)
    }

    fn refinements(&mut self) -> usize {
        units(self).refinements()
    }

    fn reopen(&mut self, unit: Unit) {
        units(self).reopen(unit);
    }

    fn is_stale(&mut self, unit: Unit) -> bool {
        units(self).is_stale(unit)
    }

    fn stale(&mut self) -> Vec<Unit> {
        units(self).stale()
    }

    fn end_round(&mut self) {
        units(self).end_round();
    }

    fn begin(&mut self, unit: Unit) -> (Option<FuncId>, State) {
        let (func, state) = units(self).begin(unit);
        (func, State::new::<D>(state))
    }

    fn end(&mut self, unit: Unit, exits: Vec<State>) {
        units(self).end(unit, State::take_all::<D>(exits));
    }
}
