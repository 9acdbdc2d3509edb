// SPDX-License-Identifier: Apache-2.0
//! Plays the [peers](test_case::Peers) of the test case, one act each time that all processes wait.

use test_case::{Act, Bytes, Endpoint, Part, PeerId, Transport};

use super::Kernel;
use super::channels::{Packet, QueueId, Special};
use super::messages::MAX_DATAGRAM;
use super::sockets::{Link, Socket, SocketId, own_address};
use crate::call::{Call, Outcome};
use crate::file_system::NodeId;
use crate::library::Libc;
use crate::time::MILLISECOND;

/// A program that waits for a peer has finished after so long, or after so many timeouts.
const PATIENCE: u64 = 1500 * MILLISECOND;
const MAX_TIMEOUTS: u32 = 32;
/// The port of peer 0 as a client.
const FIRST_CLIENT_PORT: u16 = 40_000;

/// A peer that has appeared.
#[derive(Clone)]
struct Peer {
    id: PeerId,
    address: Endpoint,
    /// The socket of the program that gets its messages.
    socket: SocketId,
}

/// How far the peers have come.
#[derive(Clone, Default)]
pub(super) struct Progress {
    peers: Vec<Peer>,
    /// The position of the next message; `None` before standard input has had its turn.
    next: Option<usize>,
    /// The peer that has sent its last message.
    leaving: Option<Peer>,
    /// The queue of the latest message.
    latest: Option<QueueId>,
    /// Whether the program has looked for a client or a key since all its processes last waited.
    pub(super) is_awaited: bool,
    /// The time of the clock at the latest act, and the number of timeouts since then.
    acted_at: Option<u64>,
    pub(super) timeouts: u32,
}

impl Progress {
    /// Whether a timeout at `due` is worth waiting for.
    pub(super) fn has_patience(&self, due: u64) -> bool {
        self.timeouts < MAX_TIMEOUTS && due <= self.acted_at.unwrap_or(0) + PATIENCE
    }

    pub(super) fn note_act(&mut self, now: u64) {
        (self.acted_at, self.timeouts) = (Some(now), 0);
    }

    /// Lets the peer at `address` answer to `socket` from now on. Returns whether there is such a peer.
    pub(super) fn redirect(&mut self, address: &Endpoint, socket: SocketId) -> bool {
        let Some(peer) = self.peers.iter_mut().find(|peer| peer.address == *address) else {
            return false;
        };
        peer.socket = socket;
        true
    }
}

impl Kernel {
    /// Notes that the program has looked for input on a special file in vain.
    pub(super) fn await_peer(&mut self, special: Special) {
        if let Special::Socket(id) = special {
            self.socket(id).is_awaited = true;
            self.peers.is_awaited |= self.socket(id).service.is_some();
        } else if let (Special::Terminal(_), Some(terminal)) = (special, &mut self.terminal) {
            (terminal.is_awaited, self.peers.is_awaited) = (true, true);
        }
    }

    /// Whether the program has yet to read the latest message.
    pub(super) fn has_backlog(&mut self) -> bool {
        self.peers.latest.is_some_and(|queue| !self.queue(queue).packets.is_empty())
    }

    /// Whether the program has waited for a client at a port that the kernel has chosen.
    pub(super) fn awaits_client_in_vain(&self) -> bool {
        let is_hidden = |it: &Socket| {
            let has_port =
                matches!(&it.local, Some(Endpoint::Internet(own)) if !own.ip().is_multicast());
            let is_receiver = it.transport == Transport::Datagrams
                && it.remote.is_none()
                && self.peers.peers.is_empty();
            has_port
                && it.service.is_none()
                && (is_receiver || matches!(it.link, Link::Listening(_)))
        };
        !self.awaiting(is_hidden).is_empty()
    }

    /// The sockets that wait for a peer, and that `accepts` accepts.
    fn awaiting(&self, accepts: impl Fn(&Socket) -> bool) -> Vec<SocketId> {
        let found = self
            .sockets
            .iter()
            .enumerate()
            .filter(|(_, it)| it.is_open && it.is_awaited && accepts(it));
        found.map(|(position, _)| SocketId(position)).collect()
    }
}

impl Call<'_> {
    /// Performs the next act, and returns whether there is one.
    pub(super) fn let_peers_act(&mut self) -> Outcome<bool> {
        Ok(self.libc.type_keys()? || self.libc.act_on_network())
    }
}

impl Libc {
    fn act_on_network(&mut self) -> bool {
        if let Some(Peer { id, socket, .. }) = self.kernel.peers.leaving.take() {
            let queue = self.kernel.socket(socket).incoming;
            self.kernel.end_queue(queue);
            self.observations.note_act(|| Act::HangUp(id));
            return true;
        }
        let asking = self.kernel.awaiting(|it| it.unanswered.is_some());
        let mut services = self.kernel.awaiting(|it| {
            it.service.is_some()
                && (it.transport == Transport::Datagrams || matches!(it.link, Link::Listening(_)))
        });
        if asking.is_empty() && services.is_empty() && self.kernel.peers.peers.is_empty() {
            return false;
        }
        // A local socket beside others is usually one for control.
        services.sort_by_key(|&id| self.kernel.socket(id).family == libc::AF_UNIX);
        self.note_dependence_on_contents();
        self.observations.sockets = self.observations.sockets.max(services.len()).max(1);
        if self.case.peers.has_terminal || self.descriptors.files[0].position > 0 {
            self.kernel.peers.next.get_or_insert(0);
        }
        let sender = match self.kernel.peers.next {
            None => Some(PeerId(0)),
            Some(position) => self.case.peers.messages.get(position).map(|it| it.peer),
        };
        let known = self.kernel.peers.peers.iter().find(|peer| Some(peer.id) == sender).cloned();
        match (sender, known, asking.first()) {
            (_, Some(peer), _) => self.send_next(peer),
            (Some(id), None, Some(&socket)) => _ = self.introduce(id, socket),
            (Some(id), None, None) if !services.is_empty() => {
                let position = usize::from(id.0) + usize::from(self.case.peers.first_socket);
                self.introduce(id, services[position % services.len()]);
            }
            // A server for which no message is left hangs up at once.
            (None, None, Some(&socket))
                if self.kernel.socket(socket).transport == Transport::Stream =>
            {
                self.kernel.peers.leaving = Some(self.introduce(PeerId(u8::MAX), socket));
            }
            _ => return false,
        }
        true
    }

    /// Lets a new peer answer a socket of the program, or else become its client.
    fn introduce(&mut self, id: PeerId, mut socket: SocketId) -> Peer {
        let own = self.kernel.socket(socket);
        let (transport, name) = (own.transport, own.name());
        let address = if let Some(server) = own.unanswered.take() {
            self.observations.note_act(|| Act::Accept(id, transport, server.clone()));
            server
        } else {
            self.observations.note_act(|| {
                Act::Connect(id, transport, own.service.clone().expect("it is a service"))
            });
            let client = match own.family {
                libc::AF_UNIX => Endpoint::Local(Bytes::default()),
                family => Endpoint::Internet(
                    (own_address(family, true), FIRST_CLIENT_PORT + u16::from(id.0)).into(),
                ),
            };
            if transport != Transport::Datagrams {
                socket = self.kernel.add_connection(socket, name, client.clone(), Link::Outside);
            }
            client
        };
        let peer = Peer { id, address, socket };
        self.kernel.peers.peers.push(peer.clone());
        peer
    }

    fn send_next(&mut self, peer: Peer) {
        let position = self.kernel.peers.next;
        let next = position.map_or(0, |it| it + 1);
        self.kernel.peers.next = Some(next);
        let Socket { is_open: true, incoming, transport, .. } = *self.kernel.socket(peer.socket)
        else {
            return;
        };
        let (mut bytes, input) = match position {
            None => (self.case.input.clone(), self.contents(NodeId::INPUT).1),
            Some(at) => (
                self.case.peers.messages[at].bytes.clone(),
                Some(self.note_contents(Part::Message(at))),
            ),
        };
        if transport != Transport::Stream && bytes.len() > MAX_DATAGRAM {
            bytes = bytes[..MAX_DATAGRAM].into();
        }
        let is_datagram = transport == Transport::Datagrams;
        if is_datagram || !bytes.is_empty() {
            let (origin, sender) =
                (input.map(|input| (input, 0)), is_datagram.then(|| peer.address.clone()));
            self.kernel.push(incoming, &bytes, Packet { origin, sender, ..Packet::default() });
            self.kernel.peers.latest = Some(incoming);
            self.observations.note_act(|| Act::Send(peer.id, bytes));
        }
        if !is_datagram && self.case.peers.messages[next..].iter().all(|it| it.peer != peer.id) {
            self.kernel.peers.leaving = Some(peer);
        }
    }
}
