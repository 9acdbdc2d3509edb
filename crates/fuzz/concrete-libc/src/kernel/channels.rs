// SPDX-License-Identifier: Apache-2.0
//! Special files, which have a queue of bytes or a state in place of contents; pipes.

use std::collections::VecDeque;

use cfa_vm::{Address, Event, InputId, ThreadId};
use libc::{EAGAIN, EBADF, EINVAL, EPIPE};
use test_case::{Endpoint, Transport};

use super::Kernel;
use super::events::Counter;
use super::processes::ProcessId;
use super::sockets::{Link, SocketId};
use super::timers::Timer;
use super::waiting::OnSignal;
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::descriptors::{Unread, WORKING_DIRECTORY, flags};
use crate::file_system::{Node, NodeKind};
use crate::library::{Definition, Libc, function};

/// The bytes that a pipe holds, and those that a socket holds.
pub(crate) const PIPE_CAPACITY: usize = 1 << 16;
pub(super) const SOCKET_CAPACITY: usize = 212_992;
/// The flags that a special file may be created with.
pub(super) const CREATION_FLAGS: i32 = flags::NON_BLOCKING | flags::CLOSE_ON_EXEC;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("pipe", |call| pipe(call, 0)).may_fail(libc::EMFILE),
    function("pipe2", |call| pipe(call, call.int(1))).may_fail(libc::EMFILE),
    function("mkfifo", |call| mkfifo(call, WORKING_DIRECTORY, 0)),
    function("mkfifoat", |call| mkfifo(call, call.int(0), 1)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct QueueId(usize);

/// What a special file is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Special {
    Pipe(QueueId),
    Socket(SocketId),
    /// The terminal, with the keys that have been typed.
    Terminal(QueueId),
    Counter(Counter),
    Timer(Timer),
    /// A `signalfd` with its set of signals.
    Signals(u64),
    /// An instance of `epoll`, with its position in [`Kernel::pollers`].
    Poller(usize),
}

impl Special {
    /// The bits for the type in `st_mode`.
    pub(crate) fn format(self) -> u32 {
        match self {
            Self::Pipe(_) => libc::S_IFIFO,
            Self::Socket(_) => libc::S_IFSOCK,
            Self::Terminal(_) => libc::S_IFCHR,
            Self::Counter(_) | Self::Timer(_) | Self::Signals(_) | Self::Poller(_) => 0,
        }
    }
}

/// Bytes that have been put into a queue together.
#[derive(Clone, Default)]
pub(super) struct Packet {
    pub(super) length: usize,
    /// The input of the test case that the bytes belong to, and their offset in it.
    pub(super) origin: Option<(InputId, usize)>,
    pub(super) sender: Option<Endpoint>,
    /// The open files that are passed along.
    pub(super) files: Vec<usize>,
    /// Who may be waiting until the bytes fit.
    pub(super) writer: Option<(ProcessId, ThreadId)>,
}

/// The bytes on their way to a reader.
#[derive(Clone, Default)]
pub(super) struct Queue {
    bytes: Vec<u8>,
    /// The position of the first unread byte.
    start: usize,
    pub(super) packets: VecDeque<Packet>,
    capacity: usize,
    /// The number of unread bytes that a waiting reader would already have in its own buffer.
    claimed: usize,
    /// Whether the sender has said that nothing follows.
    pub(super) is_ended: bool,
    /// Whether another program takes all bytes at once.
    pub(super) is_drained: bool,
    /// The open files from this index on have seen no writer leave a named pipe, and thus no hang-up.
    pub(super) first_unaware_file: usize,
    /// How often something has arrived, and how often a full queue has been read.
    pub(super) arrivals: u64,
    pub(super) reliefs: u64,
}

impl Queue {
    pub(super) fn unread(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    /// The number of further bytes that fit; `None` if a writer waits with bytes that do not.
    pub(super) fn room(&self) -> Option<usize> {
        (self.capacity + self.claimed).checked_sub(self.unread().len())
    }

    /// Lets `count` further bytes fit.
    pub(super) fn widen(&mut self, count: usize) {
        self.claimed =
            self.claimed.max((self.unread().len() + count).saturating_sub(self.capacity));
    }

    /// The number of bytes with which writers wait.
    fn excess(&self) -> usize {
        self.unread().len().saturating_sub(self.capacity + self.claimed)
    }

    pub(super) fn is_full(&self) -> bool {
        self.room().is_none_or(|room| room < libc::PIPE_BUF)
    }
}

impl Kernel {
    pub(super) fn new_queue(&mut self, capacity: usize) -> QueueId {
        self.queues.push(Queue { capacity, ..Queue::default() });
        QueueId(self.queues.len() - 1)
    }

    pub(super) fn queue(&mut self, id: QueueId) -> &mut Queue {
        &mut self.queues[id.0]
    }

    /// The queue from which a special file is read.
    pub(super) fn incoming(&mut self, special: Special) -> Option<QueueId> {
        match special {
            Special::Pipe(queue) | Special::Terminal(queue) => Some(queue),
            Special::Socket(id) => Some(self.socket(id).incoming),
            Special::Counter(_) | Special::Timer(_) | Special::Signals(_) | Special::Poller(_) => {
                None
            }
        }
    }

    /// The queue to which a special file is written, if the program has its other end.
    pub(super) fn outgoing(&mut self, special: Special) -> Option<QueueId> {
        match special {
            Special::Pipe(queue) => Some(queue),
            Special::Socket(id) if let Link::Inside(other) = self.socket(id).link => {
                Some(self.socket(other).incoming)
            }
            _ => None,
        }
    }

    pub(super) fn push(&mut self, id: QueueId, bytes: &[u8], packet: Packet) {
        self.changes += 1;
        let queue = self.queue(id);
        if !queue.is_drained {
            queue.arrivals += 1;
            queue.bytes.extend_from_slice(bytes);
            queue.packets.push_back(Packet { length: bytes.len(), ..packet });
        }
    }

    /// Takes back the last `count` bytes, with which a `writer` has waited in vain.
    fn withdraw(
        &mut self,
        id: QueueId,
        count: usize,
        writer: Option<(ProcessId, ThreadId)>,
    ) -> Outcome<()> {
        self.changes += 1;
        let queue = self.queue(id);
        let is_own = |it: &&mut Packet| it.writer == writer && it.length >= count;
        let Some(packet) = queue.packets.back_mut().filter(is_own) else {
            return unsupported("a write that is interrupted while another one waits");
        };
        packet.length -= count;
        queue.packets.pop_back_if(|it| it.length == 0);
        queue.bytes.truncate(queue.bytes.len() - count);
        Ok(())
    }

    pub(super) fn end_queue(&mut self, id: QueueId) {
        self.changes += 1;
        self.queue(id).is_ended = true;
        self.queue(id).arrivals += 1;
    }

    /// Removes at most `count` bytes from a queue, or else an empty packet.
    pub(super) fn consume(&mut self, id: QueueId, mut count: usize) {
        self.changes += 1;
        let queue = self.queue(id);
        queue.reliefs += u64::from(queue.is_full());
        queue.claimed = queue.claimed.saturating_sub(count);
        while let Some(packet) = queue.packets.front_mut() {
            let taken = count.min(packet.length);
            packet.origin = packet.origin.map(|(input, offset)| (input, offset + taken));
            packet.length -= taken;
            queue.start += taken;
            count -= taken;
            if packet.length == 0 {
                queue.packets.pop_front();
            }
            if count == 0 {
                break;
            }
        }
        if 2 * queue.start > queue.bytes.len() {
            queue.bytes.drain(..std::mem::take(&mut queue.start));
        }
    }

    /// The result of `FIONREAD`: the size of the next datagram, or else all unread bytes.
    pub(crate) fn count_unread(&mut self, special: Special) -> Result<usize, Errno> {
        let queue = self.incoming(special).ok_or(Errno(libc::ENOTTY))?;
        if let Special::Socket(id) = special {
            if let Link::Listening(_) = self.socket(id).link {
                return Err(Errno(EINVAL));
            } else if self.socket(id).transport == Transport::Datagrams {
                return Ok(self.queue(queue).packets.front().map_or(0, |it| it.length));
            }
        }
        Ok(self.queue(queue).unread().len())
    }

    /// The bytes that can be read from a special file at once.
    pub(crate) fn unread(&mut self, special: Special) -> Result<Unread<'_>, Errno> {
        let id = self.incoming(special).ok_or(Errno(EINVAL))?;
        let queue = self.queue(id);
        Ok(Unread { bytes: queue.unread(), input: queue.packets.front().and_then(|it| it.origin) })
    }
}

impl Libc {
    /// The special file that a descriptor is open on, if it is.
    #[inline]
    pub(crate) fn special(&self, descriptor: i32) -> Option<Special> {
        if !self.kernel.is_active() {
            return None;
        }
        let NodeKind::Special(special) =
            self.files.nodes[self.descriptors.node_of(descriptor)?.0].kind
        else {
            return None;
        };
        Some(special)
    }

    /// Opens a new special file for reading and writing, with some of the [`CREATION_FLAGS`].
    pub(super) fn open_special(&mut self, special: Special, mode: i32) -> Outcome {
        if mode & !CREATION_FLAGS != 0 {
            return error(EINVAL);
        }
        self.activate();
        let permissions = if let Special::Socket(_) = special { 0o777 } else { 0o600 };
        let node = self.files.add(Node::new(NodeKind::Special(special), &[], permissions));
        Ok(self.descriptors.add(node, mode | flags::READ_WRITE)? as u64)
    }

    /// Returns the descriptors for reading and for writing of a new pipe.
    pub(super) fn open_pipe(&mut self, mode: i32) -> Result<[i32; 2], Errno> {
        self.activate();
        let queue = self.kernel.new_queue(PIPE_CAPACITY);
        self.kernel.queue(queue).first_unaware_file = usize::MAX;
        let kind = NodeKind::Special(Special::Pipe(queue));
        let node = self.files.add(Node::new(kind, &[], 0o600));
        let reading = self.descriptors.add(node, mode | flags::READ_ONLY)?;
        let writing = self.descriptors.add(node, mode | flags::WRITE_ONLY);
        Ok([reading, writing.inspect_err(|_| _ = self.descriptors.close(reading))?])
    }

    /// Whether a pipe is open for some `access`.
    pub(crate) fn has_pipe_end(&self, queue: QueueId, access: i32) -> bool {
        self.descriptors.files.iter().rev().any(|file| {
            file.references > 0
                && [access, flags::READ_WRITE].contains(&(file.flags & flags::ACCESS_MODE))
                && self.files.nodes[file.node.0].kind == NodeKind::Special(Special::Pipe(queue))
        })
    }

    /// Completes the closing of an open `file` on a pipe. The unread bytes go with the last one.
    fn close_pipe_end(&mut self, id: QueueId, file: usize) {
        if self.descriptors.files[file].flags & flags::ACCESS_MODE != flags::READ_ONLY {
            let queue = self.kernel.queue(id);
            queue.first_unaware_file = queue.first_unaware_file.max(self.descriptors.files.len());
        }
        if !self.has_pipe_end(id, flags::READ_ONLY) && !self.has_pipe_end(id, flags::WRITE_ONLY) {
            self.kernel.consume(id, usize::MAX);
        }
    }

    /// Completes the closing of a descriptor of the open `file`.
    pub(super) fn release(&mut self, file: usize) {
        let (node, references) =
            (self.descriptors.files[file].node, self.descriptors.files[file].references);
        self.kernel.changes += 1;
        self.kernel.locks.retain(|lock| (lock.node, lock.owner) != (node, self.task.id));
        match (references, self.files.node(node).kind) {
            (0, NodeKind::Special(Special::Socket(id))) => self.kernel.close_socket(id),
            (0, NodeKind::Special(Special::Pipe(id))) => self.close_pipe_end(id, file),
            _ => {}
        }
    }

    /// Moves past `count` of the [unread](Self::unread) bytes.
    #[inline]
    pub(crate) fn advance(&mut self, descriptor: i32, count: usize) -> Result<(), Errno> {
        match self.special(descriptor).and_then(|it| self.kernel.incoming(it)) {
            Some(queue) => self.kernel.consume(queue, count),
            None => self.descriptors.file(descriptor)?.position += count,
        }
        Ok(())
    }

    /// How long a read from a descriptor waits, given the `options` of `recv`.
    pub(super) fn patience(&mut self, descriptor: i32, options: i32) -> Result<Option<u64>, Errno> {
        self.timeout(descriptor, options, libc::SO_RCVTIMEO)
    }

    /// How long a transfer waits, given its `options` and the `name` of its timeout on a socket.
    pub(super) fn timeout(
        &mut self,
        descriptor: i32,
        options: i32,
        name: i32,
    ) -> Result<Option<u64>, Errno> {
        if self.descriptors.file(descriptor)?.flags & flags::NON_BLOCKING != 0
            || options & libc::MSG_DONTWAIT != 0
        {
            return Ok(Some(0));
        }
        let Some(Special::Socket(id)) = self.special(descriptor) else { return Ok(None) };
        Ok(self.kernel.socket(id).timeout(name))
    }
}

impl Call<'_> {
    /// Opens a path, and waits for the other end if it is a named pipe.
    pub(crate) fn open_and_wait(
        &mut self,
        directory: i32,
        name: &[u8],
        mode: i32,
        permissions: u32,
    ) -> Outcome {
        let open = |call: &mut Self| Ok(call.libc.open(directory, name, mode, permissions)? as u64);
        self.once_then(open, |call, descriptor| {
            if let Some(Special::Pipe(queue)) = call.libc.special(descriptor as i32)
                && mode & (flags::NON_BLOCKING | flags::PATH) == 0
                && let Some(node) = call.libc.descriptors.node_of(descriptor as i32)
                && call.libc.files.node(node).is_named()
            {
                let other = if mode & flags::ACCESS_MODE == flags::READ_ONLY {
                    flags::WRITE_ONLY
                } else {
                    flags::READ_ONLY
                };
                let waited = call.wait_until(None, OnSignal::Restart, |call| {
                    Ok(call.libc.has_pipe_end(queue, other)
                        || !call.libc.kernel.queue(queue).packets.is_empty())
                });
                if let Err(Error::Errno(_)) = waited {
                    call.libc.descriptors.close(descriptor as i32)?;
                }
                waited?;
            }
            Ok(descriptor)
        })
    }

    /// Waits until the unread bytes of a special file are enough, or no more will come. `options` are those of `recv`.
    pub(crate) fn await_bytes(
        &mut self,
        descriptor: i32,
        special: Special,
        options: i32,
        is_enough: &dyn Fn(&[u8]) -> bool,
    ) -> Outcome<()> {
        self.libc.unread(descriptor)?;
        let id = self.libc.kernel.incoming(special).ok_or(Errno(EINVAL))?;
        let patience = self.libc.patience(descriptor, options)?;
        let timeout = patience.or(self.libc.kernel.key_timeout(special));
        let is_ready = self.wait_until(timeout, OnSignal::of_transfer(patience), |call| {
            let kernel = &mut call.libc.kernel;
            let queue = kernel.queue(id);
            if !queue.packets.is_empty() && is_enough(queue.unread()) {
                return Ok(true);
            } else if queue.is_full() {
                queue.claimed = queue.unread().len();
                kernel.changes += 1;
                call.settle();
            }
            let has_ended = match special {
                Special::Pipe(_) => !call.libc.has_pipe_end(id, flags::WRITE_ONLY),
                Special::Socket(socket) => call.libc.kernel.has_input_ended(socket)?,
                _ => call.libc.kernel.queue(id).is_ended,
            };
            if !has_ended {
                call.libc.kernel.await_peer(special);
            }
            Ok(has_ended)
        })?;
        if is_ready || patience.is_none() { Ok(()) } else { error(EAGAIN) }
    }

    /// Copies at most `limit` unread bytes of a queue into `buffers`, and returns their number.
    pub(super) fn copy_out(
        &mut self,
        id: QueueId,
        buffers: &[(Address, u64)],
        limit: usize,
    ) -> Outcome<usize> {
        let (queue, mut count) = (self.libc.kernel.queue(id), 0);
        let bytes = &queue.unread()[..limit.min(queue.unread().len())];
        for &(address, size) in buffers {
            let end = count + (size as usize).min(bytes.len() - count);
            self.machine.memory.write(address, &bytes[count..end])?;
            let mut start = 0;
            for packet in &queue.packets {
                if start > end {
                    break;
                }
                let (low, high) = (start.max(count), end.min(start + packet.length));
                if let Some((input, offset)) = packet.origin.filter(|_| low <= high) {
                    let (offset, skipped) = (offset + low - start, (low - count) as u64);
                    self.machine.notify(Event::Read {
                        input,
                        offset,
                        bytes: &bytes[low..high],
                        to: address + skipped,
                    });
                    self.machine.notify(Event::Requested {
                        input,
                        end: (size - skipped).saturating_add(offset as u64),
                    });
                }
                start += packet.length;
            }
            count = end;
        }
        Ok(count)
    }

    /// Reads the bytes that a special file has now, and returns their number.
    fn take_queued(&mut self, special: Special, buffers: &[(Address, u64)]) -> Outcome {
        let queue = self.libc.kernel.incoming(special).ok_or(Errno(EINVAL))?;
        let count = self.copy_out(queue, buffers, usize::MAX)?;
        if count > 0 {
            self.libc.kernel.consume(queue, count);
        }
        Ok(count as u64)
    }

    /// Implements `readv` on a special file.
    pub(crate) fn read_special(
        &mut self,
        descriptor: i32,
        special: Special,
        buffers: &[(Address, u64)],
    ) -> Outcome {
        let Some(&(to, size)) = buffers.iter().find(|(_, size)| *size > 0) else { return Ok(0) };
        match special {
            Special::Socket(_) => Ok(self.receive(descriptor, buffers, 0)?.count),
            Special::Pipe(_) | Special::Terminal(_) => {
                let least = self.libc.kernel.least_keys(special).min(size as usize);
                self.await_bytes(descriptor, special, 0, &|bytes| bytes.len() >= least)?;
                self.libc.kernel.pass_end(special);
                self.take_queued(special, buffers)
            }
            Special::Counter(_) | Special::Timer(_) | Special::Signals(_) => {
                self.read_event(descriptor, to, size)
            }
            Special::Poller(_) => error(EINVAL),
        }
    }

    /// Implements `write` on any descriptor, and returns the number of bytes written.
    pub(crate) fn write(&mut self, descriptor: i32, bytes: &[u8]) -> Outcome {
        match self.libc.special(descriptor) {
            None | Some(Special::Terminal(_)) => {
                self.libc.write(descriptor, bytes).map(|()| bytes.len() as u64)
            }
            Some(Special::Pipe(queue)) => {
                if self.libc.descriptors.file(descriptor)?.flags & flags::ACCESS_MODE
                    == flags::READ_ONLY
                {
                    return error(EBADF);
                }
                let has_reader = |libc: &mut Libc| libc.has_pipe_end(queue, flags::READ_ONLY);
                self.enqueue(descriptor, queue, bytes, Packet::default(), 0, &has_reader)
            }
            Some(Special::Socket(_)) => self.send(descriptor, bytes, 0, None, Vec::new()),
            Some(Special::Counter(counter)) => self.add_to_counter(descriptor, counter, bytes),
            Some(Special::Timer(_) | Special::Signals(_) | Special::Poller(_)) => error(EINVAL),
        }
    }

    /// Appends a stream's `bytes` to a queue, and waits until they fit. `options` are those of `send`.
    pub(super) fn enqueue(
        &mut self,
        descriptor: i32,
        queue: QueueId,
        bytes: &[u8],
        packet: Packet,
        options: i32,
        has_reader: &dyn Fn(&mut Libc) -> bool,
    ) -> Outcome {
        if bytes.is_empty() {
            return Ok(0);
        }
        let timeout = self.libc.timeout(descriptor, options, libc::SO_SNDTIMEO)?;
        let (may_wait, writer) =
            (timeout != Some(0), Some((self.libc.task.id, self.machine.thread())));
        let is_atomic = bytes.len() <= libc::PIPE_BUF;
        let append = |call: &mut Self| {
            let least = if is_atomic { bytes.len() } else { 1 };
            let fits = |call: &mut Self| Ok(call.libc.kernel.queue(queue).room() >= Some(least));
            if !has_reader(call.libc) {
                return call.break_pipe(options);
            } else if !may_wait && !call.wait_until(Some(0), OnSignal::Continue, fits)? {
                return error(EAGAIN);
            }
            let room = call.libc.kernel.queue(queue).room().filter(|_| !may_wait);
            let count = bytes.len().min(room.unwrap_or(usize::MAX));
            call.libc.kernel.push(queue, &bytes[..count], Packet { writer, ..packet });
            Ok(count as u64)
        };
        self.once_then(append, |call, count| {
            let fits = |call: &mut Self| call.libc.kernel.queue(queue).room().is_some();
            // A long write that cannot go on reports the part that has fitted.
            let written = |call: &mut Self| match is_atomic {
                true => 0,
                false => count.saturating_sub(call.libc.kernel.queue(queue).excess() as u64),
            };
            let on_signal =
                if written(call) > 0 { OnSignal::Fail } else { OnSignal::of_transfer(timeout) };
            let waited = call
                .wait_until(timeout, on_signal, |call| Ok(fits(call) || !has_reader(call.libc)));
            let failure = match waited {
                Err(Error::Errno(errno)) => Some(errno),
                waited => (!waited?).then_some(Errno(EAGAIN)),
            };
            let written = written(call);
            if fits(call) {
                return Ok(count);
            } else if let Some(errno) = failure {
                call.libc.kernel.withdraw(queue, (count - written) as usize, writer)?;
                return if written == 0 { Err(errno.into()) } else { Ok(written) };
            } else if written == 0 {
                return call.break_pipe(options);
            } else if let Some(Special::Pipe(_)) = call.libc.special(descriptor) {
                crate::signals::raise(call, libc::SIGPIPE)?;
            }
            Ok(written)
        })
    }

    /// Fails a write that nobody can read.
    pub(super) fn break_pipe(&mut self, options: i32) -> Outcome {
        if options & libc::MSG_NOSIGNAL == 0 {
            crate::signals::raise(self, libc::SIGPIPE)?;
        }
        error(EPIPE)
    }
}

fn pipe(call: &mut Call<'_>, mode: i32) -> Outcome {
    if mode & !CREATION_FLAGS != 0 {
        return crate::call::unsupported("this flag of 'pipe2'");
    }
    let [reading, writing] = call.libc.open_pipe(mode)?;
    Ok(call.store(call.argument(0), 8, reading as u64 | (writing as u64) << 32).map(|()| 0)?)
}

pub(crate) fn mkfifo(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    call.libc.activate();
    let kind = NodeKind::Special(Special::Pipe(call.libc.kernel.new_queue(PIPE_CAPACITY)));
    crate::paths::create(
        call,
        directory,
        position,
        Node::new(kind, &[], call.argument(position + 1) as u32),
    )
}
