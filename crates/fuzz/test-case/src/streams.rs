// SPDX-License-Identifier: Apache-2.0
//! The nondeterministic values of a run, such as the results of `__VERIFIER_nondet_int()`.
//!
//! Each operation that chooses values has a *stream* of its own (Scharnowski et al., Hoedur, 2023), so
//! a change of the path does not shift the other values. Beyond the end of a stream, all values are 0.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Bytes, TestCase};

/// The fewest bytes of a buffer for which an equal number is taken to be its length.
const MIN_COUNTED_BYTES: u64 = 2;

/// Names a stream.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct StreamId {
    /// The index of the edge that chooses the values.
    pub edge: u32,
    /// Tells apart the buffers that one edge fills: a hash of the innermost calls, or for the
    /// contents of a new object, the number of objects that the edge has created before.
    pub context: u32,
}

/// What the values of a stream mean.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Source {
    /// Whether a library call fails, a signal arrives, or a device differs from its description.
    Fault,
    /// An unmodelled truth value without which the run does not go on.
    Assumed,
    /// Whether an interrupt handler runs.
    Interrupt,
    /// 0 or 1.
    Truth,
    /// The bytes of a buffer.
    Buffer,
    /// The contents of an uninitialised object, which most programs never read.
    Uninitialised,
    /// The bits of a floating-point number.
    Float,
    /// Any other integer.
    Number,
}

/// The values that one operation chooses, in their order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Stream {
    /// The operation.
    pub id: StreamId,
    /// What the values mean.
    pub source: Source,
    /// The size of each value in bytes, from 1 to 8.
    pub value_size: usize,
    /// The values, each with its lowest byte first.
    pub bytes: Bytes,
}

impl Stream {
    /// The value that starts at a byte `offset`, without sign extension; `None` beyond the end.
    pub fn value_at(&self, offset: usize) -> Option<u64> {
        let bytes = self.bytes.get(offset..offset + self.value_size)?;
        Some(bytes.iter().rev().fold(0, |value, &byte| value << 8 | u64::from(byte)))
    }

    /// Whether the values form one sequence of bytes, like the contents of a file.
    pub fn is_buffer(&self) -> bool {
        matches!(self.source, Source::Buffer | Source::Uninitialised)
    }
}

impl TestCase {
    /// The stream with a name, if the test case has one.
    pub fn stream(&self, id: StreamId) -> Option<&Stream> {
        let position = self.streams.binary_search_by_key(&id, |stream| stream.id).ok()?;
        Some(&self.streams[position])
    }

    /// Replaces the bytes of a stream. If the stream is a buffer, and the only number of another
    /// stream is its length with or without a terminator, then that number changes too.
    pub(crate) fn set_stream(&mut self, id: StreamId, bytes: &[u8]) {
        let Some(old) = self.stream(id) else { return };
        let (old_length, new_length) = (old.bytes.len() as u64, bytes.len() as u64);
        let is_resized =
            old.is_buffer() && old_length >= MIN_COUNTED_BYTES && old_length != new_length;
        for stream in Arc::make_mut(&mut self.streams) {
            if stream.id == id {
                stream.bytes = bytes.into();
            } else if is_resized
                && matches!(stream.source, Source::Number | Source::Buffer)
                && stream.bytes.len() == stream.value_size
                && let Some(number) = stream.value_at(0)
                && let Some(terminator @ 0..=1) = old_length.checked_sub(number)
            {
                let length = new_length.saturating_sub(terminator);
                stream.bytes = length.to_le_bytes()[..stream.value_size].into();
            }
        }
    }
}
