// SPDX-License-Identifier: Apache-2.0
//! The CPU time that one program takes from the limit of its project. Outside a project, it bounds nothing.

use std::cell::{Cell, OnceCell};
use std::time::Duration;

use project::{Allowance, Claim, Share};

use crate::Session;
use crate::host::RevisionRunner;

/// What a program has used, and what its project has granted.
pub(super) struct TimeAccount<'a> {
    session: &'a Session,
    runner: &'a dyn RevisionRunner,
    /// The time that does not count.
    exempt: Cell<Duration>,
    /// The reply to the claim, and the time that was used by then.
    reply: OnceCell<Option<(Share, Duration)>>,
}

impl<'a> TimeAccount<'a> {
    pub(super) fn new(session: &'a Session, runner: &'a dyn RevisionRunner) -> Self {
        Self { session, runner, exempt: Cell::default(), reply: OnceCell::new() }
    }

    fn used(&self) -> Duration {
        self.session.limits.cpu_time().saturating_sub(self.exempt.get())
    }

    /// Does `work` without counting its time.
    pub(super) fn exempt<T>(&self, work: impl FnOnce() -> T) -> T {
        let (before, result) = (self.used(), work());
        self.exempt.update(|sum| sum + self.used().saturating_sub(before));
        result
    }

    /// Whether there is a project, and it has not been asked for time yet.
    pub(super) fn awaits_claim(&self) -> bool {
        self.session.request.in_project && self.reply.get().is_none()
    }

    /// Whether the program is to be analysed. The first call asks the project with this `claim`.
    pub(super) fn claim(&self, claim: impl FnOnce() -> Claim) -> bool {
        let ask = || {
            let cache = self.session.request.cache.as_ref()?;
            let profile = cache.key_of_profile(&self.session.program_key());
            let claim = claim();
            let used = self.used();
            Some((self.runner.claim(&Claim { used, profile, ..claim })?, used))
        };
        !self.session.request.in_project || self.reply.get_or_init(ask).is_some()
    }

    /// What is left of the share, or before the claim of the time for reading.
    pub(super) fn rest(&self) -> Share {
        let reading = Share { time: self.session.request.allowance.time_left, cores: None };
        let (share, since) =
            self.reply.get().copied().flatten().unwrap_or((reading, Duration::ZERO));
        let spent = self.used().saturating_sub(since);
        Share { time: share.time.map(|it| it.saturating_sub(spent)), ..share }
    }

    /// The allowance of the old version's run within the share.
    pub(super) fn for_old_version(&self) -> Allowance {
        let time = self.rest().time;
        Allowance { time_left: time, old_time: time.map(|it| it / 3) }
    }
}
