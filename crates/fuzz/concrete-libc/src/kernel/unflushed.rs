// SPDX-License-Identifier: Apache-2.0
//! The bytes in a pipe or a socket that glibc would still keep in the buffer of a stream.
//!
//! After `fputs("ab", f); sleep(1); fputs("cd", f); fclose(f);` a real reader gets four bytes at
//! once. Our streams have no buffers, so the reader would get two. Such a read ends the run.

use cfa_vm::Address;

use super::Kernel;
use super::channels::QueueId;
use super::processes::ProcessId;
use crate::library::Libc;

/// The size in bytes of glibc's buffer for a stream on a pipe or a socket.
const BUFFER_SIZE: u64 = 4096;

/// What a fully buffered stream has written since its last flush.
#[derive(Clone)]
pub(super) struct Unflushed {
    process: ProcessId,
    stream: Address,
    queue: QueueId,
    length: u64,
}

impl Kernel {
    /// Whether a stream has written to `queue`, and glibc would have passed on none of the bytes.
    pub(super) fn awaits_flush(&self, queue: QueueId) -> bool {
        self.unflushed.iter().any(|it| it.queue == queue && (1..BUFFER_SIZE).contains(&it.length))
    }
}

impl Libc {
    /// Records that a fully buffered `stream` writes `length` bytes to its `descriptor`.
    pub(crate) fn note_buffered_write(&mut self, stream: Address, descriptor: i32, length: u64) {
        let Some(queue) = self.special(descriptor).and_then(|it| self.kernel.outgoing(it)) else {
            return;
        };
        let process = self.task.id;
        let records = &mut self.kernel.unflushed;
        match records.iter_mut().find(|it| it.process == process && it.stream == stream) {
            Some(record) => record.length = record.length.saturating_add(length),
            None => records.push(Unflushed { process, stream, queue, length }),
        }
    }

    /// Records that the running process flushes `stream`.
    pub(crate) fn note_flush(&mut self, stream: Address) {
        self.kernel.unflushed.retain(|it| it.process != self.task.id || it.stream != stream);
    }

    /// Records that the running process flushes all its streams, or ends.
    pub(crate) fn note_flush_of_all_streams(&mut self) {
        self.kernel.unflushed.retain(|it| it.process != self.task.id);
    }
}
