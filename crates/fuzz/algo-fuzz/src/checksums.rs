// SPDX-License-Identifier: Apache-2.0
//! Repairs the checksums that a mutation has broken (Wang et al., TaintScope, 2010, section III).
//!
//! Suppose that a seed passes `if (crc != header.crc)` with both operands 0x1c291ca3, and that the
//! seed contains this number. If a mutant of the seed fails the same test with the operands
//! 0x77aa01f2 and 0x1c291ca3, then writing the first number over the second repairs the mutant.

use cfa::CmpOp;
use cfa_vm::{Counter, Instruction, Observer, Step};
use test_case::{Part, TestCase};

use crate::comparisons::Replacement;
use crate::edits::Probe;

/// The smallest value that is considered as a checksum. Smaller numbers are equal by chance too
/// often, and occur in any input.
const LEAST_VALUE: u64 = 256;

/// A suspected checksum test: an equality comparison that succeeds in a seed's run, on a value that
/// may be stored in the seed's input.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Checksum {
    /// The block that a run enters if the operands differ.
    mismatch: Counter,
    value: u64,
}

impl Checksum {
    /// Recognises a possible checksum test at `step`: a branch on `==` or `!=` whose operands are
    /// equal and at least `LEAST_VALUE`.
    pub(crate) fn accepted_at(step: &Step<'_>) -> Option<Self> {
        let (mismatch, [left, right]) = equality_test(step)?;
        (left == right && left >= LEAST_VALUE).then_some(Self { mismatch, value: left })
    }

    /// Whether a run with these block counts has failed the test.
    pub(crate) fn has_failed(&self, counts: &[u8]) -> bool {
        counts[self.mismatch.index()] > 0
    }

    /// Whether one of the `parts` of a test case contains the value.
    pub(crate) fn is_stored_in(&self, case: &TestCase, parts: &[Part]) -> bool {
        let unchanged = Replacement::Number { found: self.value, wanted: self.value };
        !unchanged.probes(case, parts).is_empty()
    }
}

/// For a branch on `==` or `!=`, the block for different operands, and the operands.
fn equality_test(step: &Step<'_>) -> Option<(Counter, [u64; 2])> {
    let Instruction::Branch { left, right, relation, counter, .. } = *step.instruction else {
        return None;
    };
    if !matches!(relation.op, CmpOp::Eq | CmpOp::Ne) {
        return None;
    }
    // The block of the jump follows the block of the fall-through.
    let mismatch = Counter::new(counter.index() + usize::from(relation.op == CmpOp::Ne));
    Some((mismatch, [step.value(left), step.value(right)]))
}

/// Watches the run of a mutant for the first checksum of its seed that no longer matches.
pub(crate) struct MismatchFinder {
    checksums: Vec<Checksum>,
    replacement: Option<Replacement>,
}

impl MismatchFinder {
    pub(crate) fn new(checksums: Vec<Checksum>) -> Self {
        Self { checksums, replacement: None }
    }

    /// The changes of the mutant that may repair the mismatch, the most likely first.
    pub(crate) fn repairs(&self, mutant: &TestCase, parts: &[Part]) -> Vec<Probe> {
        self.replacement.iter().flat_map(|replacement| replacement.probes(mutant, parts)).collect()
    }
}

impl Observer for MismatchFinder {
    fn traces_input(&self) -> bool {
        true
    }

    fn step(&mut self, step: &Step<'_>) {
        let Some((mismatch, [left, right])) = equality_test(step) else { return };
        if self.replacement.is_some() || left == right {
            return;
        }
        for (stored, computed) in [(left, right), (right, left)] {
            if self.checksums.contains(&Checksum { mismatch, value: stored }) {
                self.replacement = Some(Replacement::Number { found: stored, wanted: computed });
            }
        }
    }
}
