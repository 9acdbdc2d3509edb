// SPDX-License-Identifier: Apache-2.0
//! Which checks are searched jointly, and for how long.
//!
//! All checks are first searched jointly. A group whose search is inconclusive is bisected (compare Apel,
//! Beyer, Mordan, Mutilin, Stahlbauer, 2016). Leaks and the stack start in a group of their own, and limitations get
//! one as soon as a search is inconclusive, as do the checks with a possible violation. If one violation ends the run,
//! the checks of [independent branches](super::branches) are never searched jointly.
//!
//! With many hard checks, bisection leads nowhere. So a [`Bisection`] has a budget, after which the
//! search stage restarts with all open checks and a larger budget.

use std::collections::VecDeque;

use cfa::Category;
use cpa_core::{Check, CheckKind, Reason, Stop};
use itertools::Itertools;
use steps::Steps;

use crate::decisions::is_limitation;

/// The fewest steps for the search of one of several groups.
const MIN_SHARE: Steps = Steps::mega(250);

/// Checks that are searched jointly.
pub(super) struct Group<'c> {
    pub(super) checks: Vec<&'c Check>,
    /// The steps for the current search of the group, or for an earlier one that had no result.
    pub(super) share: Steps,
    /// The number of checks when the current search began.
    size: usize,
    /// Whether the current search leaves steps for other groups.
    leaves_steps: bool,
}

impl<'c> Group<'c> {
    pub(super) fn new(checks: Vec<&'c Check>) -> Self {
        Self { size: checks.len(), checks, share: Steps::ZERO, leaves_steps: false }
    }
}

/// How far groups are divided.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Division {
    /// All checks stay together. With threads, each search would try the same schedules again.
    #[default]
    Never,
    /// Only leaks, the stack and limitations get groups of their own, since one violation ends the run.
    ByKind,
    /// Groups are halved until each check has been tried alone.
    ToSingleChecks,
}

/// The groups that wait for a search.
#[derive(Default)]
pub(super) struct Bisection<'c> {
    waiting: VecDeque<Group<'c>>,
    division: Division,
    /// Whether the groups are those of [independent branches](super::branches).
    has_branches: bool,
}

impl<'c> Bisection<'c> {
    pub(super) fn new(checks: &[&'c Check], division: Division) -> Self {
        let mut bisection = Self { waiting: VecDeque::new(), division, has_branches: false };
        let is_apart = |check: &Check| matches!(check.kind, CheckKind::Fault(it) if it.is_leak() || it.category() == Category::Stack);
        if division == Division::Never || !bisection.split(checks, is_apart) {
            bisection.waiting.push_back(Group::new(checks.to_vec()));
        }
        bisection
    }

    /// Gives the checks of two independent branches a group each, unless they are divided already.
    pub(super) fn separate(&mut self, branches: [Vec<&'c Check>; 2]) {
        if self.waiting.len() == 1 {
            (self.waiting, self.has_branches) = (branches.map(Group::new).into(), true);
        }
    }

    /// Whether only one of the independent branches is left, and has all `pending` checks.
    pub(super) fn is_at_last_branch(&self, pending: impl FnOnce() -> usize) -> bool {
        self.has_branches && self.waiting.len() == 1 && self.waiting[0].size == pending()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Whether there is only one group, which a lack of steps would not divide.
    pub(super) fn is_indivisible(&self) -> bool {
        self.waiting.len() == 1
            && (self.division != Division::ToSingleChecks || self.waiting[0].size <= 1)
    }

    /// Takes the next group with open checks, and gives it a share of the steps that are `left`. A
    /// program without any check is searched too, since an unsupported construct may hide an error.
    pub(super) fn next(
        &mut self,
        left: Steps,
        is_open: impl Fn(&Check) -> bool,
    ) -> Option<Group<'c>> {
        while let Some(Group { mut checks, share: spent, size, .. }) = self.waiting.pop_front() {
            checks.retain(|check| is_open(check));
            if checks.is_empty() && size > 0 {
                continue;
            }
            // No steps are kept for a group that has already failed with as many as it would get.
            let fair = left / (self.waiting.len() as u32 + 1);
            let others = self.waiting.iter().filter(|group| group.share < fair).count() as u32;
            let has_halves = self.division == Division::ToSingleChecks && checks.len() > 1;
            let shares = 1 + others + u32::from(has_halves);
            let share = (left / shares).max(MIN_SHARE);
            if share > spent || self.waiting.is_empty() {
                return Some(Group {
                    share: share.min(left),
                    leaves_steps: shares > 1,
                    ..Group::new(checks)
                });
            }
        }
        None
    }

    /// Makes `checks` the next group.
    pub(super) fn push_front(&mut self, checks: Vec<&'c Check>) {
        self.waiting.push_front(Group::new(checks));
    }

    /// Queues what is worth another search of a `group` that has stayed open for a `reason`.
    pub(super) fn divide(
        &mut self,
        group: Group<'c>,
        reason: &Reason,
        may_be_violated: impl Fn(&Check) -> bool,
    ) {
        let checks = &group.checks;
        if self.division != Division::Never && self.split(checks, is_limitation) {
            return;
        }
        if let Reason::Unsupported { .. } = reason {
            // The construct affects every part of the group.
            return;
        }
        if self.division == Division::ToSingleChecks && group.size > 1 {
            // A check with a possible violation would keep the others from a joint proof.
            if !self.split(checks, may_be_violated) {
                let halves = checks.chunks(checks.len().div_ceil(2));
                self.waiting.extend(halves.map(|half| Group::new(half.to_vec())));
            }
        } else if *reason == Reason::Stopped(Stop::ShareUsed) && group.leaves_steps {
            self.waiting.push_back(group);
        }
    }

    /// If `is_later` holds for only some of `checks`, queues the others and then these as two groups.
    /// Returns whether it has done so.
    fn split(&mut self, checks: &[&'c Check], is_later: impl Fn(&Check) -> bool) -> bool {
        if checks.iter().map(|check| is_later(check)).all_equal() {
            return false;
        }
        let (later, first) = checks.iter().partition(|check| is_later(check));
        self.waiting.extend([Group::new(first), Group::new(later)]);
        true
    }
}
