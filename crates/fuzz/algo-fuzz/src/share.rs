// SPDX-License-Identifier: Apache-2.0
//! The part of a campaign's steps that one kind of work may take.

use steps::Steps;

/// A fraction of the steps of a campaign, and how much of it has been spent.
pub(crate) struct Share {
    one_in: u32,
    /// The steps that may be spent on top of the fraction.
    allowance: Steps,
    spent: Steps,
}

impl Share {
    /// A share of one in so many steps.
    pub(crate) fn one_in(one_in: u32) -> Self {
        Self { one_in, allowance: Steps::ZERO, spent: Steps::ZERO }
    }

    /// The same share, whose first `steps` do not count.
    pub(crate) fn with_allowance(self, steps: Steps) -> Self {
        Self { allowance: steps, ..self }
    }

    /// Changes the fraction, also for the steps that have been spent.
    pub(crate) fn resize(&mut self, one_in: u32) {
        self.one_in = one_in;
    }

    pub(crate) fn charge(&mut self, steps: Steps) {
        self.spent += steps;
    }

    /// Whether less than the share of a campaign's `total` steps has been spent.
    pub(crate) fn is_due(&self, total: Steps) -> bool {
        self.earned_at() < total
    }

    /// Whether more than the share has been spent. At a tie, as before the first step, a share is
    /// neither due nor exceeded.
    pub(crate) fn is_exceeded(&self, total: Steps) -> bool {
        self.earned_at() > total
    }

    /// The steps of a campaign in which exactly the share has been spent.
    fn earned_at(&self) -> Steps {
        self.spent.saturating_sub(self.allowance) * self.one_in
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_steps_beyond_the_allowance_count() {
        let mut share = Share::one_in(4).with_allowance(Steps::new(5));
        share.charge(Steps::new(15));
        let state = |total| (share.is_due(Steps::new(total)), share.is_exceeded(Steps::new(total)));
        assert_eq!([39, 40, 41].map(state), [(false, true), (false, false), (true, false)]);
    }
}
