// SPDX-License-Identifier: Apache-2.0
//! A points-to analysis ahead of the other passes, which tells what each edge accesses.

use cfa::{Module, Options};
use cfa_analysis::memory::{self, Partition, Provenance};
use cfa_orders::Expansions;

use crate::copies;
use crate::{Annotations, NeedsExternalsInMemory, regions, stubs};

pub(crate) struct Survey {
    /// A copy of the module with regions and with the bodies of stubs, but without dead stores. Its
    /// copies and fills are expanded. It has the edges of the original at the same indices.
    pub(crate) module: Module,
    /// The result of [`memory::regions`].
    pub(crate) partition: Partition,
    /// The reachable edges of the original.
    edges: Vec<usize>,
    expansions: Expansions,
}

impl Survey {
    pub(crate) fn new(
        original: &Module,
        annotations: &Annotations,
        options: &Options,
    ) -> Result<Self, NeedsExternalsInMemory> {
        let mut module = original.clone();
        let expansions = copies::expand_units(&mut module);
        let partition = memory::regions(&module, &annotations.environment(options))
            .ok_or(NeedsExternalsInMemory)?;
        stubs::define(&mut module, &annotations.stubs, annotations.frame_state, &partition);
        regions::assign(&mut module, &partition);
        let (mut edges, startup) = (original.reachable_edges(), original.startup_edges());
        edges.retain(|at| startup.binary_search(at).is_err());
        Ok(Self { module, partition, edges, expansions })
    }

    /// The objects that its pointers may have.
    pub(crate) fn provenance(&self) -> Provenance {
        let (edges, startup) = (self.module.reachable_edges(), self.module.startup_edges());
        Provenance::new(
            &self.module,
            self.partition.regions.len(),
            &edges,
            &startup.into_iter().collect(),
        )
    }

    /// The edges of `original`, after its startup, whose counterparts here satisfy a predicate, each with that
    /// counterpart. A copy or fill with such a step is expanded, and those steps stand for it.
    pub(crate) fn select(
        &self,
        original: &mut Module,
        annotations: &mut Annotations,
        is_selected: impl Fn(usize) -> bool,
    ) -> Vec<(usize, usize)> {
        let mut selected = Vec::new();
        for &at in &self.edges {
            let Some(steps) = self.expansions.get(&at) else {
                selected.extend(is_selected(at).then_some((at, at)));
                continue;
            };
            if steps.clone().any(&is_selected) {
                let own = copies::expand_unit(original, at).expect("it was expanded here");
                let pairs = own.clone().zip(steps.clone());
                selected.extend(pairs.filter(|&(_, step)| is_selected(step)));
                annotations.sequencing.expanded.insert(at, own);
            }
        }
        selected
    }
}
