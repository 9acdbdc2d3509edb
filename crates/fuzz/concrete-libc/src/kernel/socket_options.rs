// SPDX-License-Identifier: Apache-2.0
//! `setsockopt` and `getsockopt`. Most options only tune a real network, so they are just kept.

use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use test_case::Transport;

use super::channels::SOCKET_CAPACITY;
use super::sockets::{Link, Socket};
use crate::call::{Call, Outcome, error, unsupported};
use crate::library::{Definition, function};
use crate::system::PROCESS_ID;
use crate::time::{MICROSECOND, SECOND};

/// The least size of a buffer, the size of a segment on loopback, and the number of hops of a packet.
const MIN_BUFFER: i32 = 4608;
const SEGMENT_SIZE: i32 = 32_768;
const HOPS: i32 = 64;

pub(super) const FUNCTIONS: &[Definition] =
    &[function("setsockopt", set), function("getsockopt", get)];

impl Socket {
    fn option(&self, level: i32, name: i32) -> Option<&[u8]> {
        self.options.iter().find(|it| it.0 == (level, name)).map(|it| &*it.1)
    }

    pub(super) fn has_option(&self, level: i32, name: i32) -> bool {
        self.option(level, name).is_some_and(|value| value.iter().take(4).any(|&byte| byte != 0))
    }

    /// The value of `SO_RCVTIMEO` in nanoseconds, if it is set.
    pub(super) fn receive_timeout(&self) -> Option<u64> {
        let words = self.option(SOL_SOCKET, libc::SO_RCVTIMEO)?.as_chunks().0.first_chunk()?;
        let [seconds, fraction] = words.map(u64::from_le_bytes);
        Some(seconds.saturating_mul(SECOND).saturating_add(fraction * MICROSECOND))
            .filter(|&it| it > 0)
    }

    fn require_level(&self, level: i32) -> Outcome<()> {
        match (level, self.family) {
            (SOL_SOCKET, _) | (libc::SOL_NETLINK, libc::AF_NETLINK) => Ok(()),
            (_, libc::AF_UNIX) => error(libc::EOPNOTSUPP),
            (IPPROTO_IP, _) | (IPPROTO_IPV6, libc::AF_INET6) => Ok(()),
            (IPPROTO_TCP, _) if self.transport == Transport::Stream => Ok(()),
            (libc::IPPROTO_UDP, _) => unsupported("this option of a socket"),
            _ => error(libc::ENOPROTOOPT),
        }
    }
}

/// The size of the value of an option.
fn size_of_option(option: (i32, i32)) -> usize {
    match option {
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => 16,
        (SOL_SOCKET, libc::SO_LINGER) => 8,
        _ => 4,
    }
}

fn set(call: &mut Call<'_>) -> Outcome {
    let (option, size) = ((call.int(1), call.int(2)), call.int(4));
    call.socket_argument()?.require_level(option.0)?;
    let may_be_short = matches!(option, (IPPROTO_IP, _) | (SOL_SOCKET, libc::SO_BINDTODEVICE));
    if size < 0 || !may_be_short && (size as usize) < size_of_option(option) {
        return error(libc::EINVAL);
    }
    let mut value = call.machine.memory.read(call.argument(3), size as u64)?.to_vec();
    value.resize(value.len().max(4), 0);
    let number = i32::from_le_bytes(value.as_chunks().0[0]);
    match option {
        (SOL_SOCKET, libc::SO_BINDTODEVICE) if value[0] != 0 && !value.starts_with(b"lo\0") => {
            return error(libc::ENODEV);
        }
        (SOL_SOCKET, libc::SO_ATTACH_FILTER | libc::SO_RCVLOWAT | libc::SO_PEEK_OFF) => {
            return unsupported("this option of a socket");
        }
        (SOL_SOCKET, libc::SO_SNDBUF | libc::SO_RCVBUF) => {
            value = (2 * number.clamp(MIN_BUFFER / 2, SOCKET_CAPACITY as i32)).to_le_bytes().into();
        }
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO)
            if u64::from_le_bytes(value.as_chunks().0[1]) >= SECOND / MICROSECOND =>
        {
            return error(libc::EDOM);
        }
        (
            SOL_SOCKET,
            libc::SO_REUSEADDR | libc::SO_REUSEPORT | libc::SO_KEEPALIVE | libc::SO_BROADCAST,
        )
        | (IPPROTO_TCP, libc::TCP_NODELAY | libc::TCP_CORK)
        | (IPPROTO_IPV6, libc::IPV6_V6ONLY) => value = i32::from(number != 0).to_le_bytes().into(),
        _ => {}
    }
    let options = &mut call.socket_argument()?.options;
    options.retain(|it| it.0 != option);
    options.push((option, value.into()));
    Ok(0)
}

fn get(call: &mut Call<'_>) -> Outcome {
    let (option, id) = ((call.int(1), call.int(2)), call.libc.socket_of(call.int(0))?);
    let (user, kernel) = (call.libc.first_user() as i32, &mut call.libc.kernel);
    let partner = if let Link::Inside(other) = kernel.socket(id).link {
        kernel.socket(other).creator.number()
    } else {
        PROCESS_ID - 1
    };
    let socket = kernel.socket(id);
    socket.require_level(option.0)?;
    let number = |value: i32| value.to_le_bytes().to_vec();
    let mut value = match option {
        _ if let Some(value) = socket.option(option.0, option.1) => value.to_vec(),
        (SOL_SOCKET, libc::SO_TYPE) => number(socket.transport as i32),
        (SOL_SOCKET, libc::SO_DOMAIN) => number(socket.family),
        (SOL_SOCKET, libc::SO_ERROR) => number(socket.error.take().map_or(0, |it| it.0)),
        (SOL_SOCKET, libc::SO_ACCEPTCONN) => {
            number(matches!(socket.link, Link::Listening(_)).into())
        }
        (SOL_SOCKET, libc::SO_SNDBUF | libc::SO_RCVBUF) => number(SOCKET_CAPACITY as i32),
        (SOL_SOCKET, libc::SO_PEERCRED) => [partner as i32, user, user].map(number).concat(),
        (IPPROTO_TCP, libc::TCP_MAXSEG) => number(SEGMENT_SIZE),
        (IPPROTO_IP, libc::IP_TTL) | (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS) => number(HOPS),
        (IPPROTO_IP, libc::IP_OPTIONS) => Vec::new(),
        (
            SOL_SOCKET,
            libc::SO_REUSEADDR
            | libc::SO_REUSEPORT
            | libc::SO_KEEPALIVE
            | libc::SO_BROADCAST
            | libc::SO_LINGER
            | libc::SO_RCVTIMEO
            | libc::SO_SNDTIMEO,
        )
        | (IPPROTO_TCP, libc::TCP_NODELAY | libc::TCP_CORK)
        | (IPPROTO_IP, libc::IP_TOS)
        | (IPPROTO_IPV6, libc::IPV6_V6ONLY) => vec![0; size_of_option(option)],
        _ => return unsupported("this option of a socket"),
    };
    value.truncate(call.load(call.argument(4), 4)? as usize);
    call.store_sized(&value, call.argument(3), call.argument(4))
}
