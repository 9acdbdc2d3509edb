// SPDX-License-Identifier: Apache-2.0
//! A sequence of refiners; the first conclusive answer counts.

use cpa_core::{Arg, ArgId, Cx, Refinement, Refiner, Stop};

/// A refiner that tries several refiners in order, until one is conclusive.
#[derive(Default)]
pub struct Chain {
    refiners: Vec<Box<dyn Refiner>>,
    answered: Option<usize>,
}

impl Chain {
    /// An empty chain, which is always inconclusive.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a refiner that is tried if all earlier ones are inconclusive.
    pub fn then(mut self, refiner: Box<dyn Refiner>) -> Self {
        self.refiners.push(refiner);
        self
    }
}

impl Refiner for Chain {
    /// The name of the refiner that answered last.
    fn name(&self) -> &'static str {
        self.answered.map_or("chain", |index| self.refiners[index].name())
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        self.answered = None;
        for (index, refiner) in self.refiners.iter_mut().enumerate() {
            match refiner.refine(cx, arg, target)? {
                Refinement::Inconclusive => {}
                answer => {
                    self.answered = Some(index);
                    return Ok(answer);
                }
            }
        }
        Ok(Refinement::Inconclusive)
    }
}
