// SPDX-License-Identifier: Apache-2.0
//! Sockets and their connections. The machine has only its loopback interface. At each port that the
//! program has not bound itself, a server of the test case listens.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use cfa_vm::Address;
use libc::{
    AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, EADDRINUSE, EAFNOSUPPORT, ECONNREFUSED, EINVAL, EMFILE,
    ENOTCONN, EPOLLHUP,
};
use test_case::{Act, Bytes, Endpoint, Transport};

use super::Kernel;
use super::channels::{CREATION_FLAGS, QueueId, SOCKET_CAPACITY, Special};
use super::polling::{READABLE, WRITABLE, events_if};
use super::processes::ProcessId;
use super::waiting::OnSignal;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::descriptors::WORKING_DIRECTORY;
use crate::file_system::{Links, Node, NodeKind, relative};
use crate::library::{Definition, Libc, function};

const FIRST_UNPRIVILEGED_PORT: u16 = 1024;
/// The first port that the kernel chooses for a socket of the program.
const FIRST_EPHEMERAL_PORT: u16 = 45_000;
/// The sizes of `struct sockaddr_un` and of `struct sockaddr_storage`.
const LOCAL_ADDRESS_SIZE: u64 = 110;
const MAX_ADDRESS_SIZE: u64 = 128;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("socket", |call| create(call).map(|(_, descriptor)| descriptor)).may_fail(EMFILE),
    function("socketpair", socketpair).may_fail(EMFILE),
    function("bind", bind).may_fail(EADDRINUSE),
    function("listen", listen),
    function("accept", |call| accept(call, 0)).may_fail(EMFILE).interruptible(),
    function("accept4", |call| accept(call, call.int(3))).may_fail(EMFILE).interruptible(),
    function("connect", connect).may_fail(ECONNREFUSED),
    function("shutdown", shutdown),
    function("getsockname", |call| {
        let name = call.socket_argument()?.name();
        call.store_sized(&name.encode(), call.argument(1), call.argument(2))
    }),
    function("getpeername", |call| {
        let name = call.socket_argument()?.remote.clone().ok_or(Errno(ENOTCONN))?;
        call.store_sized(&name.encode(), call.argument(1), call.argument(2))
    }),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct SocketId(pub(super) usize);

/// Who is at the other end of a socket.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Link {
    None,
    /// Whoever connects. These connections have not been accepted yet.
    Listening(VecDeque<SocketId>),
    /// Another socket of the program.
    Inside(SocketId),
    /// A peer of the test case, which takes all that is sent.
    Outside,
}

#[derive(Clone)]
pub(super) struct Socket {
    pub(super) family: i32,
    pub(super) transport: Transport,
    pub(super) local: Option<Endpoint>,
    pub(super) remote: Option<Endpoint>,
    pub(super) link: Link,
    pub(super) incoming: QueueId,
    pub(super) creator: ProcessId,
    /// The values that `setsockopt` has set, by their levels and names.
    pub(super) options: Vec<((i32, i32), Bytes)>,
    /// The error that the next operation reports.
    pub(super) error: Option<Errno>,
    pub(super) is_open: bool,
    /// Whether a `connect` has returned before its success was known. The next one reports that.
    is_connecting: bool,
    /// Whether the socket can no longer send.
    pub(super) is_shut: bool,
    /// Where clients find the socket, if the program has chosen its address.
    pub(super) service: Option<Endpoint>,
    /// The server outside to which the socket has turned, until a peer plays it.
    pub(super) unanswered: Option<Endpoint>,
    /// Whether the program has ever looked for input on the socket in vain.
    pub(super) is_awaited: bool,
}

/// The address of the loopback interface, or else the wildcard, in a family.
pub(super) fn own_address(family: i32, is_loopback: bool) -> IpAddr {
    match (family, is_loopback) {
        (AF_INET, true) => Ipv4Addr::LOCALHOST.into(),
        (AF_INET, false) => Ipv4Addr::UNSPECIFIED.into(),
        (_, true) => Ipv6Addr::LOCALHOST.into(),
        (_, false) => Ipv6Addr::UNSPECIFIED.into(),
    }
}

pub(super) fn family_of(address: IpAddr) -> i32 {
    if address.is_ipv4() { AF_INET } else { AF_INET6 }
}

fn is_own(address: IpAddr) -> bool {
    address.to_canonical().is_loopback() || address.is_unspecified()
}

/// An endpoint as a socket of some `family` sees it in a connection, where no wildcard occurs.
pub(super) fn as_seen_in(family: i32, endpoint: Endpoint) -> Endpoint {
    let Endpoint::Internet(mut address) = endpoint else { return endpoint };
    if address.ip().is_unspecified() {
        address.set_ip(own_address(family_of(address.ip()), true));
    }
    match address.ip().to_canonical() {
        IpAddr::V4(short) if family == AF_INET6 => address.set_ip(short.to_ipv6_mapped().into()),
        canonical => address.set_ip(canonical),
    }
    Endpoint::Internet(address)
}

impl Socket {
    /// The result of `getsockname`.
    pub(super) fn name(&self) -> Endpoint {
        self.local.clone().unwrap_or_else(|| match self.family {
            AF_UNIX => Endpoint::Local(Bytes::default()),
            AF_NETLINK => Endpoint::Netlink(0),
            family => Endpoint::Internet((own_address(family, false), 0).into()),
        })
    }

    /// Fails, only once, if an earlier connection or datagram has been refused.
    pub(super) fn report_refusal(&mut self) -> Result<(), Errno> {
        self.error.take_if(|it| it.0 == ECONNREFUSED).map_or(Ok(()), Err)
    }

    /// Whether this socket would get what is sent to `target` if it were bound to `own`.
    fn covers(&self, own: &Endpoint, target: &Endpoint) -> bool {
        let (Endpoint::Internet(own), Endpoint::Internet(target)) = (own, target) else {
            return own == target;
        };
        let host = target.ip().to_canonical();
        let has_family = own.is_ipv4() == host.is_ipv4()
            || own.is_ipv6() && !self.has_option(libc::IPPROTO_IPV6, libc::IPV6_V6ONLY);
        own.port() == target.port()
            && (own.ip().to_canonical() == host || own.ip().is_unspecified() && has_family)
    }
}

impl Kernel {
    pub(super) fn socket(&mut self, id: SocketId) -> &mut Socket {
        &mut self.sockets[id.0]
    }

    /// Adds a connection from `remote` to `local` to those that a `listener` has to accept.
    pub(super) fn add_connection(
        &mut self,
        listener: SocketId,
        local: Endpoint,
        remote: Endpoint,
        link: Link,
    ) -> SocketId {
        let (id, incoming) = (SocketId(self.sockets.len()), self.new_queue(SOCKET_CAPACITY));
        let listener = self.socket(listener);
        if let Link::Listening(waiting) = &mut listener.link {
            waiting.push_back(id);
        }
        let [local, remote] = [local, remote].map(|it| Some(as_seen_in(listener.family, it)));
        let (queue, socket) = (
            listener.incoming,
            Socket { local, remote, link, incoming, service: None, ..listener.clone() },
        );
        self.sockets.push(socket);
        self.queue(queue).arrivals += 1;
        self.changes += 1;
        id
    }

    /// Lets a socket learn afterwards that nobody has taken its connection or its datagram.
    pub(super) fn refuse(&mut self, id: SocketId) {
        self.socket(id).error = Some(Errno(ECONNREFUSED));
        let incoming = self.socket(id).incoming;
        self.queue(incoming).arrivals += 1;
        self.changes += 1;
    }

    pub(super) fn close_socket(&mut self, id: SocketId) {
        self.socket(id).is_open = false;
        let Socket { link, incoming, transport, family, .. } = self.socket(id).clone();
        match link {
            Link::Listening(waiting) => waiting.into_iter().for_each(|it| self.close_socket(it)),
            Link::Inside(other) if transport != Transport::Datagrams => {
                let is_reset =
                    !self.queue(incoming).packets.is_empty() || self.socket(id).is_abortive();
                // TCP reports no reset after the end of the input.
                let has_ended = family != AF_UNIX && self.socket(id).is_shut;
                let other = self.socket(other);
                other.error = (is_reset && !has_ended).then_some(Errno(libc::ECONNRESET));
                other.is_shut |= is_reset || family == AF_UNIX;
                let queue = other.incoming;
                self.end_queue(queue);
            }
            Link::None | Link::Inside(_) | Link::Outside => {}
        }
    }

    /// Whether nothing more will arrive. Fails with the socket's error once all bytes have been read.
    pub(super) fn has_input_ended(&mut self, id: SocketId) -> Result<bool, Errno> {
        self.socket(id).report_refusal()?;
        let Socket { incoming, transport, ref remote, .. } = *self.socket(id);
        if transport != Transport::Datagrams && remote.is_none() {
            return Err(Errno(ENOTCONN));
        } else if self.queue(incoming).packets.is_empty()
            && let Some(errno) = self.socket(id).error.take()
        {
            return Err(errno);
        }
        Ok(self.queue(incoming).is_ended)
    }

    /// The events of a socket for `poll`.
    pub(super) fn socket_events(&mut self, id: SocketId) -> i32 {
        let Socket { incoming, is_shut, error, transport, ref link, .. } = *self.socket(id);
        match link {
            Link::Listening(waiting) => return events_if(!waiting.is_empty(), READABLE),
            Link::None if transport != Transport::Datagrams => {
                let refusal = READABLE | libc::EPOLLRDHUP | libc::EPOLLERR;
                return WRITABLE | EPOLLHUP | events_if(error.is_some(), refusal);
            }
            Link::None | Link::Inside(_) | Link::Outside => {}
        }
        let is_full = self.outgoing(Special::Socket(id)).is_some_and(|it| self.queue(it).is_full());
        let queue = self.queue(incoming);
        events_if(!queue.packets.is_empty(), READABLE)
            | events_if(!is_full || is_shut, WRITABLE)
            | events_if(queue.is_ended, READABLE | libc::EPOLLRDHUP)
            | events_if(queue.is_ended && is_shut, EPOLLHUP)
            | events_if(error.is_some(), libc::EPOLLERR)
    }

    /// Gives a socket a free port, unless it has an address or needs none.
    pub(super) fn choose_port(&mut self, id: SocketId) {
        let socket = self.socket(id);
        socket.local = Some(match socket.name() {
            Endpoint::Internet(it) if it.port() == 0 => Endpoint::Internet(
                (it.ip(), FIRST_EPHEMERAL_PORT.saturating_add(id.0 as u16)).into(),
            ),
            Endpoint::Netlink(0) => {
                Endpoint::Netlink(socket.creator.number() as u32 | (id.0 as u32) << 16)
            }
            _ => return,
        });
    }
}

impl Libc {
    pub(super) fn socket_of(&mut self, descriptor: i32) -> Result<SocketId, Errno> {
        self.descriptors.file(descriptor)?;
        if let Some(Special::Socket(id)) = self.special(descriptor) {
            Ok(id)
        } else {
            Err(Errno(libc::ENOTSOCK))
        }
    }

    /// Whether `connect` on a descriptor returns before its result is known.
    pub(crate) fn defers_connection(&mut self, descriptor: i32) -> bool {
        let Some(Special::Socket(id)) = self.special(descriptor) else { return false };
        let Socket { transport, family, .. } = *self.kernel.socket(id);
        transport == Transport::Stream
            && family != AF_UNIX
            && self.patience(descriptor, 0) == Ok(Some(0))
    }

    /// Whether each write to a descriptor is a message of its own.
    pub(crate) fn keeps_boundaries(&self, descriptor: i32) -> bool {
        let Some(Special::Socket(id)) = self.special(descriptor) else { return false };
        self.kernel.sockets[id.0].transport != Transport::Stream
    }

    /// The socket of the program, perhaps a closed one, that is bound to `target`; `None` if that is outside.
    pub(super) fn route(
        &mut self,
        transport: Transport,
        target: &Endpoint,
    ) -> Outcome<Option<SocketId>> {
        match target {
            Endpoint::Internet(address) if !is_own(address.ip()) => {
                return error(libc::ENETUNREACH);
            }
            Endpoint::Internet(address) if address.port() == 0 => return error(ECONNREFUSED),
            Endpoint::Netlink(_) => return Ok(None),
            Endpoint::Local(name) if name.first() != Some(&0) => {
                let place = self.resolve_at(WORKING_DIRECTORY, name, Links::Followed)?;
                let node = place.node.ok_or(Errno(libc::ENOENT))?;
                let NodeKind::Special(Special::Socket(id)) = self.files.node(node).kind else {
                    return error(ECONNREFUSED);
                };
                return if self.kernel.socket(id).transport == transport {
                    Ok(Some(id))
                } else {
                    error(libc::EPROTOTYPE)
                };
            }
            Endpoint::Internet(_) | Endpoint::Local(_) => {}
        }
        let bound = self
            .kernel
            .sockets
            .iter()
            .enumerate()
            .filter(|(_, it)| it.transport == transport && it.covers(&it.name(), target));
        match bound.max_by_key(|(_, it)| (it.is_open, it.remote.is_none())) {
            None if matches!(target, Endpoint::Local(_)) => error(ECONNREFUSED),
            found => Ok(found.map(|(position, _)| SocketId(position))),
        }
    }

    /// Notes that a socket expects an answer from a server outside.
    pub(super) fn turn_to_server(&mut self, id: SocketId, server: Endpoint) {
        let socket = self.kernel.socket(id);
        self.observations.note_act(|| Act::Listen(socket.transport, server.clone()));
        socket.service.take_if(|_| !socket.is_awaited);
        socket.unanswered = Some(server);
    }
}

impl Call<'_> {
    /// The socket in the first argument.
    pub(super) fn socket_argument(&mut self) -> Outcome<&mut Socket> {
        let id = self.libc.socket_of(self.int(0))?;
        Ok(self.libc.kernel.socket(id))
    }

    /// Reads a `struct sockaddr` of `size` bytes, which must have the given `family`.
    pub(super) fn load_endpoint(
        &mut self,
        family: i32,
        address: Address,
        size: u64,
    ) -> Outcome<Endpoint> {
        let size = u64::from(size as u32);
        let sizes = match family {
            AF_INET => 16..=MAX_ADDRESS_SIZE,
            AF_INET6 => 24..=MAX_ADDRESS_SIZE,
            AF_UNIX => 3..=LOCAL_ADDRESS_SIZE,
            _ => 12..=MAX_ADDRESS_SIZE,
        };
        if !sizes.contains(&size) {
            return error(EINVAL);
        }
        match self.load(address, 2)? as i32 {
            libc::AF_UNSPEC => return unsupported("the address of a socket without a family"),
            given if given != family => return error(EAFNOSUPPORT),
            _ => {}
        }
        let bytes = self.machine.memory.read(address, size)?;
        let with_port = |host: IpAddr| {
            Endpoint::Internet(SocketAddr::new(host, u16::from_be_bytes([bytes[2], bytes[3]])))
        };
        Ok(match family {
            AF_INET => with_port(bytes[4..].as_chunks::<4>().0[0].into()),
            AF_INET6 => with_port(bytes[8..].as_chunks::<16>().0[0].into()),
            AF_UNIX if bytes[2] == 0 => Endpoint::Local(bytes[2..].into()),
            AF_UNIX => Endpoint::Local(
                bytes[2..].split(|&byte| byte == 0).next().unwrap_or_default().into(),
            ),
            _ => Endpoint::Netlink(u32::from_le_bytes(bytes[4..].as_chunks().0[0])),
        })
    }

    /// Stores as many `bytes` at `address` as the `socklen_t` at `size` allows, which then gets
    /// their whole number. Does nothing if the address is null.
    pub(super) fn store_sized(&mut self, bytes: &[u8], address: Address, size: Address) -> Outcome {
        if address != 0 {
            let Ok(room) = usize::try_from(self.load(size, 4)? as i32) else {
                return error(EINVAL);
            };
            self.machine.memory.write(address, &bytes[..bytes.len().min(room)])?;
            self.store(size, 4, bytes.len() as u64)?;
        }
        Ok(0)
    }
}

/// Opens the socket that the first three arguments describe. Returns it with its descriptor.
fn create(call: &mut Call<'_>) -> Outcome<(SocketId, u64)> {
    let (family, mode) = (call.int(0), call.int(1) & CREATION_FLAGS);
    let transport = match (family, call.int(1) & !mode, call.int(2)) {
        (AF_INET | AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP)
        | (AF_UNIX, libc::SOCK_STREAM, 0) => Transport::Stream,
        (AF_INET | AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP)
        | (AF_UNIX, libc::SOCK_DGRAM, 0)
        | (AF_NETLINK, libc::SOCK_RAW | libc::SOCK_DGRAM, libc::NETLINK_ROUTE) => {
            Transport::Datagrams
        }
        (AF_UNIX, libc::SOCK_SEQPACKET, 0) => Transport::Packets,
        (libc::AF_UNSPEC, ..) => return error(EAFNOSUPPORT),
        (libc::AF_PACKET, ..) | (AF_INET | AF_INET6, libc::SOCK_RAW, _)
            if !call.libc.needs_root() =>
        {
            return error(libc::EPERM);
        }
        _ => return unsupported("a socket of this family, type or protocol"),
    };
    let kernel = &mut call.libc.kernel;
    let (id, incoming) = (SocketId(kernel.sockets.len()), kernel.new_queue(SOCKET_CAPACITY));
    kernel.sockets.push(Socket {
        family,
        transport,
        local: None,
        remote: None,
        link: Link::None,
        incoming,
        creator: call.libc.task.id,
        options: Vec::new(),
        error: None,
        is_open: true,
        is_connecting: false,
        is_shut: false,
        service: None,
        unanswered: None,
        is_awaited: false,
    });
    call.libc.observations.acts.get_or_insert_default();
    Ok((id, call.libc.open_special(Special::Socket(id), mode)?))
}

fn socketpair(call: &mut Call<'_>) -> Outcome {
    match call.int(0) {
        AF_UNIX => {}
        AF_INET | AF_INET6 => return error(libc::EOPNOTSUPP),
        _ => return unsupported("a socket of this family, type or protocol"),
    }
    let ((one, first), (other, second)) = (create(call)?, create(call)?);
    for (own, partner) in [(one, other), (other, one)] {
        let socket = call.libc.kernel.socket(own);
        (socket.link, socket.remote) = (Link::Inside(partner), Some(socket.name()));
    }
    Ok(call.store(call.argument(3), 8, first | second << 32).map(|()| 0)?)
}

fn bind(call: &mut Call<'_>) -> Outcome {
    let (id, socket) = (call.libc.socket_of(call.int(0))?, call.socket_argument()?.clone());
    if socket.family == AF_UNIX && call.int(2) == 2 {
        return unsupported("a local socket whose name the kernel chooses");
    }
    let name = call.load_endpoint(socket.family, call.argument(1), call.argument(2))?;
    let libc = &mut *call.libc;
    let conflicts = |other: &Socket| {
        let both_have =
            |option| [&socket, other].iter().all(|it| it.has_option(libc::SOL_SOCKET, option));
        let is_shared = both_have(libc::SO_REUSEPORT)
            || both_have(libc::SO_REUSEADDR) && !matches!(other.link, Link::Listening(_));
        other.is_open
            && other.transport == socket.transport
            && !is_shared
            && other
                .local
                .as_ref()
                .is_some_and(|it| other.covers(it, &name) || socket.covers(&name, it))
    };
    let service = match &name {
        _ if socket.local.is_some() => return error(EINVAL),
        Endpoint::Local(name) if name.first() != Some(&0) => {
            let place = libc.resolve_at(WORKING_DIRECTORY, name, Links::Entry)?;
            if place.node.is_some() {
                return error(EADDRINUSE);
            }
            libc.create_node(
                &place,
                Node::new(NodeKind::Special(Special::Socket(id)), &[], 0o777),
            )?;
            let path = libc.files.real_path_to(&place).unwrap_or_default();
            Some(Endpoint::Local(relative(&path).unwrap_or(&path).into()))
        }
        _ if libc.kernel.sockets.iter().any(conflicts) => return error(EADDRINUSE),
        Endpoint::Internet(it) if it.ip().is_multicast() => None,
        Endpoint::Internet(it) if !is_own(it.ip()) => {
            let is_free = socket.has_option(libc::IPPROTO_IP, libc::IP_FREEBIND)
                || socket.has_option(libc::IPPROTO_IPV6, libc::IPV6_FREEBIND);
            if !is_free {
                return error(libc::EADDRNOTAVAIL);
            }
            None
        }
        Endpoint::Internet(it) if it.port() == 0 => None,
        Endpoint::Internet(it) if it.port() < FIRST_UNPRIVILEGED_PORT && !libc.needs_root() => {
            return error(libc::EACCES);
        }
        Endpoint::Internet(_) | Endpoint::Local(_) => Some(as_seen_in(socket.family, name.clone())),
        Endpoint::Netlink(_) => None,
    };
    *libc.kernel.socket(id) = Socket { local: Some(name), service, ..socket };
    libc.kernel.choose_port(id);
    Ok(0)
}

fn listen(call: &mut Call<'_>) -> Outcome {
    let id = call.libc.socket_of(call.int(0))?;
    call.libc.kernel.choose_port(id);
    let socket = call.libc.kernel.socket(id);
    match socket.link {
        _ if socket.transport == Transport::Datagrams => return error(libc::EOPNOTSUPP),
        Link::None if socket.local.is_some() => socket.link = Link::Listening(VecDeque::new()),
        Link::Listening(_) => {}
        Link::None | Link::Inside(_) | Link::Outside => return error(EINVAL),
    }
    Ok(0)
}

fn accept(call: &mut Call<'_>, mode: i32) -> Outcome {
    let (id, timeout) = (call.libc.socket_of(call.int(0))?, call.libc.patience(call.int(0), 0)?);
    if mode & !CREATION_FLAGS != 0 {
        return error(EINVAL);
    } else if call.libc.kernel.socket(id).transport == Transport::Datagrams {
        return error(libc::EOPNOTSUPP);
    }
    let mut next = None;
    call.wait_until(timeout, OnSignal::of_transfer(timeout), |call| {
        let Link::Listening(waiting) = &mut call.libc.kernel.socket(id).link else {
            return error(EINVAL);
        };
        next = waiting.pop_front();
        if next.is_none() {
            call.libc.kernel.await_peer(Special::Socket(id));
        }
        Ok(next.is_some())
    })?;
    let connection = next.ok_or(Errno(libc::EAGAIN))?;
    let remote = call.libc.kernel.socket(connection).remote.as_ref().map(Endpoint::encode);
    call.store_sized(&remote.unwrap_or_default(), call.argument(1), call.argument(2))?;
    call.libc.open_special(Special::Socket(connection), mode)
}

fn connect(call: &mut Call<'_>) -> Outcome {
    let id = call.libc.socket_of(call.int(0))?;
    let Socket { family, transport, ref link, .. } = *call.libc.kernel.socket(id);
    if transport != Transport::Datagrams && *link != Link::None {
        let is_news = std::mem::take(&mut call.libc.kernel.socket(id).is_connecting);
        return if is_news { Ok(0) } else { error(libc::EISCONN) };
    } else if transport == Transport::Stream {
        call.libc.kernel.socket(id).report_refusal()?;
    }
    let is_deferred = call.libc.defers_connection(call.int(0));
    let target =
        as_seen_in(family, call.load_endpoint(family, call.argument(1), call.argument(2))?);
    let (receiver, kernel) = (call.libc.route(transport, &target)?, &mut call.libc.kernel);
    kernel.choose_port(id);
    let own = as_seen_in(family, kernel.socket(id).name());
    let link = match receiver {
        _ if transport == Transport::Datagrams => Link::None,
        Some(listener)
            if let Socket { is_open: true, link: Link::Listening(_), .. } =
                kernel.socket(listener) =>
        {
            Link::Inside(kernel.add_connection(
                listener,
                target.clone(),
                own.clone(),
                Link::Inside(id),
            ))
        }
        Some(_) if is_deferred => {
            kernel.refuse(id);
            return error(libc::EINPROGRESS);
        }
        Some(_) => return error(ECONNREFUSED),
        None => {
            call.libc.turn_to_server(id, target.clone());
            Link::Outside
        }
    };
    let socket = call.libc.kernel.socket(id);
    (socket.local, socket.remote, socket.link, socket.service) =
        (Some(own), Some(target), link, None);
    socket.is_connecting = is_deferred;
    if is_deferred { error(libc::EINPROGRESS) } else { Ok(0) }
}

fn shutdown(call: &mut Call<'_>) -> Outcome {
    let (id, how, kernel) = (call.libc.socket_of(call.int(0))?, call.int(1), &mut call.libc.kernel);
    let socket = kernel.socket(id);
    if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how) {
        return error(EINVAL);
    } else if matches!(socket.link, Link::Listening(_)) {
        if how != libc::SHUT_WR {
            socket.link = Link::None;
        }
    } else if socket.remote.is_none() {
        return error(ENOTCONN);
    }
    socket.is_shut |= how != libc::SHUT_RD;
    let incoming = (how != libc::SHUT_WR).then_some(socket.incoming);
    let ends_input = how != libc::SHUT_RD && socket.transport != Transport::Datagrams;
    // A local socket that takes nothing more lets its partner's writes fail.
    if let (Link::Inside(other), AF_UNIX) = (socket.link.clone(), socket.family) {
        kernel.socket(other).is_shut |= incoming.is_some();
    }
    let outgoing = kernel.outgoing(Special::Socket(id)).filter(|_| ends_input);
    for queue in incoming.into_iter().chain(outgoing) {
        kernel.end_queue(queue);
    }
    Ok(0)
}
