// SPDX-License-Identifier: Apache-2.0
//! Which operations are to blame for the objects that [escape](super::escapes).

use cfa::Span;
use cpa_core::domain::{Spill, Spills, Use};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::Memory;

#[derive(Default)]
pub(crate) struct Blame {
    /// The operation that is being analysed.
    pub(crate) span: Span,
    /// What is to blame for the objects that escape now, and for those that escape as soon as they are known.
    blamed: (Span, Use),
    general: (Span, Use),
    counts: IndexMap<(Span, Use), usize, FxBuildHasher>,
}

impl Blame {
    /// Notes that a further class has escaped.
    pub(super) fn count(&mut self) {
        *self.counts.entry(self.blamed).or_default() += 1;
    }
}

impl Memory {
    /// The operations that have let objects escape.
    pub(crate) fn list_spills(&self) -> Spills {
        let spill = |(&(span, usage), &objects)| Spill { span, usage, objects };
        Spills { list: self.spills.counts.iter().map(spill).collect(), is_general: self.is_lost() }
    }

    /// Blames the current operation for the objects that escape from now on.
    pub(crate) fn blame(&mut self, usage: Use) {
        self.spills.blamed = (self.spills.span, usage);
    }

    /// The same, also for the objects that are not known yet.
    pub(super) fn note_general_escape(&mut self, usage: Use) {
        self.blame(usage);
        self.spills.general = self.spills.blamed;
    }

    pub(super) fn blame_general_escape(&mut self) {
        self.spills.blamed = self.spills.general;
    }
}
