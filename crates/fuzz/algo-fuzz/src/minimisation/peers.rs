// SPDX-License-Identifier: Apache-2.0
//! Makes the peers of a test case few and simple.

use test_case::{PeerId, Peers, TestCase};

use super::{Minimiser, Verdict};

impl<F: FnMut(&TestCase) -> Verdict> Minimiser<TestCase, F> {
    /// Attempts a change, unless the peers stay the same.
    fn attempt_change(&mut self, change: impl FnOnce(&mut TestCase)) {
        let mut changed = self.case.clone();
        change(&mut changed);
        if changed.peers != self.case.peers {
            self.attempt(changed);
        }
    }

    pub(super) fn shrink_peers(&mut self) {
        self.attempt_change(|case| case.peers.has_terminal = false);
        self.attempt_change(|case| case.peers.is_root = false);
        self.attempt_change(|case| case.peers.first_socket = 0);
        self.attempt_change(|case| case.peers.programs.clear());
        for position in 0..self.case.peers.programs.len() {
            self.attempt_change(|case| case.peers.programs[position].status = 0);
        }
        let whole = self.case.clone();
        self.reduce(whole.peers.messages.clone(), |kept| TestCase {
            peers: Peers { messages: kept.to_vec(), ..whole.peers.clone() },
            ..whole.clone()
        });
        self.attempt_change(|case| {
            case.peers.messages.iter_mut().for_each(|it| it.peer = PeerId(0))
        });
        if !self.case.peers.messages.is_empty() {
            self.attempt_change(|case| case.input = case.peers.messages.remove(0).bytes);
        }
        // Each message is appended to the one before, and the first to standard input.
        for position in (0..self.case.peers.messages.len()).rev() {
            self.attempt_change(|case| {
                let tail = case.peers.messages.remove(position).bytes;
                let head = if position == 0 {
                    &mut case.input
                } else {
                    &mut case.peers.messages[position - 1].bytes
                };
                *head = [&head[..], &tail].concat().into();
            });
        }
    }
}
