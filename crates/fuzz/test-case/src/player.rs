// SPDX-License-Identifier: Apache-2.0
//! Repeats the [`Act`]s of a run beside a real build: by a generated C program, or by commands for bash.

use std::fmt::Write;

use crate::commands::{word, writing};
use crate::{Act, Endpoint, INPUT_FILE, PeerId, TestCase, Transport};

/// The name of the [player's source](TestCase::player) in the folder of a test case.
pub const PLAYER_FILE: &str = "peers.c";
/// The arguments with which a C compiler makes the player and its library, in that folder.
pub const PLAYER_BUILDS: [&str; 2] =
    ["-w peers.c -o peers", "-w -DSTAND_INS -shared -fPIC peers.c -o peers.so"];
/// The first descriptor that bash has free.
const FIRST_DESCRIPTOR: u32 = 3;
/// The most commands for peers that are shown.
const MAX_COMMANDS: usize = 16;

impl TestCase {
    /// The source of a program that starts a build in a private network and plays its peers; `None`
    /// if the test case has no [acts](Self::acts).
    pub fn player(&self) -> Option<String> {
        let rows = String::from_iter(self.acts.as_ref()?.iter().map(row));
        let source = include_str!("peers.c")
            .replace("HAS_TERMINAL", &self.peers.has_terminal.to_string())
            .replace("IS_ROOT", &self.peers.is_root.to_string());
        Some(source.replace("  ACTS\n", &rows))
    }

    /// Comments that say what must hold when the program is started.
    pub(crate) fn preconditions(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.peers.is_root.then(|| "# as root".to_owned()));
        let mut keys = Vec::new();
        for act in self.acts.iter().flatten() {
            match act {
                Act::Type(bytes) => keys.extend_from_slice(bytes),
                Act::Listen(_, endpoint) => {
                    lines.push(format!("# if a server listens at {}", describe(endpoint)))
                }
                Act::Run(command, result) => lines.push(format!(
                    "# if {} only prints {}, and exits with {}",
                    word(command),
                    word(&result.output),
                    result.status
                )),
                Act::Accept(..) | Act::Connect(..) | Act::Send(..) | Act::HangUp(_) => {}
            }
        }
        if self.peers.has_terminal {
            lines.insert(0, format!("# on a terminal of 80 x 24, type {}", word(&keys)));
        }
        shortened(lines)
    }

    /// The commands that play the peers on the network. What bash cannot do is a comment.
    pub(crate) fn peer_commands(&self) -> Vec<String> {
        let (mut lines, mut playable) = (Vec::new(), Vec::new());
        let descriptor = |peer: &PeerId| FIRST_DESCRIPTOR + u32::from(peer.0);
        for act in self.acts.iter().flatten() {
            lines.push(match act {
                Act::Connect(peer, transport, Endpoint::Internet(address)) => {
                    playable.push(peer);
                    let protocol = if *transport == Transport::Stream { "tcp" } else { "udp" };
                    format!(
                        "sleep 1; exec {}<> /dev/{protocol}/{}/{}",
                        descriptor(peer),
                        address.ip(),
                        address.port()
                    )
                }
                Act::Send(peer, bytes)
                    if playable.contains(&peer)
                        && *bytes == self.input
                        && !bytes.is_empty()
                        && !self.peers.has_terminal =>
                {
                    format!("cat ../{INPUT_FILE} >&{}; sleep 1", descriptor(peer))
                }
                Act::Send(peer, bytes) if playable.contains(&peer) => {
                    // `printf` may write each line on its own.
                    format!(
                        "{}; cat ../message >&{}; sleep 1",
                        writing(bytes, "../message"),
                        descriptor(peer)
                    )
                }
                Act::HangUp(peer) if playable.contains(&peer) => {
                    format!("exec {}>&-", descriptor(peer))
                }
                Act::Connect(peer, _, endpoint) => {
                    format!("# peer {} connects to {}", peer.0, describe(endpoint))
                }
                Act::Accept(peer, _, endpoint) => {
                    format!("# peer {} answers at {}", peer.0, describe(endpoint))
                }
                Act::Send(peer, bytes) => format!("# peer {} sends {}", peer.0, word(bytes)),
                Act::HangUp(peer) => format!("# peer {} hangs up", peer.0),
                Act::Listen(..) | Act::Type(_) | Act::Run(..) => continue,
            });
        }
        shortened(lines)
    }
}

fn shortened(mut lines: Vec<String>) -> Vec<String> {
    if lines.len() > MAX_COMMANDS {
        let rest = lines.split_off(MAX_COMMANDS).len();
        lines.push(format!("# and {rest} more"));
    }
    lines
}

fn describe(endpoint: &Endpoint) -> String {
    match endpoint {
        Endpoint::Internet(address) => address.to_string(),
        Endpoint::Local(name) => word(name),
        Endpoint::Netlink(port) => format!("netlink port {port}"),
    }
}

/// The initialiser of a `struct act`.
fn row(act: &Act) -> String {
    let (verb, number, bytes) = match act {
        Act::Listen(_, endpoint) => ("LISTEN", 0, endpoint.encode()),
        Act::Accept(peer, _, endpoint) => ("ACCEPT", peer.0, endpoint.encode()),
        Act::Connect(peer, _, endpoint) => ("CONNECT", peer.0, endpoint.encode()),
        Act::Send(peer, bytes) => ("SEND", peer.0, bytes.to_vec()),
        Act::HangUp(peer) => ("HANG_UP", peer.0, Vec::new()),
        Act::Type(keys) => ("TYPE", 0, keys.to_vec()),
        Act::Run(_, result) => ("RUN", result.status, result.output.to_vec()),
    };
    let rest = match act {
        Act::Listen(transport, _)
        | Act::Accept(_, transport, _)
        | Act::Connect(_, transport, _) => format!(", .type = {}", *transport as u8),
        Act::Run(command, _) => format!(", .command = {}", literal(command)),
        Act::Send(..) | Act::HangUp(_) | Act::Type(_) => String::new(),
    };
    format!("  {{{verb}, {number}, {}, {}{rest}}},\n", literal(&bytes), bytes.len())
}

/// A string literal of C.
fn literal(bytes: &[u8]) -> String {
    let mut text = String::new();
    for &byte in bytes {
        match byte {
            b'\n' => text.push_str("\\n"),
            b' '..=b'~' if !b"\"\\?".contains(&byte) => text.push(byte.into()),
            _ => write!(text, "\\{byte:03o}").expect("a string takes any text"),
        }
    }
    format!("\"{text}\"")
}
