// SPDX-License-Identifier: Apache-2.0
//! Sending and receiving on sockets, and the other transfers with several buffers or two descriptors.

use std::net::SocketAddr;

use cfa_vm::{Address, ThreadEvent};
use libc::{ECONNRESET, EINVAL, IPPROTO_IP, IPPROTO_IPV6, MSG_PEEK, MSG_TRUNC, SOL_SOCKET};
use test_case::{Endpoint, Transport};

use super::Kernel;
use super::channels::{Packet, Special};
use super::interfaces::LOOPBACK_INDEX;
use super::sockets::{Link, Socket, SocketId, as_seen_in};
use super::waiting::{KERNEL, OnSignal, is_paused};
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::failures::Transfer;
use crate::file_system::NodeKind;
use crate::library::{Definition, Libc, function};

/// The most bytes in a datagram of UDP.
pub(super) const MAX_DATAGRAM: usize = 65_507;
/// The offsets in `struct msghdr`, which starts with the name. A length follows each pointer.
const VECTOR_OFFSET: u64 = 16;
const CONTROL_OFFSET: u64 = 32;
const FLAGS_OFFSET: u64 = 48;
/// The size of `struct cmsghdr`.
const CONTROL_HEADER: u64 = 16;
/// The options that ask for control messages which are not simulated.
const FURTHER_CONTROLS: [(i32, i32); 8] = [
    (SOL_SOCKET, libc::SO_TIMESTAMP),
    (SOL_SOCKET, libc::SO_TIMESTAMPNS),
    (SOL_SOCKET, libc::SO_PASSCRED),
    (IPPROTO_IP, libc::IP_RECVTTL),
    (IPPROTO_IP, libc::IP_RECVTOS),
    (IPPROTO_IP, libc::IP_RECVORIGDSTADDR),
    (IPPROTO_IPV6, libc::IPV6_RECVHOPLIMIT),
    (IPPROTO_IPV6, libc::IPV6_RECVTCLASS),
];

pub(super) const FUNCTIONS: &[Definition] = &[
    function("send sendto", |call| {
        let [_, buffer, size, _, name, name_size] = call.arguments();
        let (target, bytes) =
            (target(call, name, name_size)?, call.machine.memory.read(buffer, size)?.to_vec());
        call.send(call.int(0), &bytes, call.int(3), target, Vec::new())
    })
    .may_fail(libc::ENOBUFS)
    .may_be_short(Transfer::Send)
    .interruptible(),
    function("recv recvfrom", |call| {
        let [_, buffer, size, _, name, name_size] = call.arguments();
        let received = call.receive(call.int(0), &[(buffer, size)], call.int(3))?;
        call.store_sized(&received.sender, name, name_size).map(|_| received.count)
    })
    .repeatable()
    .may_fail(ECONNRESET)
    .may_be_short(Transfer::Receive)
    .interruptible(),
    function("sendmsg", sendmsg),
    function("recvmsg", recvmsg),
    function("readv", readv).interruptible(),
    function("writev", writev),
    function("sendfile", |call| {
        copy_range(call, call.int(0), call.int(1), call.argument(2), call.argument(3))
    }),
    function("copy_file_range", |call| {
        let node = call.libc.descriptors.file(call.int(2))?.node;
        if call.libc.files.node(node).kind != NodeKind::File {
            return error(EINVAL);
        } else if call.argument(3) != 0 {
            return unsupported("'copy_file_range' to an offset");
        }
        copy_range(call, call.int(2), call.int(0), call.argument(1), call.argument(4))
    }),
];

/// What a socket has delivered.
pub(super) struct Received {
    pub(super) count: u64,
    is_truncated: bool,
    /// The `struct sockaddr` of the sender, or nothing.
    sender: Vec<u8>,
    files: Vec<usize>,
}

impl Call<'_> {
    pub(super) fn receive(
        &mut self,
        descriptor: i32,
        buffers: &[(Address, u64)],
        options: i32,
    ) -> Outcome<Received> {
        let id = self.libc.socket_of(descriptor)?;
        let Socket { transport, incoming, family, .. } = *self.libc.kernel.socket(id);
        if options & libc::MSG_OOB != 0 && transport != Transport::Stream {
            return unsupported("urgent data");
        } else if options & libc::MSG_OOB != 0 {
            return error(EINVAL);
        } else if options & libc::MSG_ERRQUEUE != 0 {
            return error(libc::EAGAIN);
        }
        let (is_stream, is_taken) = (transport == Transport::Stream, options & MSG_PEEK == 0);
        let room = buffers.iter().fold(0, |sum: usize, it| sum.saturating_add(it.1 as usize));
        let wants_all = is_stream
            && options & libc::MSG_WAITALL != 0
            && self.libc.patience(descriptor, options)? != Some(0);
        let waited = self.await_bytes(descriptor, Special::Socket(id), options, &|bytes| {
            !wants_all || bytes.len() >= room
        });
        // After a timeout or a signal, the call returns the bytes that have come.
        let is_partial = wants_all
            && matches!(waited, Err(Error::Errno(_)))
            && !self.libc.kernel.queue(incoming).packets.is_empty();
        if is_partial {
            self.machine.announce(ThreadEvent::Acquire(KERNEL));
        } else {
            waited?;
        }
        // Datagrams have no end of input for a call that does not wait.
        if transport == Transport::Datagrams
            && self.libc.kernel.queue(incoming).packets.is_empty()
            && self.libc.patience(descriptor, options)? == Some(0)
        {
            return error(libc::EAGAIN);
        }
        let (mut length, mut sender, mut files) = (0, None, Vec::new());
        for packet in &mut self.libc.kernel.queue(incoming).packets {
            length += packet.length;
            sender.clone_from(&packet.sender);
            if is_taken {
                files.append(&mut packet.files);
            }
            if !is_stream || length >= room || !files.is_empty() {
                break;
            }
        }
        let is_discarded = is_stream && family != libc::AF_UNIX && options & MSG_TRUNC != 0;
        let count =
            if is_discarded { length.min(room) } else { self.copy_out(incoming, buffers, length)? };
        let length = if is_stream { count } else { length };
        if is_taken && (length > 0 || !is_stream) {
            self.libc.kernel.consume(incoming, length);
        }
        for &file in &files {
            self.libc.descriptors.drop_reference(file);
        }
        let sender = sender.filter(|it| !matches!(it, Endpoint::Local(name) if name.is_empty()));
        Ok(Received {
            count: if options & MSG_TRUNC == 0 { count } else { length } as u64,
            is_truncated: count < length,
            sender: sender.map(|it| it.encode()).unwrap_or_default(),
            files,
        })
    }

    /// Sends bytes and open `files`, to `target` or else to the socket's partner.
    pub(super) fn send(
        &mut self,
        descriptor: i32,
        bytes: &[u8],
        options: i32,
        target: Option<Endpoint>,
        files: Vec<usize>,
    ) -> Outcome {
        let id = self.libc.socket_of(descriptor)?;
        let packet = Packet { files, ..Packet::default() };
        self.libc.lasting_changes += 1;
        let kernel = &mut self.libc.kernel;
        kernel.socket(id).report_refusal()?;
        let Socket { transport, is_shut, family, ref link, .. } = *kernel.socket(id);
        let link = link.clone();
        let (is_local, socket) = (family == libc::AF_UNIX, kernel.socket(id));
        let is_message = transport != Transport::Stream;
        match link {
            _ if is_message && options & libc::MSG_OOB != 0 => return error(libc::EOPNOTSUPP),
            _ if options & libc::MSG_FASTOPEN != 0
                || is_message && !is_local && options & libc::MSG_MORE != 0 =>
            {
                return unsupported("this flag of 'send'");
            }
            _ if is_message && is_local && bytes.len() > socket.longest_message() => {
                return error(libc::EMSGSIZE);
            }
            _ if (!is_local || transport == Transport::Packets)
                && let Some(reset) = socket.error.take() =>
            {
                return Err(reset.into());
            }
            // Only a stream raises a signal.
            _ if is_shut && is_message => return error(libc::EPIPE),
            _ if is_shut => return self.break_pipe(options),
            _ if transport == Transport::Datagrams => {
                self.libc.send_datagram(id, bytes, target, packet)?
            }
            Link::None | Link::Listening(_) if is_local => {
                return error(libc::ENOTCONN);
            }
            Link::None | Link::Listening(_) => return self.break_pipe(options),
            Link::Outside => {}
            Link::Inside(_) if options & libc::MSG_OOB != 0 => return unsupported("urgent data"),
            Link::Inside(other) if is_message => {
                let timeout = self.libc.timeout(descriptor, options, libc::SO_SNDTIMEO)?;
                let queue = self.libc.kernel.socket(other).incoming;
                let has_room =
                    self.wait_until(timeout, OnSignal::of_transfer(timeout), |call| {
                        let kernel = &mut call.libc.kernel;
                        if kernel.socket(id).is_shut {
                            error(libc::EPIPE)
                        } else {
                            Ok(!kernel.queue(queue).is_full())
                        }
                    })?;
                if !has_room {
                    return error(libc::EAGAIN);
                }
                self.libc.kernel.push(queue, bytes, packet);
            }
            Link::Inside(other) => {
                let Socket { is_open, incoming, .. } = *kernel.socket(other);
                if is_open {
                    return self.enqueue(descriptor, incoming, bytes, packet, options, &|libc| {
                        libc.kernel.socket(other).is_open
                    });
                }
                // TCP learns only from the answer to these bytes that the other side has gone.
                kernel.socket(id).is_shut = true;
            }
        }
        Ok(bytes.len() as u64)
    }
}

impl Libc {
    fn send_datagram(
        &mut self,
        id: SocketId,
        bytes: &[u8],
        target: Option<Endpoint>,
        packet: Packet,
    ) -> Outcome<()> {
        self.kernel.choose_port(id);
        let socket = self.kernel.socket(id).clone();
        let is_local = socket.family == libc::AF_UNIX;
        if socket.family == libc::AF_NETLINK {
            return self.kernel.answer_netlink(id, bytes);
        } else if !is_local && bytes.len() > MAX_DATAGRAM {
            return error(libc::EMSGSIZE);
        }
        let unaddressed = Errno(if is_local { libc::ENOTCONN } else { libc::EDESTADDRREQ });
        let target =
            as_seen_in(socket.family, target.or(socket.remote.clone()).ok_or(unaddressed)?);
        let receiver = if let Link::Inside(other) = socket.link {
            Some(other)
        } else {
            self.route(socket.transport, &target)?
        };
        let Some(receiver) = receiver else {
            if !self.kernel.peers.redirect(&target, id) {
                self.turn_to_server(id, target);
            }
            return Ok(());
        };
        let Socket { incoming, is_open, family, ref remote, .. } = *self.kernel.socket(receiver);
        // A connected socket of UDP takes datagrams only from its partner.
        let is_stranger = match (remote, socket.name()) {
            (Some(Endpoint::Internet(partner)), Endpoint::Internet(own)) => {
                partner.port() != own.port()
            }
            _ => false,
        };
        match (is_open && !is_stranger, self.kernel.queue(incoming).is_full()) {
            (false, _) if is_local => {
                if let Link::Inside(_) = socket.link {
                    self.kernel.disconnect(id)?;
                }
                return error(libc::ECONNREFUSED);
            }
            (_, true) if is_local => return unsupported("a datagram for a full socket"),
            (true, false) => self.kernel.push(
                incoming,
                bytes,
                Packet { sender: Some(as_seen_in(family, socket.name())), ..packet },
            ),
            (false, _) if socket.remote == Some(target) => self.kernel.refuse(id),
            // UDP loses the datagram.
            _ => {}
        }
        Ok(())
    }
}

impl Kernel {
    /// Parts a local socket for datagrams from its partner, which has gone.
    fn disconnect(&mut self, id: SocketId) -> Outcome<()> {
        let socket = self.socket(id);
        (socket.link, socket.remote) = (Link::None, None);
        let incoming = socket.incoming;
        if self.queue(incoming).packets.is_empty() {
            Ok(())
        } else {
            unsupported("a datagram for a closed socket whose own datagrams are unread")
        }
    }
}

/// The address at `name` for the socket in the first argument, if it takes one.
fn target(call: &mut Call<'_>, name: Address, size: u64) -> Outcome<Option<Endpoint>> {
    let Socket { family, transport, .. } = *call.socket_argument()?;
    let is_given = name != 0 && size as u32 != 0 && transport == Transport::Datagrams;
    is_given.then(|| call.load_endpoint(family, name, size)).transpose()
}

/// A pointer and the length that follows it.
fn load_range(call: &mut Call<'_>, address: Address) -> Outcome<(Address, u64)> {
    Ok((call.load(address, 8)?, call.load(address + 8, 8)?))
}

/// The entries of an array of `struct iovec`.
fn buffers(call: &mut Call<'_>, vector: Address, count: u64) -> Outcome<Vec<(Address, u64)>> {
    if count > libc::UIO_MAXIOV as u64 {
        return error(EINVAL);
    }
    (0..count).map(|position| load_range(call, vector + 16 * position)).collect()
}

fn gather(call: &mut Call<'_>, vector: Address, count: u64) -> Outcome<Vec<u8>> {
    let mut bytes = Vec::new();
    for (address, size) in buffers(call, vector, count)? {
        bytes.extend_from_slice(call.machine.memory.read(address, size)?);
    }
    Ok(bytes)
}

pub(crate) fn writev(call: &mut Call<'_>) -> Outcome {
    let bytes = gather(call, call.argument(1), call.int(2) as u64)?;
    call.write(call.int(0), &bytes)
}

pub(crate) fn readv(call: &mut Call<'_>) -> Outcome {
    let (descriptor, buffers) = (call.int(0), buffers(call, call.argument(1), call.int(2) as u64)?);
    match call.libc.special(descriptor) {
        Some(special) => call.read_special(descriptor, special, &buffers),
        None => {
            buffers.into_iter().map(|(address, size)| call.read(descriptor, address, size)).sum()
        }
    }
}

/// Copies bytes from a regular file, at the offset that `offset` points to or else at its position.
fn copy_range(call: &mut Call<'_>, to: i32, from: i32, offset: Address, size: u64) -> Outcome {
    call.libc.unread(from)?;
    let file = call.libc.descriptors.file(from)?.clone();
    let start = if offset == 0 { file.position as u64 } else { call.load(offset, 8)? };
    if call.libc.files.node(file.node).kind != NodeKind::File || ((start | size) as i64) < 0 {
        return error(EINVAL);
    }
    let rest = call.libc.contents(file.node).0.get(start as usize..).unwrap_or_default();
    let bytes = rest[..rest.len().min(size as usize)].to_vec();
    call.machine.charge(bytes.len() as u64 / 16);
    let count = call.write(to, &bytes)?;
    if offset == 0 {
        call.libc.advance(from, count as usize)?;
    }
    Ok(call.store_if_wanted(offset, 8, start + count).map(|()| count)?)
}

fn sendmsg(call: &mut Call<'_>) -> Outcome {
    let header = call.argument(1);
    let name = call.load(header, 8)?;
    let name_size = if name == 0 { 0 } else { call.load(header + 8, 4)? };
    let (target, (vector, count)) =
        (target(call, name, name_size)?, load_range(call, header + VECTOR_OFFSET)?);
    let (bytes, size) = (gather(call, vector, count)?, call.load(header + CONTROL_OFFSET + 8, 8)?);
    let (mut offset, mut files) = (0, Vec::new());
    while offset + CONTROL_HEADER <= size && call.libc.task.attempt.done.is_none() {
        let control = call.load(header + CONTROL_OFFSET, 8)? + offset;
        let length = call.load(control, 8)?;
        if !(CONTROL_HEADER..=size - offset).contains(&length) {
            return error(EINVAL);
        }
        match (call.load(control + 8, 4)? as i32, call.load(control + 12, 4)? as i32) {
            (SOL_SOCKET, libc::SCM_RIGHTS) if call.socket_argument()?.family == libc::AF_UNIX => {
                for position in 0..(length - CONTROL_HEADER) / 4 {
                    let descriptor = call.load(control + CONTROL_HEADER + 4 * position, 4)?;
                    files.push(call.libc.descriptors.index_of(descriptor as i32)?);
                }
            }
            // These choose a route, or are seen only with the `FURTHER_CONTROLS`.
            (SOL_SOCKET, libc::SCM_CREDENTIALS)
            | (IPPROTO_IP, libc::IP_PKTINFO | libc::IP_TOS | libc::IP_TTL)
            | (IPPROTO_IPV6, libc::IPV6_PKTINFO | libc::IPV6_TCLASS | libc::IPV6_HOPLIMIT) => {}
            _ => return unsupported("this kind of control message"),
        }
        offset += length.next_multiple_of(8);
    }
    for &file in &files {
        call.libc.descriptors.files[file].references += 1;
    }
    let result = call.send(call.int(0), &bytes, call.int(2), target, files.clone());
    let starts_anew = is_paused(&result) && call.libc.task.attempt.done.is_none();
    if starts_anew || matches!(result, Err(Error::Errno(_))) {
        for file in files {
            call.libc.descriptors.drop_reference(file);
        }
    }
    result
}

/// The level, the type and the data of the control message that says where a datagram has arrived.
fn packet_information(socket: &Socket) -> Option<([i32; 2], Vec<u8>)> {
    let index = LOOPBACK_INDEX.to_le_bytes();
    match as_seen_in(socket.family, socket.name()) {
        _ if socket.transport != Transport::Datagrams => None,
        Endpoint::Internet(SocketAddr::V4(it))
            if socket.has_option(IPPROTO_IP, libc::IP_PKTINFO) =>
        {
            Some((
                [IPPROTO_IP, libc::IP_PKTINFO],
                [index, it.ip().octets(), it.ip().octets()].concat(),
            ))
        }
        Endpoint::Internet(SocketAddr::V6(it))
            if socket.has_option(IPPROTO_IPV6, libc::IPV6_RECVPKTINFO) =>
        {
            Some(([IPPROTO_IPV6, libc::IPV6_PKTINFO], [&it.ip().octets()[..], &index].concat()))
        }
        _ => None,
    }
}

fn recvmsg(call: &mut Call<'_>) -> Outcome {
    let (header, options) = (call.argument(1), call.int(2));
    let (vector, count) = load_range(call, header + VECTOR_OFFSET)?;
    let (buffers, name) = (buffers(call, vector, count)?, call.load(header, 8)?);
    let received = call.receive(call.int(0), &buffers, options)?;
    call.store_sized(&received.sender, name, header + 8)?;
    let socket = call.socket_argument()?;
    if FURTHER_CONTROLS.iter().any(|&(level, name)| socket.has_option(level, name)) {
        return unsupported("this kind of control message");
    }
    let (mut message, mut used) = (packet_information(socket), 0);
    for file in received.files {
        let descriptor =
            call.libc.descriptors.adopt(file, options & libc::MSG_CMSG_CLOEXEC != 0)?;
        message
            .get_or_insert(([SOL_SOCKET, libc::SCM_RIGHTS], Vec::new()))
            .1
            .extend(descriptor.to_le_bytes());
    }
    if let Some((kind, data)) = message {
        let ((control, room), length) =
            (load_range(call, header + CONTROL_OFFSET)?, CONTROL_HEADER + data.len() as u64);
        if control == 0 || room < length {
            return unsupported("a control message that does not fit");
        }
        call.store(control, 8, length)?;
        call.store_ints(control + 8, &kind)?;
        call.machine.memory.write(control + CONTROL_HEADER, &data)?;
        used = room.min(length.next_multiple_of(8));
    }
    call.store(header + CONTROL_OFFSET + 8, 8, used)?;
    call.store_ints(header + FLAGS_OFFSET, &[if received.is_truncated { MSG_TRUNC } else { 0 }])?;
    Ok(received.count)
}
