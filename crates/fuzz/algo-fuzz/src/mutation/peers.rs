// SPDX-License-Identifier: Apache-2.0
//! Changes of what the peers do: of the sequence of messages (Pham, Böhme and Roychoudhury, AFLNet,
//! 2020), and of the exit status of other programs. The bytes of a message are mutated like those of a file.

use concrete_libc::Observations;
use rand::prelude::*;
use test_case::{Message, Part, PeerId, TestCase};

use super::Mutator;

const MAX_MESSAGES: usize = 128;
/// The number of peers among which a single message is moved.
const USUAL_PEERS: u8 = 4;
/// The most bytes that the copies of one message add.
const MAX_COPIED_BYTES: usize = 1 << 16;
const STATUSES: [u8; 5] = [0, 1, 2, 127, 255];

/// All messages of a test case, of which standard input is the first.
fn sequence(case: &TestCase) -> Vec<Message> {
    [&[Message { peer: PeerId(0), bytes: case.input.clone() }], &case.peers.messages[..]].concat()
}

/// The inverse of [`sequence`].
fn with_sequence(case: &TestCase, mut messages: Vec<Message>) -> TestCase {
    let mut changed = case.clone();
    messages.truncate(MAX_MESSAGES);
    changed.input = if messages.is_empty() { Default::default() } else { messages.remove(0).bytes };
    changed.peers.messages = messages;
    changed
}

/// A sample of a server with one message for each line, as a client sends them if it waits for each
/// reply. `None` if the sample has no second line, or has several messages already.
pub(crate) fn line_by_line(case: &TestCase, observations: &Observations) -> Option<TestCase> {
    let lines = case.input.split_inclusive(|&byte| byte == b'\n');
    let messages =
        Vec::from_iter(lines.map(|line| Message { peer: PeerId(0), bytes: line.into() }));
    let can_be_split = messages.len() > 1 && case.peers.messages.is_empty();
    (observations.sockets > 0 && can_be_split).then(|| with_sequence(case, messages))
}

/// Variants of a sample that talks to peers: at each other socket, and with a second client.
pub(crate) fn variants(case: &TestCase, observations: &Observations) -> Vec<TestCase> {
    let mut variants = Vec::new();
    for socket in 1..observations.sockets {
        let mut variant = case.clone();
        variant.peers.first_socket = socket as u8;
        variants.push(variant);
    }
    if observations.sockets > 0 {
        let request = |peer| Message { peer: PeerId(peer), bytes: case.input.clone() };
        variants.push(with_sequence(case, vec![request(0), request(1)]));
    }
    variants
}

impl Mutator<'_> {
    /// Sometimes changes what the peers of the seed do, if it has any.
    pub(super) fn mutate_peers(&mut self) -> Option<TestCase> {
        let (case, requests) = (&*self.seed.case, &self.seed.requests);
        if requests.started_programs > 0 && self.random.random_ratio(1, 16) {
            let (mut case, position) =
                (case.clone(), self.random.random_range(0..requests.started_programs));
            case.peers.program_mut(position).status = *STATUSES.choose(self.random)?;
            return Some(case);
        } else if requests.sockets == 0 || !self.random.random_ratio(1, 4) {
            return None;
        }
        let (mut messages, others) = (sequence(case), sequence(&self.other.case));
        let (at, gap) = (
            self.random.random_range(0..messages.len()),
            self.random.random_range(0..=messages.len()),
        );
        let (Message { peer, bytes }, borrowed) =
            (messages[at].clone(), others.choose(self.random)?.bytes.clone());
        let (any_peer, mut first_socket) =
            (PeerId(self.random.random_range(0..USUAL_PEERS)), case.peers.first_socket);
        match self.random.random_range(0..12) {
            0 => drop(messages.remove(at)),
            1 => messages[at].peer = any_peer,
            2 => messages.swap(at, gap.saturating_sub(1)),
            3..5 => {
                let (head, tail) = bytes.split_at(self.random.random_range(0..=bytes.len()));
                messages.splice(at..=at, [head, tail].map(|it| Message { peer, bytes: it.into() }));
            }
            5 => {
                let count = self
                    .havoc(&[])
                    .size()
                    .min(MAX_MESSAGES)
                    .min(MAX_COPIED_BYTES / (1 + bytes.len())) as u8;
                // Either one peer repeats itself, or many are connected at once.
                let crowd = if self.random.random() { 1 } else { count.div_ceil(2) };
                let copy = |number| Message {
                    peer: PeerId(peer.0.wrapping_add(number % crowd)),
                    bytes: bytes.clone(),
                };
                messages.splice(gap..gap, (0..count).map(copy));
            }
            6 if requests.sockets > 1 => {
                first_socket = self.random.random_range(0..requests.sockets) as u8
            }
            7..9 => messages.insert(gap, Message { peer: any_peer, bytes: borrowed.clone() }),
            _ => messages.insert(gap, Message { peer, bytes: borrowed.clone() }),
        }
        let mut mutant = with_sequence(case, messages);
        mutant.peers.first_socket = first_socket;
        if self.random.random_ratio(1, 3) {
            mutant = self.mutate_part(
                &mutant,
                &gap.checked_sub(1).map_or(Part::Input, Part::Message),
                &borrowed,
            );
        }
        Some(mutant)
    }
}
