// SPDX-License-Identifier: Apache-2.0
//! Finds out whether a command is meant to be run on a terminal, or by root.

use std::rc::Rc;

use test_case::TestCase;

use super::{Ending, Process};
use crate::file_system::RealFiles;
use crate::observations::Demand;

const TERMINAL_TYPE: &[u8] = b"TERM=vt100";

impl Process {
    /// Whether the latest run has tried to set the modes of a terminal that it lacks.
    pub fn has_required_terminal(&self) -> bool {
        self.libc.observations.terminal == Demand::Required
    }

    /// Whether the latest run has not given up, and whether it has read the input that it was given.
    fn success(&self, ending: &Ending) -> (bool, bool) {
        let observations = &self.libc.observations;
        let has_given_up = matches!(ending, Ending::Exit(1..) | Ending::Exhausted(..))
            || self.has_required_terminal();
        (!has_given_up, observations.has_read_input() || self.libc.case.input.is_empty())
    }

    /// The latest test case with a terminal or with root, if its run has asked for that and has come
    /// to its `ending` without success.
    pub fn other_surroundings(&self, ending: &Ending) -> Vec<TestCase> {
        let (case, observations, mut variants) =
            (&*self.libc.case, &self.libc.observations, Vec::new());
        let is_unused = !observations.has_read_input() && self.success(ending) != (true, true);
        // A program may take the end of a file for a key that has not come yet.
        let is_endless = matches!(ending, Ending::Exhausted(..));
        if self.has_required_terminal()
            || observations.terminal == Demand::Asked && (is_unused || is_endless)
        {
            let mut variant = case.clone();
            variant.peers.has_terminal = true;
            if !case.environment.iter().any(|it| it.starts_with(b"TERM=")) {
                variant.environment.push(TERMINAL_TYPE.into());
            }
            variants.push(variant);
        }
        if observations.asks_for_root
            && !case.peers.is_root
            && is_unused
            && matches!(ending, Ending::Exit(_))
        {
            let mut variant = case.clone();
            variant.peers.is_root = true;
            variants.push(variant);
        }
        variants
    }

    /// Like [`Self::run_with_real_files`], but in [other surroundings](Self::other_surroundings) if
    /// the sample has more success there.
    pub fn run_sample(
        &mut self,
        sample: &Rc<TestCase>,
        max_work: u64,
        real_files: Option<RealFiles>,
    ) -> Ending {
        // The start-up of a program may look for a terminal, or for real files.
        if self.libc.options.entry == super::Entry::Main {
            self.snapshots.clear();
        }
        self.initial.libc.may_change_surroundings = true;
        let first = self.run_with_real_files(sample, max_work, real_files.clone()).0;
        self.initial.libc.may_change_surroundings = false;
        let (variants, success) = (self.other_surroundings(&first), self.success(&first));
        let requires_terminal = self.has_required_terminal();
        if variants.is_empty() || matches!(first, Ending::Exhausted(..)) {
            return first;
        }
        for variant in variants {
            let ending = self.run_with_real_files(&variant.into(), max_work, real_files.clone()).0;
            if requires_terminal || self.success(&ending) > success {
                return ending;
            }
        }
        self.run_with_real_files(sample, max_work, real_files).0
    }
}
