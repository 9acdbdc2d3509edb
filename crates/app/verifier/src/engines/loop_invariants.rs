// SPDX-License-Identifier: Apache-2.0
//! Loop invariants for loop abstraction, taken from a proof by k-induction.

use algo_kind::KInduction;
use cfa::NodeId;
use cpa_core::{Cx, Engine, Invariants, Verdict};
use loopabs::{Augmented, Loops, Strategy};

use crate::{Error, Task};

/// A proof by k-induction of a program that was loaded with [`cfa::Options::loop_sites`].
pub struct InductionProof {
    kind: KInduction,
    /// The head of each loop in the program, and in the copy that was proved.
    heads: Vec<(NodeId, NodeId)>,
}

impl InductionProof {
    /// Runs k-induction. `None` if it finds no proof, since then its invariants do not suffice.
    ///
    /// # Errors
    ///
    /// If the configuration is invalid.
    pub fn find(cx: &mut Cx, task: &Task, loops: &Loops) -> Result<Option<Self>, Error> {
        let Task { program, targets, .. } = task;
        // The same program with skips contracted; variables keep their ids.
        let compact = Augmented::fixed(program, loops, |_| Strategy::Base).program;
        let heads = program.loop_statements.iter().filter_map(|original| {
            let copy = compact.loop_statements.iter().find(|copy| copy.span == original.span)?;
            Some((original.head, copy.head))
        });
        let heads = heads.collect();
        let targets = compact.targets(&super::loop_abstraction::property_of(program, targets));
        let task = Task { program: compact, targets, ..task.nested("loopabs", "kinduction")? };
        let mut kind = super::k_induction(&task)?.by_induction_only();
        let is_proved = *kind.run(cx).verdict() == Verdict::True;
        Ok(is_proved.then_some(Self { kind, heads }))
    }

    /// The invariants at the loop heads.
    pub fn invariants(&mut self) -> Invariants {
        let proved = Engine::invariants(&mut self.kind);
        let mut result = Invariants::new();
        result.exprs = proved.exprs.clone();
        for &(original, copy) in &self.heads {
            proved.at(copy).iter().for_each(|case| result.add_case(original, case.clone()));
        }
        result
    }

    /// Looks for further invariants; returns whether it found any in time. The step case assumes
    /// k safe iterations and a summary none, so a summary may need more invariants than the proof.
    pub(crate) fn strengthen(&mut self, cx: &mut Cx) -> bool {
        self.kind.strengthen(cx).unwrap_or(false)
    }
}
