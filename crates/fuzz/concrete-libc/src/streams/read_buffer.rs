// SPDX-License-Identifier: Apache-2.0
//! The bytes that a stream has read ahead, or that `ungetc` has pushed back.
//!
//! A call may need several reads of the descriptor, and may be repeated between them. So the buffer
//! collects their bytes until the call takes all that it needs at once. Afterwards it holds what
//! glibc's would: the rest of the latest read.

use std::borrow::Cow;

use cfa_vm::InputId;

use crate::file_system::FileSystem;

/// The input of the test case that a byte belongs to, and its offset in it.
pub(crate) type Origin = Option<(InputId, usize)>;

#[derive(Clone, Default)]
pub(super) struct ReadBuffer {
    /// The file of the test case to which the positions below refer; `None` if they refer to `copy`.
    part: Option<InputId>,
    copy: Vec<u8>,
    /// The positions in `copy` at which the bytes from one origin start.
    origins: Vec<(usize, Origin)>,
    /// Where the latest read has started and ended, and the next byte.
    start: usize,
    end: usize,
    next: usize,
    /// The least position to which `ungetc` moves back.
    floor: usize,
    /// The bytes that `ungetc` has put aside, of which the last is next. `None` once a later one is taken.
    pushed: Option<Vec<u8>>,
}

impl ReadBuffer {
    #[inline]
    fn source<'a>(&'a self, files: &'a FileSystem) -> &'a [u8] {
        self.part.map_or(&self.copy, |part| files.input(part))
    }

    /// The bytes after the pushed ones.
    #[inline]
    pub(super) fn unread<'a>(&'a self, files: &'a FileSystem) -> &'a [u8] {
        let source = self.source(files);
        source.get(self.next..self.end.min(source.len())).unwrap_or_default()
    }

    /// All bytes that have not been taken.
    #[inline]
    pub(super) fn bytes<'a>(&'a self, files: &'a FileSystem) -> Cow<'a, [u8]> {
        match &self.pushed {
            Some(pushed) if !pushed.is_empty() => {
                pushed.iter().rev().chain(self.unread(files)).copied().collect()
            }
            _ => self.unread(files).into(),
        }
    }

    /// The number of [pushed](Self::pushed) bytes, if `ungetc` has put any aside since the latest other one was taken.
    #[inline]
    pub(super) fn pushed_count(&self) -> Option<usize> {
        self.pushed.as_ref().map(Vec::len)
    }

    /// The number of bytes by which the descriptor is ahead of the stream.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.pushed_count().unwrap_or(0) + self.end - self.next
    }

    /// The number of bytes of the latest read, and of those among them that have been taken.
    pub(super) fn block(&self) -> (usize, usize) {
        (self.end - self.start, self.next.saturating_sub(self.start))
    }

    /// Whether the buffer holds no bytes, not even taken ones.
    pub(super) fn is_blank(&self) -> bool {
        self.floor == self.end
    }

    /// Moves to an `offset` within the latest read.
    pub(super) fn move_to(&mut self, offset: usize) {
        (self.floor, self.next) = (self.start, self.start + offset);
    }

    pub(super) fn drop_pushed(&mut self) {
        self.pushed = None;
    }

    /// Drops the pushed bytes, but not the knowledge that there have been some.
    pub(super) fn empty_pushed(&mut self) {
        self.pushed.iter_mut().for_each(Vec::clear);
    }

    pub(super) fn drop_unread(&mut self) {
        self.end = self.next;
        self.start = self.start.min(self.end);
    }

    /// Forgets which bytes the latest read has brought, as if they had bypassed the buffer.
    pub(super) fn forget_block(&mut self) {
        (self.start, self.floor) = (self.end, self.end);
    }

    pub(super) fn clear(&mut self) {
        self.drop_pushed();
        self.drop_unread();
        self.forget_block();
    }

    /// Starts a further read, whose bytes will be [appended](Self::append).
    pub(super) fn begin_read(&mut self) {
        if self.part.is_none() && self.next > 0 {
            let taken = std::mem::take(&mut self.next);
            self.origins = self.origins_from(taken);
            self.copy.truncate(self.end);
            self.copy.drain(..taken);
            self.end -= taken;
        }
        self.forget_block();
    }

    /// The origins from a position on, with positions that are relative to it.
    fn origins_from(&self, position: usize) -> Vec<(usize, Origin)> {
        let later = self.origins.iter().filter(|it| position < it.0 && it.0 < self.end);
        let first = (0, self.origin(position).0);
        [first].into_iter().chain(later.map(|&(at, origin)| (at - position, origin))).collect()
    }

    /// Appends `count` bytes from an `offset` of a file of the test case. They are not copied if possible.
    pub(super) fn append_part(
        &mut self,
        files: &FileSystem,
        (part, offset): (InputId, usize),
        count: usize,
    ) {
        if self.next == self.end {
            (self.part, self.next, self.end) = (Some(part), offset, offset);
            self.forget_block();
        }
        if self.part == Some(part) && self.end == offset {
            self.end += count;
        } else if count > 0 {
            self.append(files, &files.input(part)[offset..][..count], Some((part, offset)));
        }
    }

    pub(super) fn append(&mut self, files: &FileSystem, bytes: &[u8], origin: Origin) {
        if let Some(part) = self.part {
            (self.copy, self.origins) =
                (self.unread(files).into(), vec![(0, Some((part, self.next)))]);
            (self.part, self.next, self.end) = (None, 0, self.copy.len());
            self.forget_block();
        }
        self.copy.truncate(self.end);
        if self.origin(self.end).0 != origin {
            let end = self.end;
            self.origins.retain(|it| it.0 < end);
            self.origins.push((end, origin));
        }
        self.copy.extend_from_slice(bytes);
        self.end = self.copy.len();
    }

    /// The origin of the byte at a position, and the position at which another origin starts.
    #[inline]
    fn origin(&self, position: usize) -> (Origin, usize) {
        if let Some(part) = self.part {
            return (Some((part, position)), usize::MAX);
        }
        let later = self.origins.partition_point(|it| it.0 <= position);
        let (start, origin) = self.origins[..later].last().copied().unwrap_or_default();
        let end = self.origins.get(later).map_or(usize::MAX, |it| it.0);
        (origin.map(|(input, offset)| (input, offset + position - start)), end)
    }

    /// Takes the next byte that has been put aside.
    #[inline]
    pub(super) fn take_pushed(&mut self) -> Option<u8> {
        self.pushed.as_mut()?.pop()
    }

    /// Takes at most `limit` of the [unread](Self::unread) bytes, which have one origin.
    #[inline]
    pub(super) fn take<'a>(
        &'a mut self,
        files: &'a FileSystem,
        limit: usize,
    ) -> (&'a [u8], Origin) {
        let (start, (origin, end)) = (self.next, self.origin(self.next));
        self.next += self.unread(files).len().min(limit).min(end - start);
        self.drop_pushed();
        (self.source(files).get(start..self.next).unwrap_or_default(), origin)
    }

    /// Takes `count` bytes, which the buffer has.
    pub(super) fn skip(&mut self, count: usize) {
        let pushed = self.pushed_count().unwrap_or(0);
        if count > pushed {
            self.drop_pushed();
            self.next += count - pushed;
        } else if let Some(bytes) = &mut self.pushed {
            bytes.truncate(pushed - count);
        }
    }

    /// Implements `ungetc`.
    pub(super) fn push(&mut self, files: &FileSystem, byte: u8) {
        if self.pushed.is_none() {
            if self.next > self.floor && self.source(files).get(self.next - 1) == Some(&byte) {
                self.next -= 1;
                return;
            }
            self.floor = self.next;
        }
        self.pushed.get_or_insert_default().push(byte);
    }

    /// Adds numbers that determine, with the position of the descriptor, which bytes come next.
    pub(super) fn describe(&self, files: &FileSystem, state: &mut Vec<u64>) {
        state.extend([self.len(), self.unread(files).len(), self.next].map(|it| it as u64));
        state.extend(self.pushed.iter().flatten().copied().map(u64::from));
        if self.part.is_none() {
            state.extend(self.unread(files).iter().copied().map(u64::from));
        }
    }
}
