// SPDX-License-Identifier: Apache-2.0
//! The part of a test case that says with whom the program talks: clients and servers, the user at a
//! terminal, and the other programs that it starts.

use std::net::SocketAddr;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use crate::Bytes;

/// The numbers of the address families on Linux.
const LOCAL_FAMILY: u16 = 1;
const IPV4_FAMILY: u16 = 2;
const IPV6_FAMILY: u16 = 10;
const NETLINK_FAMILY: u16 = 16;

/// Who starts the program, and what its peers do.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Peers {
    /// Whether standard input and output are a terminal, on which the input of the test case is typed.
    pub has_terminal: bool,
    /// Whether root starts the program.
    pub is_root: bool,
    /// Which of the program's sockets peer 0 turns to, counted cyclically. Each further peer takes the next one.
    pub first_socket: u8,
    /// What the peers send, in this order. If the program has not read its standard input, peer 0
    /// sends that first. A peer connects before its first message, and hangs up after its last.
    pub messages: Vec<Message>,
    /// What the programs do that are started, in that order. Further ones succeed without output.
    pub programs: Vec<ProgramResult>,
}

/// A client of the program, or a server to which the program connects.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct PeerId(pub u8);

/// A datagram, or bytes that arrive together on a connection.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Message {
    /// The sender.
    pub peer: PeerId,
    /// The data.
    pub bytes: Bytes,
}

/// All that another program does.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ProgramResult {
    /// Its standard output.
    pub output: Bytes,
    /// Its exit status.
    pub status: u8,
}

impl Peers {
    /// What the program does that is started after `position` others.
    pub fn program(&self, position: usize) -> &ProgramResult {
        static SILENT: LazyLock<ProgramResult> = LazyLock::new(ProgramResult::default);
        self.programs.get(position).unwrap_or(&SILENT)
    }

    /// Like [`Self::program`], for a change.
    pub fn program_mut(&mut self, position: usize) -> &mut ProgramResult {
        self.programs.resize(self.programs.len().max(position + 1), ProgramResult::default());
        &mut self.programs[position]
    }

    pub(crate) fn size(&self) -> usize {
        let messages = self.messages.iter().map(|it| &it.bytes);
        messages.chain(self.programs.iter().map(|it| &it.output)).map(|it| it.len() + 1).sum()
    }
}

/// The address of a socket.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Endpoint {
    /// An address of IPv4 or IPv6, with a port.
    Internet(SocketAddr),
    /// A path, an abstract name that starts with a null byte, or nothing.
    Local(Bytes),
    /// A port of netlink. That of the kernel is 0.
    Netlink(u32),
}

impl Endpoint {
    /// The bytes of the `struct sockaddr` on x86-64 Linux.
    pub fn encode(&self) -> Vec<u8> {
        let (family, rest) = match self {
            Self::Internet(SocketAddr::V4(it)) => {
                (IPV4_FAMILY, [&it.port().to_be_bytes()[..], &it.ip().octets(), &[0; 8]].concat())
            }
            Self::Internet(SocketAddr::V6(it)) => (
                IPV6_FAMILY,
                [&it.port().to_be_bytes()[..], &[0; 4], &it.ip().octets(), &[0; 4]].concat(),
            ),
            Self::Local(name) if matches!(name.first(), None | Some(0)) => {
                (LOCAL_FAMILY, name.to_vec())
            }
            Self::Local(path) => (LOCAL_FAMILY, [&path[..], &[0]].concat()),
            Self::Netlink(port) => {
                (NETLINK_FAMILY, [&[0; 2][..], &port.to_le_bytes(), &[0; 4]].concat())
            }
        };
        [&family.to_le_bytes()[..], &rest].concat()
    }
}

/// The type of a socket, with its number on Linux.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Transport {
    /// A connection that carries bytes.
    Stream = 1,
    /// Messages without a connection.
    Datagrams = 2,
    /// A connection that carries messages.
    Packets = 5,
}

/// Something that has happened outside the program in a run, and that a real run must repeat.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Act {
    /// A server has been listening at an address to which the program turns.
    Listen(Transport, Endpoint),
    /// A peer takes the next connection or datagram of that server.
    Accept(PeerId, Transport, Endpoint),
    /// A peer turns to a socket of the program.
    Connect(PeerId, Transport, Endpoint),
    /// A peer sends a message.
    Send(PeerId, Bytes),
    /// A peer ends its side of a connection.
    HangUp(PeerId),
    /// The user types a key or a line.
    Type(Bytes),
    /// The program with this name or command runs.
    Run(Bytes, ProgramResult),
}
