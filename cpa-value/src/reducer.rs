// SPDX-License-Identifier: Apache-2.0
//! Reduce and expand for block-abstraction memoization: a block sees the variables and regions that
//! it accesses, and leaves all others unchanged.

use std::rc::Rc;

use cfa::{BlockId, EdgeId, RegionId, VarId};
use cfa_analysis::{Block, Blocks};
use cpa_core::{Cx, Reducer, Site, Stop, Unfolding};

use crate::cpa::ValueCpa;
use crate::lvalue::{Lvalue, Slot};
use crate::precision::Precision;
use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// The reduce and expand operators that BAM needs for the explicit-value analysis.
#[derive(Debug)]
pub struct ValueReducer {
    transfer: Rc<ValueTransfer>,
    blocks: Rc<Blocks>,
}

impl ValueReducer {
    /// A reducer for these blocks.
    pub fn new(transfer: Rc<ValueTransfer>, blocks: Rc<Blocks>) -> Self {
        Self { transfer, blocks }
    }

    /// Whether the block determines the value of a slot at its exit.
    fn decides(&self, block: &Block, slot: Slot) -> bool {
        self.concerns(block, slot, |var| block.decides(self.transfer.program(), var))
    }

    /// Whether a block accesses a slot; `var` decides this for variables.
    fn concerns(&self, block: &Block, slot: Slot, var: impl Fn(VarId) -> bool) -> bool {
        match self.transfer.lvalue(slot) {
            Lvalue::Var(id) => var(id),
            Lvalue::Zeros(region) => block.regions.contains(&region),
            Lvalue::Cell(cell) => block.regions.contains(&cell.region),
            // Any block may allocate.
            Lvalue::Heap => true,
        }
    }
}

impl Reducer for ValueReducer {
    type Cpa = ValueCpa;

    fn reduce(
        &mut self,
        _cx: &mut Cx,
        block: BlockId,
        entry: &ValueState,
    ) -> Result<ValueState, Stop> {
        let block = self.blocks.get(block);
        let program = self.transfer.program();
        let mut reduced = entry.clone();
        let sees = |slot| self.concerns(block, slot, |var| block.sees(program, var));
        reduced.retain(&sees, &|region| block.regions.contains(&region));
        Ok(reduced)
    }

    fn reduce_precision(&mut self, block: BlockId, precision: &Precision) -> Precision {
        let block = self.blocks.get(block);
        let touches = |&slot: &Slot| self.concerns(block, slot, |var| block.vars.contains(&var));
        match precision {
            Precision::Full => Precision::Full,
            Precision::Everywhere(set) => {
                Precision::Everywhere(Rc::new(set.iter().filter(touches).collect()))
            }
        }
    }

    fn expand(
        &mut self,
        _cx: &mut Cx,
        site: &Site<'_, ValueState>,
        exit: &ValueState,
    ) -> Result<ValueState, Stop> {
        let block = self.blocks.get(site.block);
        let inside = |region: RegionId| block.regions.contains(&region);
        let mut expanded = exit.clone();
        expanded.retain(&|slot| self.decides(block, slot), &inside);
        expanded.import(site.entry, &|slot| !self.decides(block, slot), &|region| !inside(region));
        Ok(expanded)
    }

    fn expand_precision(&mut self, outer: &Precision, inner: &Precision) -> Precision {
        outer.union(inner)
    }

    fn rebuild(&mut self, call: EdgeId, caller: &ValueState, returned: &ValueState) -> ValueState {
        let mut rebuilt = returned.clone();
        self.transfer.restore(call, caller, &mut rebuilt);
        rebuilt
    }

    fn unfold(&mut self, at: &Unfolding<'_, ValueState>, inner: &ValueState) -> ValueState {
        let block = self.blocks.get(at.block);
        let mut unfolded = inner.clone();
        let outside = |slot| !self.decides(block, slot) && !inner.knows(slot);
        unfolded.import(at.entry, &outside, &|region| !block.regions.contains(&region));
        unfolded
    }

    fn hash(&self, state: &ValueState) -> u64 {
        state.content()
    }
}
