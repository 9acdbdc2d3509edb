// SPDX-License-Identifier: Apache-2.0
//! `<argz.h>` and `<envz.h>`: a vector is a series of terminated strings, with its size in bytes.
//!
//! As in glibc, the last string is read up to its terminator even if that lies beyond the size.

use cfa_vm::Address;

use crate::call::{Call, Outcome, error, returning_errno};
use crate::library::{Definition, function};
use crate::strings::UNBOUNDED;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("argz_next __argz_next", |call| {
        let [start, size, mut entry] = call.arguments();
        if entry == 0 {
            return Ok(if size == 0 { 0 } else { start });
        }
        let end = start.wrapping_add(size);
        if entry < end {
            entry += call.length(entry, UNBOUNDED)? + 1;
        }
        Ok(if entry < end { entry } else { 0 })
    })
    .repeatable(),
    function("argz_count __argz_count", |call| {
        Ok(Vector::given(call, 0).entries(call)?.len() as u64)
    })
    .repeatable(),
    function("argz_extract", |call| {
        let mut entries = Vector::given(call, 0).entries(call)?;
        entries.push(0);
        Ok(call.store_words(call.argument(2), &entries).map(|()| 0)?)
    }),
    function("argz_stringify __argz_stringify", |call| {
        let [start, size, separator] = call.arguments();
        for position in 1..size {
            if call.load(start + position - 1, 1)? == 0 {
                call.store(start + position - 1, 1, separator)?;
            }
        }
        Ok(0)
    }),
    function("argz_create", |call| {
        let (mut list, mut bytes) = (call.argument(0), Vec::new());
        while let string @ 1.. = call.load(list, 8)? {
            bytes.extend_from_slice(call.string(string)?);
            bytes.push(0);
            list += 8;
        }
        returning_errno(create(call, 1, &bytes))
    }),
    function("argz_create_sep", |call| {
        let bytes = split(&call.string_argument(0)?, call.int(1));
        returning_errno(create(call, 2, &bytes))
    }),
    function("argz_append", |call| {
        let bytes = call.machine.memory.read(call.argument(2), call.argument(3))?.to_vec();
        returning_errno(append(call, &bytes))
    }),
    function("argz_add", |call| {
        let entry = terminated(call.string_argument(2)?);
        returning_errno(append(call, &entry))
    }),
    function("argz_add_sep", |call| match &split(&call.string_argument(2)?, call.int(3))[..] {
        [] => Ok(0),
        bytes => returning_errno(append(call, bytes)),
    }),
    function("argz_insert", |call| returning_errno(insert(call))),
    function("argz_delete", |call| delete(call, call.argument(2))),
    function("argz_replace", |call| returning_errno(replace(call))),
    function("envz_entry", |call| {
        let name = call.string_argument(2)?;
        Vector::given(call, 0).find(call, &name)
    }),
    function("envz_get", |call| {
        let name = call.string_argument(2)?;
        let entry @ 1.. = Vector::given(call, 0).find(call, &name)? else { return Ok(0) };
        let end = entry + name_of(&name).len() as u64;
        Ok(if call.load(end, 1)? == 0 { 0 } else { end + 1 })
    }),
    function("envz_remove", |call| {
        let name = call.string_argument(2)?;
        let entry = Vector::owned(call)?.find(call, &name)?;
        delete(call, entry)
    }),
    function("envz_add", |call| {
        let mut entry = call.string_argument(2)?;
        if call.argument(3) != 0 {
            entry.push(b'=');
            entry.extend(call.string_argument(3)?);
        }
        returning_errno(assign(call, entry, true))
    }),
    function("envz_merge", |call| {
        let merge = |call: &mut Call<'_>| {
            for entry in Vector::given(call, 2).entries(call)? {
                let entry = call.string(entry)?.to_vec();
                assign(call, entry, call.int(4) != 0)?;
            }
            Ok(0)
        };
        returning_errno(merge(call))
    }),
    function("envz_strip", |call| {
        let (vector, mut size) = (Vector::owned(call)?, 0);
        for entry in vector.entries(call)? {
            let text = call.string(entry)?;
            if text.contains(&b'=') {
                let length = text.len() as u64 + 1;
                call.copy(vector.start + size, entry, length)?;
                size += length;
            }
        }
        Vector { size, ..vector }.store(call, 0)
    }),
];

#[derive(Clone, Copy, Default)]
struct Vector {
    start: Address,
    size: u64,
}

impl Vector {
    /// The vector in the two arguments from `position` on.
    fn given(call: &Call<'_>, position: usize) -> Self {
        Self { start: call.argument(position), size: call.argument(position + 1) }
    }

    /// The vector on the heap to whose start and size the first two arguments point.
    fn owned(call: &mut Call<'_>) -> Outcome<Self> {
        Ok(Self { start: call.load(call.argument(0), 8)?, size: call.load(call.argument(1), 8)? })
    }

    /// Stores the start and the size where the two arguments from `position` on point to.
    fn store(self, call: &mut Call<'_>, position: usize) -> Outcome {
        call.store(call.argument(position), 8, self.start)?;
        call.store(call.argument(position + 1), 8, self.size)?;
        Ok(0)
    }

    fn entries(self, call: &mut Call<'_>) -> Outcome<Vec<Address>> {
        let (mut entries, mut offset) = (Vec::new(), 0);
        while offset < self.size {
            entries.push(self.start + offset);
            offset += call.length(self.start + offset, UNBOUNDED)? + 1;
        }
        Ok(entries)
    }

    /// The first entry `NAME` or `NAME=VALUE` with the name of `wanted`, or null.
    fn find(self, call: &mut Call<'_>, wanted: &[u8]) -> Outcome {
        let mut offset = 0;
        while offset < self.size {
            let text = call.bounded_string(self.start + offset, self.size - offset)?;
            if name_of(text) == name_of(wanted) {
                return Ok(self.start + offset);
            }
            offset += text.len() as u64 + 1;
        }
        Ok(0)
    }

    /// Moves the vector to a larger block, with `bytes` at `offset`.
    fn insert(self, call: &mut Call<'_>, offset: u64, bytes: &[u8]) -> Outcome<Self> {
        let length = bytes.len() as u64;
        let size = self.size.saturating_add(length);
        let start = call.reallocate(self.start, size)?;
        call.copy(start + offset + length, start + offset, self.size - offset)?;
        call.machine.memory.write(start + offset, bytes)?;
        Ok(Self { start, size })
    }
}

fn name_of(entry: &[u8]) -> &[u8] {
    entry.split(|&byte| byte == b'=').next().unwrap_or_default()
}

fn terminated(mut text: Vec<u8>) -> Vec<u8> {
    text.push(0);
    text
}

/// The vector of the parts of a text. Only the last one may be empty.
fn split(text: &[u8], separator: i32) -> Vec<u8> {
    let mut bytes = Vec::new();
    for &byte in text {
        if i32::from(byte as i8) != separator {
            bytes.push(byte);
        } else if bytes.last().is_some_and(|&last| last != 0) {
            bytes.push(0);
        }
    }
    if text.is_empty() { bytes } else { terminated(bytes) }
}

/// Creates a vector for the two arguments from `position` on.
fn create(call: &mut Call<'_>, position: usize, bytes: &[u8]) -> Outcome {
    let empty = Vector::default();
    let vector = if bytes.is_empty() { empty } else { empty.insert(call, 0, bytes)? };
    vector.store(call, position)
}

fn append(call: &mut Call<'_>, bytes: &[u8]) -> Outcome {
    let vector = Vector::owned(call)?;
    vector.insert(call, vector.size, bytes)?.store(call, 0)
}

fn insert(call: &mut Call<'_>) -> Outcome {
    let (vector, mut before) = (Vector::owned(call)?, call.argument(2));
    let entry = terminated(call.string_argument(3)?);
    if before == 0 {
        return append(call, &entry);
    } else if before.wrapping_sub(vector.start) >= vector.size {
        return error(libc::EINVAL);
    }
    while before > vector.start && call.load(before - 1, 1)? != 0 {
        before -= 1;
    }
    vector.insert(call, before - vector.start, &entry)?.store(call, 0)
}

/// Removes an entry, unless that is null. A vector that becomes empty is freed.
fn delete(call: &mut Call<'_>, entry: Address) -> Outcome {
    if entry == 0 {
        return Ok(0);
    }
    let (mut vector, length) = (Vector::owned(call)?, call.length(entry, UNBOUNDED)? + 1);
    vector.size = vector.size.wrapping_sub(length);
    call.copy(entry, entry + length, vector.size.wrapping_sub(entry.wrapping_sub(vector.start)))?;
    if vector.size == 0 {
        call.free(std::mem::take(&mut vector.start))?;
    }
    vector.store(call, 0)
}

/// Implements `argz_replace`, which counts the entries that it changes.
fn replace(call: &mut Call<'_>) -> Outcome {
    let [_, _, old, _, counter] = call.arguments();
    if old == 0 || call.load(old, 1)? == 0 {
        return Ok(0);
    }
    let (old, new) = (call.string_argument(2)?, call.string_argument(3)?);
    let (vector, mut bytes, mut count) = (Vector::owned(call)?, Vec::new(), 0);
    for entry in vector.entries(call)? {
        let (mut rest, mut is_changed) = (call.string(entry)?, false);
        while let Some(position) = rest.windows(old.len()).position(|part| part == old) {
            bytes.extend(rest[..position].iter().chain(&new));
            (rest, is_changed) = (&rest[position + old.len()..], true);
        }
        bytes.extend(rest.iter().chain(&[0]));
        count += u64::from(is_changed);
    }
    if count > 0 {
        call.free(vector.start)?;
        create(call, 0, &bytes)?;
        if counter != 0 {
            let earlier = call.load(counter, 4)?;
            call.store(counter, 4, earlier + count)?;
        }
    }
    Ok(0)
}

/// Appends an entry. An earlier one of its name is removed if the new one `prevails`, and otherwise stays alone.
fn assign(call: &mut Call<'_>, entry: Vec<u8>, prevails: bool) -> Outcome {
    let earlier = Vector::owned(call)?.find(call, &entry)?;
    if earlier != 0 && !prevails {
        return Ok(0);
    }
    delete(call, earlier)?;
    append(call, &terminated(entry))
}
