// SPDX-License-Identifier: Apache-2.0
//! `setsockopt` and `getsockopt`. Most options only tune a real network, so they are just kept. One
//! that is not listed here ends the run.

use libc::{EINVAL, ENOPROTOOPT, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_NETLINK, SOL_SOCKET};
use test_case::Transport;

use super::channels::SOCKET_CAPACITY;
use super::sockets::{Link, Socket};
use crate::call::{Call, Outcome, error, unsupported};
use crate::library::{Definition, function};
use crate::system::PROCESS_ID;
use crate::time::{MICROSECOND, SECOND};

/// The least sizes of the buffers for sending and for receiving.
const MIN_SEND_BUFFER: u32 = 4608;
const MIN_RECEIVE_BUFFER: u32 = 2304;
/// The bytes of the buffer for sending that a local message cannot use.
const MESSAGE_OVERHEAD: usize = 32;
/// The size of a segment on loopback, and the number of hops of a packet.
const SEGMENT_SIZE: i32 = 32_768;
const HOPS: i32 = 64;
/// No level has an option with so great a number.
const BEYOND_OPTIONS: i32 = 256;
const UNKNOWN: &str = "this option of a socket";

pub(super) const FUNCTIONS: &[Definition] =
    &[function("setsockopt", set), function("getsockopt", get)];

/// The values that an option takes.
#[derive(Clone, Copy)]
enum Values {
    /// A truth value, with the one at the start.
    Flag(bool),
    /// A number from the first to the second, with the one at the start.
    Number(i32, i32, i32),
    /// A number of hops, for which -1 stands for this default.
    Hops {
        least: i32,
        default: i32,
    },
    /// The size of a buffer. Linux doubles it.
    Buffer {
        least: u32,
    },
    /// A `struct timeval`.
    Timeout,
    /// A `struct linger`.
    Linger,
    /// The name of an interface.
    Device,
    /// At least so many bytes, which cannot be read back.
    Request(usize),
    ReadOnly,
}

impl Values {
    /// `None` for an option that is not simulated.
    fn of(option: (i32, i32)) -> Option<Self> {
        use Values::{Buffer, Device, Flag, Hops, Linger, Number, ReadOnly, Request, Timeout};
        use libc::*;
        let (any, count) = (Number(i32::MIN, i32::MAX, 0), Number(0, i32::MAX, 0));
        Some(match option {
            (SOL_SOCKET, name) => match name {
                SO_REUSEADDR | SO_REUSEPORT | SO_KEEPALIVE | SO_BROADCAST | SO_DONTROUTE
                | SO_OOBINLINE | SO_NO_CHECK | SO_TIMESTAMP | SO_TIMESTAMPNS | SO_PASSCRED
                | SO_RXQ_OVFL | SO_DEBUG => Flag(false),
                SO_PRIORITY | SO_MARK => any,
                SO_SNDBUF | SO_SNDBUFFORCE => Buffer { least: MIN_SEND_BUFFER },
                SO_RCVBUF | SO_RCVBUFFORCE => Buffer { least: MIN_RECEIVE_BUFFER },
                SO_RCVTIMEO | SO_SNDTIMEO => Timeout,
                SO_LINGER => Linger,
                SO_BINDTODEVICE => Device,
                SO_INCOMING_CPU | SO_MAX_PACING_RATE => Request(4),
                SO_TYPE | SO_ERROR | SO_DOMAIN | SO_PROTOCOL | SO_ACCEPTCONN | SO_PEERCRED
                | SO_SNDLOWAT => ReadOnly,
                _ => return None,
            },
            (IPPROTO_IP, name) => match name {
                IP_PKTINFO
                | IP_RECVTTL
                | IP_RECVTOS
                | IP_RECVORIGDSTADDR
                | IP_RECVERR
                | IP_FREEBIND
                | IP_BIND_ADDRESS_NO_PORT => Flag(false),
                IP_MULTICAST_LOOP | IP_MULTICAST_ALL => Flag(true),
                IP_TOS => any,
                IP_MTU_DISCOVER => Number(0, 5, 1),
                IP_MINTTL => Number(0, 255, 0),
                IP_TTL => Hops { least: 1, default: HOPS },
                IP_MULTICAST_TTL => Hops { least: 0, default: 1 },
                IP_OPTIONS => Request(0),
                IP_MULTICAST_IF => Request(4),
                IP_ADD_MEMBERSHIP
                | IP_DROP_MEMBERSHIP
                | IP_ADD_SOURCE_MEMBERSHIP
                | IP_DROP_SOURCE_MEMBERSHIP
                | MCAST_JOIN_GROUP
                | MCAST_LEAVE_GROUP => Request(8),
                _ => return None,
            },
            (IPPROTO_IPV6, name) => match name {
                IPV6_V6ONLY | IPV6_RECVPKTINFO | IPV6_RECVHOPLIMIT | IPV6_RECVTCLASS
                | IPV6_RECVERR | IPV6_DONTFRAG | IPV6_FREEBIND => Flag(false),
                IPV6_MULTICAST_LOOP | IPV6_MULTICAST_ALL => Flag(true),
                IPV6_MTU_DISCOVER => Number(0, 5, 1),
                IPV6_UNICAST_HOPS => Hops { least: 0, default: HOPS },
                IPV6_MULTICAST_HOPS => Hops { least: 0, default: 1 },
                IPV6_TCLASS => Hops { least: 0, default: 0 },
                IPV6_MULTICAST_IF | IPV6_MTU | IPV6_ADDR_PREFERENCES => Request(4),
                IPV6_ADD_MEMBERSHIP | IPV6_DROP_MEMBERSHIP | MCAST_JOIN_GROUP
                | MCAST_LEAVE_GROUP => Request(20),
                _ => return None,
            },
            (IPPROTO_TCP, name) => match name {
                TCP_NODELAY | TCP_CORK | TCP_THIN_LINEAR_TIMEOUTS => Flag(false),
                TCP_QUICKACK => Flag(true),
                TCP_KEEPIDLE => Number(1, 32_767, 7200),
                TCP_KEEPINTVL => Number(1, 32_767, 75),
                TCP_KEEPCNT => Number(1, 127, 9),
                TCP_SYNCNT => Number(1, 127, 6),
                TCP_MAXSEG => Number(0, 32_767, SEGMENT_SIZE),
                TCP_USER_TIMEOUT | TCP_FASTOPEN => count,
                TCP_NOTSENT_LOWAT => any,
                TCP_DEFER_ACCEPT | TCP_LINGER2 | TCP_WINDOW_CLAMP => Request(4),
                TCP_CONGESTION => Request(1),
                _ => return None,
            },
            (SOL_NETLINK, NETLINK_EXT_ACK | NETLINK_GET_STRICT_CHK | NETLINK_NO_ENOBUFS) => {
                Flag(false)
            }
            (SOL_NETLINK, NETLINK_ADD_MEMBERSHIP | NETLINK_DROP_MEMBERSHIP) => Request(4),
            _ => return None,
        })
    }

    /// The size of a value.
    fn size(self) -> usize {
        match self {
            Self::Flag(_) | Self::Number(..) | Self::Hops { .. } | Self::Buffer { .. } => 4,
            Self::Timeout => 16,
            Self::Linger => 8,
            Self::Request(size) => size,
            Self::Device | Self::ReadOnly => 0,
        }
    }
}

impl Socket {
    fn option(&self, level: i32, name: i32) -> Option<&[u8]> {
        self.options.iter().find(|it| it.0 == (level, name)).map(|it| &*it.1)
    }

    pub(super) fn has_option(&self, level: i32, name: i32) -> bool {
        self.option(level, name).is_some_and(|value| value.iter().take(4).any(|&byte| byte != 0))
    }

    /// The value of `SO_RCVTIMEO` or `SO_SNDTIMEO` in nanoseconds, if it is set. A negative one means no wait.
    pub(super) fn timeout(&self, name: i32) -> Option<u64> {
        let words = self.option(SOL_SOCKET, name)?.as_chunks().0.first_chunk()?;
        match words.map(u64::from_le_bytes) {
            [0, 0] => None,
            [seconds, _] if (seconds as i64) < 0 => Some(0),
            [seconds, fraction] => {
                Some(seconds.saturating_mul(SECOND).saturating_add(fraction * MICROSECOND))
            }
        }
    }

    /// Whether `close` is to reset the connection.
    pub(super) fn is_abortive(&self) -> bool {
        self.family != libc::AF_UNIX
            && self.option(SOL_SOCKET, libc::SO_LINGER) == Some(&[1, 0, 0, 0, 0, 0, 0, 0])
    }

    /// The most bytes in a local datagram or packet.
    pub(super) fn longest_message(&self) -> usize {
        let buffer = self.option(SOL_SOCKET, libc::SO_SNDBUF).and_then(|it| it.first_chunk());
        buffer.map_or(SOCKET_CAPACITY, |&it| u32::from_le_bytes(it) as usize) - MESSAGE_OVERHEAD
    }

    /// The values of an option, if the socket has it.
    fn values_of(&self, option @ (level, name): (i32, i32)) -> Outcome<Option<Values>> {
        match (level, self.family) {
            (SOL_SOCKET, _) | (SOL_NETLINK, libc::AF_NETLINK) => {}
            (_, libc::AF_UNIX) => return error(libc::EOPNOTSUPP),
            (IPPROTO_IP, _) | (IPPROTO_IPV6, libc::AF_INET6) => {}
            (IPPROTO_TCP, _) if self.transport == Transport::Stream => {}
            (libc::IPPROTO_UDP, _) => return unsupported(UNKNOWN),
            _ => return error(ENOPROTOOPT),
        }
        if (0..BEYOND_OPTIONS).contains(&name) {
            Ok(Values::of(option))
        } else {
            error(ENOPROTOOPT)
        }
    }
}

/// The error of an ordinary user, if only root may give an option this value.
fn refusal(option: (i32, i32), number: i32) -> Option<i32> {
    match option {
        (SOL_SOCKET, libc::SO_DEBUG) if number != 0 => Some(libc::EACCES),
        (SOL_SOCKET, libc::SO_PRIORITY) if !(0..=6).contains(&number) => Some(libc::EPERM),
        (SOL_SOCKET, libc::SO_MARK | libc::SO_SNDBUFFORCE | libc::SO_RCVBUFFORCE) => {
            Some(libc::EPERM)
        }
        _ => None,
    }
}

fn set(call: &mut Call<'_>) -> Outcome {
    let (mut option, size) = ((call.int(1), call.int(2)), call.int(4));
    let socket = call.socket_argument()?;
    let Some(values) = socket.values_of(option)? else { return unsupported(UNKNOWN) };
    let is_late = option == (IPPROTO_IPV6, libc::IPV6_V6ONLY) && socket.local.is_some();
    let is_stream = socket.transport == Transport::Stream;
    // The numbers of IPv4 may be bytes.
    let may_be_short = option.0 == IPPROTO_IP && !matches!(values, Values::Request(_));
    if size < 0 || !may_be_short && (size as usize) < values.size() || is_late {
        return error(EINVAL);
    }
    let mut value = call.machine.memory.read(call.argument(3), size as u64)?.to_vec();
    value.resize(value.len().max(4), 0);
    let number = i32::from_le_bytes(value.as_chunks().0[0]);
    if let Some(errno) = refusal(option, number).filter(|_| !call.libc.needs_root()) {
        return error(errno);
    }
    let kept = match values {
        Values::Flag(_) => Some((number != 0).into()),
        // TCP has the two bits of congestion to itself.
        _ if option == (IPPROTO_IP, libc::IP_TOS) => {
            Some(number & if is_stream { 0xfc } else { 0xff })
        }
        Values::Number(least, most, _) if (least..=most).contains(&number) => Some(number),
        Values::Hops { default, .. } if number == -1 => Some(default),
        Values::Hops { least, .. } if (least..=255).contains(&number) => Some(number),
        Values::Number(..) | Values::Hops { .. } => return error(EINVAL),
        Values::Buffer { least } => {
            let is_forced = matches!(option.1, libc::SO_SNDBUFFORCE | libc::SO_RCVBUFFORCE);
            let most = if is_forced { i32::MAX as u32 / 2 } else { SOCKET_CAPACITY as u32 };
            option.1 = if least == MIN_SEND_BUFFER { libc::SO_SNDBUF } else { libc::SO_RCVBUF };
            Some((2 * (number as u32).min(most)).max(least) as i32)
        }
        Values::Timeout if u64::from_le_bytes(value.as_chunks().0[1]) >= SECOND / MICROSECOND => {
            return error(libc::EDOM);
        }
        Values::Timeout | Values::Linger => {
            if let Values::Linger = values {
                value[..4].copy_from_slice(&i32::from(number != 0).to_le_bytes());
            }
            value.truncate(values.size());
            None
        }
        Values::Device if value[0] != 0 && !value.starts_with(b"lo\0") => {
            return error(libc::ENODEV);
        }
        Values::Device => {
            value.truncate(if value[0] == 0 { 0 } else { 3 });
            None
        }
        Values::Request(_) => None,
        Values::ReadOnly => return error(ENOPROTOOPT),
    };
    let options = &mut call.socket_argument()?.options;
    options.retain(|it| it.0 != option);
    options.push((option, kept.map_or(value, |it: i32| it.to_le_bytes().into()).into()));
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
    let Some(values) = socket.values_of(option)? else { return unsupported(UNKNOWN) };
    let number = |value: i32| value.to_le_bytes().to_vec();
    let mut value = match (values, socket.option(option.0, option.1)) {
        (_, None) if option == (IPPROTO_IP, libc::IP_OPTIONS) => Vec::new(),
        (Values::Request(_), _) => return unsupported(UNKNOWN),
        (_, Some(value)) => value.to_vec(),
        (Values::Flag(default), None) => number(default.into()),
        (Values::Number(_, _, default) | Values::Hops { default, .. }, None) => number(default),
        (Values::Buffer { .. }, None) => number(SOCKET_CAPACITY as i32),
        (Values::Timeout | Values::Linger | Values::Device, None) => vec![0; values.size()],
        (Values::ReadOnly, None) => match option.1 {
            libc::SO_TYPE => number(socket.transport as i32),
            libc::SO_DOMAIN => number(socket.family),
            libc::SO_PROTOCOL => number(match (socket.family, socket.transport) {
                (libc::AF_UNIX | libc::AF_NETLINK, _) => 0,
                (_, Transport::Stream) => IPPROTO_TCP,
                _ => libc::IPPROTO_UDP,
            }),
            libc::SO_ERROR => number(socket.error.take().map_or(0, |it| it.0)),
            libc::SO_ACCEPTCONN => number(matches!(socket.link, Link::Listening(_)).into()),
            libc::SO_PEERCRED => [partner as i32, user, user].map(number).concat(),
            libc::SO_SNDLOWAT => number(1),
            _ => return unsupported(UNKNOWN),
        },
    };
    value.truncate(call.load(call.argument(4), 4)? as usize);
    call.store_sized(&value, call.argument(3), call.argument(4))
}
