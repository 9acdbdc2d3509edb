// SPDX-License-Identifier: Apache-2.0
//! The decompression and the checksums of zlib, for a program that does not bring zlib's sources.
//!
//! `miniz_oxide` decompresses. It may consume input a little earlier than zlib does.
//! Decoders call these functions for each row or chunk, which would take far longer in the installed zlib.

use std::rc::Rc;

use cfa_vm::Address;
use miniz_oxide::inflate::stream::{InflateState, inflate as decompress};
use miniz_oxide::{DataFormat, MZFlush};

use crate::call::{Call, Outcome, unsupported};
use crate::library::{Definition, function};

/// The byte offset of `next_in` in zlib's `z_stream`. Each buffer pointer is followed by its counts
/// of available and total bytes.
const NEXT_IN: u64 = 0;
const NEXT_OUT: u64 = 24;
const AVAILABLE: u64 = 8;
const TOTAL: u64 = 16;
const MESSAGE: u64 = 48;
const STATE: u64 = 56;
const ALLOCATE: u64 = 64;
const FREE: u64 = 72;
const OPAQUE: u64 = 80;
const CHECKSUM: u64 = 96;

/// The bytes that zlib 1.2 allocates for its state, and for its window once there is output.
const STATE_SIZE: u64 = 7160;
const WINDOW_SIZE: u64 = 1 << 15;
/// The work for a new state and for one byte of output, in instructions.
const STATE_WORK: u64 = 2_000;
const BYTE_WORK: u64 = 2;

const Z_STREAM_ERROR: u64 = -2_i64 as u64;
const Z_DATA_ERROR: i32 = -3;
const Z_MEM_ERROR: u64 = -4_i64 as u64;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("crc32", |call| {
        let mut hasher = crc32fast::Hasher::new_with_initial(call.argument(0) as u32);
        let Some(bytes) = checked_bytes(call)? else { return Ok(0) };
        hasher.update(bytes);
        Ok(hasher.finalize().into())
    }),
    function("adler32", |call| {
        let start = call.argument(0) as u32;
        let Some(bytes) = checked_bytes(call)? else { return Ok(1) };
        Ok(miniz_oxide::mz_adler32_oxide(start, bytes).into())
    }),
    function("zlibVersion", |call| Ok(call.constant_string(b"1.2.13")?)),
    function("inflateInit_", |call| begin(call, 15)),
    function("inflateInit2_", |call| begin(call, call.int(1))),
    function("inflateReset", |call| reset(call, None)),
    function("inflateReset2", |call| {
        let format = format(call.int(1))?;
        reset(call, Some(format))
    }),
    function("inflate", inflate),
    function("inflateEnd", end),
    function("inflateValidate", |_| {
        unsupported("call of 'inflateValidate', which needs the option -lz")
    }),
];

/// Whether a function of zlib works on the state of `inflate`. A program must take all of those from
/// this crate, or all from the installed library.
pub fn is_decompression(symbol: &str) -> bool {
    symbol.starts_with("inflate")
}

/// The library's state for one zlib `z_stream` that has been initialised for decompression.
#[derive(Clone)]
pub(crate) struct Inflation {
    stream: Address,
    format: DataFormat,
    /// The state of the decompressor; `None` until the stream has had input.
    state: Option<Rc<InflateState>>,
    /// The blocks that the program's own allocator has given.
    pub(crate) blocks: Vec<Address>,
}

/// The buffer over which a call such as `crc32(value, buffer, size)` computes its checksum; `None`
/// for a null pointer, which asks for the initial value.
fn checked_bytes<'c>(call: &'c mut Call<'_>) -> Outcome<Option<&'c [u8]>> {
    let (pointer, size) = (call.argument(1), call.argument(2) as u32);
    if pointer == 0 { Ok(None) } else { Ok(Some(call.machine.memory.read(pointer, size.into())?)) }
}

fn format(window_bits: i32) -> Outcome<DataFormat> {
    match window_bits {
        0 | 8..=15 => Ok(DataFormat::Zlib),
        -15..=-8 => Ok(DataFormat::Raw),
        _ => unsupported("a stream of zlib with a header of gzip, which needs the option -lz"),
    }
}

/// The index in `inflations` of the `z_stream` in the first argument; `None` if the pointer is null
/// or the stream is not initialised.
fn find(call: &mut Call<'_>) -> Outcome<Option<usize>> {
    let stream = call.argument(0);
    if stream == 0 || call.load(stream + STATE, 8)? == 0 {
        return Ok(None);
    }
    Ok(call.libc.inflations.iter().rposition(|inflation| inflation.stream == stream))
}

/// Asks the program's own allocator for a block, as zlib does. `None` if the program has no allocator.
fn allocate(call: &mut Call<'_>, stream: Address, size: u64) -> Outcome<Option<Address>> {
    let allocator = call.load(stream + ALLOCATE, 8)?;
    if allocator == 0 {
        call.store(stream + OPAQUE, 8, 0)?;
        return Ok(None);
    }
    let opaque = call.load(stream + OPAQUE, 8)?;
    call.call_back(allocator, &[opaque, 1, size]).map(Some)
}

fn begin(call: &mut Call<'_>, window_bits: i32) -> Outcome {
    let (stream, format) = (call.argument(0), format(window_bits)?);
    if stream == 0 {
        return Ok(Z_STREAM_ERROR);
    }
    let block = allocate(call, stream, STATE_SIZE)?;
    if block == Some(0) {
        return Ok(Z_MEM_ERROR);
    }
    let state = call.static_object("the state of zlib", 1)?;
    call.store(stream + STATE, 8, state)?;
    call.libc.inflations.push(Inflation {
        stream,
        format,
        state: None,
        blocks: Vec::from_iter(block),
    });
    reset(call, None)
}

fn reset(call: &mut Call<'_>, format: Option<DataFormat>) -> Outcome {
    let Some(position) = find(call)? else { return Ok(Z_STREAM_ERROR) };
    let inflation = &mut call.libc.inflations[position];
    (inflation.format, inflation.state) = (format.unwrap_or(inflation.format), None);
    if inflation.format == DataFormat::Zlib {
        call.store(call.argument(0) + CHECKSUM, 8, 1)?;
    }
    for offset in [NEXT_IN + TOTAL, NEXT_OUT + TOTAL, MESSAGE] {
        call.store(call.argument(0) + offset, 8, 0)?;
    }
    Ok(0)
}

fn inflate(call: &mut Call<'_>) -> Outcome {
    let Some(position) = find(call)? else { return Ok(Z_STREAM_ERROR) };
    let stream = call.argument(0);
    let (from, available) =
        (call.load(stream + NEXT_IN, 8)?, call.load(stream + NEXT_IN + AVAILABLE, 4)?);
    let (to, room) =
        (call.load(stream + NEXT_OUT, 8)?, call.load(stream + NEXT_OUT + AVAILABLE, 4)?);
    if to == 0 || from == 0 && available > 0 {
        return Ok(Z_STREAM_ERROR);
    }
    let input = call.machine.memory.read(from, available)?.to_vec();
    let Inflation { format, state, .. } = &mut call.libc.inflations[position];
    call.machine.charge(if state.is_none() { STATE_WORK } else { 0 });
    let state = Rc::make_mut(state.get_or_insert_with(|| InflateState::new(*format).into()));

    // Only the bytes that there are are written, so that much room alone is no fault.
    let (mut consumed, mut written, mut buffer) = (0, 0, [0; 4096]);
    let status = loop {
        let part = &mut buffer[..(room - written).min(4096) as usize];
        let result = decompress(state, &input[consumed..], part, MZFlush::None);
        call.machine.memory.write(to + written, &part[..result.bytes_written])?;
        consumed += result.bytes_consumed;
        written += result.bytes_written as u64;
        let status = result.status.map_or_else(|error| error as i32, |status| status as i32);
        if status != 0 || result.bytes_written < part.len() || written == room {
            let is_buffer_error = status == miniz_oxide::MZError::Buf as i32;
            break if is_buffer_error && consumed as u64 + written > 0 { 0 } else { status };
        }
    };
    call.machine.charge(BYTE_WORK * written);
    if call.libc.inflations[position].format == DataFormat::Zlib {
        let earlier = call.load(stream + CHECKSUM, 4)? as u32;
        let sum = miniz_oxide::mz_adler32_oxide(earlier, call.machine.memory.read(to, written)?);
        call.store(stream + CHECKSUM, 8, sum.into())?;
    }
    advance(call, stream + NEXT_IN, consumed as u64)?;
    advance(call, stream + NEXT_OUT, written)?;
    if status == Z_DATA_ERROR {
        let message = call.constant_string(b"invalid block type")?;
        call.store(stream + MESSAGE, 8, message)?;
    } else if status == 0 && written > 0 && call.libc.inflations[position].blocks.len() == 1 {
        match allocate(call, stream, WINDOW_SIZE)? {
            Some(0) => return Ok(Z_MEM_ERROR),
            window => call
                .libc
                .inflations
                .iter_mut()
                .filter(|it| it.stream == stream)
                .for_each(|it| it.blocks.extend(window)),
        }
    }
    Ok(i64::from(status) as u64)
}

/// Advances the member `next_in` or `next_out` of a `z_stream`, located at `pointer`, by `bytes`,
/// and updates the matching `avail_*` and `total_*` members.
fn advance(call: &mut Call<'_>, pointer: Address, bytes: u64) -> Outcome<()> {
    for (offset, size, change) in
        [(0, 8, bytes), (AVAILABLE, 4, bytes.wrapping_neg()), (TOTAL, 8, bytes)]
    {
        let value = call.load(pointer + offset, size)?;
        call.store(pointer + offset, size, value.wrapping_add(change))?;
    }
    Ok(())
}

fn end(call: &mut Call<'_>) -> Outcome {
    let Some(position) = find(call)? else { return Ok(Z_STREAM_ERROR) };
    let Inflation { stream, blocks, .. } = call.libc.inflations.remove(position);
    let (deallocator, opaque) = (call.load(stream + FREE, 8)?, call.load(stream + OPAQUE, 8)?);
    for block in blocks.into_iter().rev().filter(|_| deallocator != 0) {
        call.call_back(deallocator, &[opaque, block])?;
    }
    call.store(stream + STATE, 8, 0)?;
    Ok(0)
}
