// SPDX-License-Identifier: Apache-2.0
//! What the buffers of streams need from pipes, sockets and the terminal.

use super::channels::Special;
use super::sockets::Link;
use crate::call::{Call, Outcome, unsupported};
use crate::descriptors::flags;
use crate::library::Libc;
use crate::streams::Origin;

impl Libc {
    /// Lets a write of `count` bytes to a descriptor succeed at once, if it would wait for room.
    pub(crate) fn make_room(&mut self, descriptor: i32, count: usize) {
        if let Some(queue) = self.special(descriptor).and_then(|it| self.kernel.outgoing(it))
            && self.descriptors.file(descriptor).is_ok_and(|it| it.flags & flags::NON_BLOCKING == 0)
        {
            self.kernel.queue(queue).widen(count);
        }
    }

    /// Whether a descriptor is connected to a peer of the test case by a stream of bytes.
    pub(crate) fn leads_outside(&mut self, descriptor: i32) -> bool {
        let Some(Special::Socket(id)) = self.special(descriptor) else { return false };
        self.kernel.socket(id).link == Link::Outside && !self.keeps_boundaries(descriptor)
    }

    /// Whether the next bytes of a descriptor come from a peer or from another program, which may
    /// have written them in any pieces.
    pub(crate) fn has_outside_writer(&mut self, descriptor: i32) -> bool {
        match self.special(descriptor) {
            Some(Special::Pipe(id)) => {
                self.kernel.queue(id).packets.front().is_some_and(|it| it.origin.is_some())
            }
            _ => self.leads_outside(descriptor),
        }
    }
}

impl Call<'_> {
    /// Implements a `read` of at most `size` bytes from a special file into the buffer of a stream.
    pub(crate) fn read_packets(
        &mut self,
        descriptor: i32,
        special: Special,
        size: usize,
    ) -> Outcome<Vec<(Vec<u8>, Origin)>> {
        let Some(id) = self.libc.kernel.incoming(special) else {
            return unsupported("a stream that reads events");
        };
        let least = self.libc.kernel.least_keys(special).min(size);
        let is_message = self.libc.keeps_boundaries(descriptor);
        self.await_bytes(descriptor, special, 0, &|bytes| is_message || bytes.len() >= least)?;
        self.libc.kernel.pass_end(special);
        // A signal no longer ends the call before it has had an effect.
        self.libc.interruptible = None;
        let (queue, mut pieces, mut count) = (self.libc.kernel.queue(id), Vec::new(), 0);
        for packet in queue.packets.iter().take(if is_message { 1 } else { usize::MAX }) {
            if count == size {
                break;
            } else if !packet.files.is_empty() {
                return unsupported("a stream that receives descriptors");
            }
            let length = packet.length.min(size - count);
            pieces.push((queue.unread()[count..][..length].to_vec(), packet.origin));
            count += if is_message { packet.length } else { length };
        }
        if !pieces.is_empty() {
            self.libc.kernel.consume(id, count);
        }
        Ok(pieces)
    }
}
