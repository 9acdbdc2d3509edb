// SPDX-License-Identifier: Apache-2.0
//! What block-abstraction memoization needs: a block sees only the variables that it accesses.

use std::rc::Rc;
use std::sync::Arc;

use cfa::{BlockId, Program};
use cfa_analysis::Blocks;
use cpa_core::{Cx, Reducer, Site, Stop};

use crate::cpa::{ConstantCpa, Constants};

pub(crate) struct ConstantReducer {
    pub(crate) program: Arc<Program>,
    pub(crate) blocks: Rc<Blocks>,
}

impl Reducer for ConstantReducer {
    type Cpa = ConstantCpa;

    fn reduce(&mut self, _: &mut Cx, block: BlockId, entry: &Constants) -> Result<Constants, Stop> {
        let (block, mut reduced) = (self.blocks.get(block), entry.clone());
        reduced.0.retain(|&var, _| block.sees(&self.program, var));
        Ok(reduced)
    }

    fn expand(
        &mut self,
        _: &mut Cx,
        site: &Site<'_, Constants>,
        exit: &Constants,
    ) -> Result<Constants, Stop> {
        let is_decided = |var| self.blocks.get(site.block).decides(&self.program, var);
        let kept = site.entry.0.iter().filter(|&(&var, _)| !is_decided(var));
        let decided = exit.0.iter().filter(|&(&var, _)| is_decided(var));
        Ok(Constants(kept.chain(decided).map(|(&var, &value)| (var, value)).collect()))
    }
}
