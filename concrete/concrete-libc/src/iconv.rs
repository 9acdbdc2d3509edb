// SPDX-License-Identifier: Apache-2.0
//! `<iconv.h>` for the common encodings that have no state.
//!
//! A descriptor is an object that holds the names of the two encodings. Each call of `iconv` uses a new
//! converter of this machine, so a snapshot has nothing else to copy.

use cfa_vm::{Address, Kind};

use crate::call::{Call, Errno, MINUS_ONE, Outcome, error, unsupported};
use crate::host::Converter;
use crate::library::{Definition, function};

const DESCRIPTOR: &str = "a descriptor of `iconv`";
/// The names of the stateless encodings that `iconv` supports besides ISO 8859, in upper case and
/// without punctuation.
const ENCODINGS: &str = "ASCII USASCII ANSIX341968 UTF8 UTF16LE UTF16BE UTF32LE UTF32BE UCS2 UCS2LE \
    UCS2BE UCS4 UCS4LE UCS4BE WCHART LATIN1 LATIN2 KOI8R CP437 CP850 CP1250 CP1251 CP1252 \
    WINDOWS1250 WINDOWS1251 WINDOWS1252";
/// No byte of the input becomes more bytes than this, even if its character is transliterated.
const MAX_EXPANSION: u64 = 32;
/// The work of opening a converter, and of converting a byte, in instructions.
const OPENING_WORK: u64 = 1_000;
const BYTE_WORK: u64 = 4;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("iconv_open", |call| {
        let names = [call.string_argument(0)?, call.string_argument(1)?];
        open(call, &names)?;
        Ok(call.create_string(DESCRIPTOR, &names.join(&0))?)
    }),
    function("iconv", iconv),
    function("iconv_close", |call| {
        let descriptor = descriptor_argument(call)?;
        call.machine.memory.release(descriptor);
        Ok(0)
    }),
];

/// Whether `name` is a known encoding without shift states. The empty name stands for the encoding
/// of the locale.
fn is_stateless(name: &[u8]) -> bool {
    let name = String::from_utf8_lossy(name).to_ascii_uppercase();
    let name = name.trim_end_matches("//IGNORE").trim_end_matches("//TRANSLIT");
    let name = name.replace(['-', '_', '.'], "");
    name.is_empty()
        || name.strip_prefix("ISO8859").is_some_and(|part| part.parse::<u8>().is_ok())
        || ENCODINGS.split(' ').any(|known| known == name)
}

fn open(call: &mut Call<'_>, [to, from]: &[Vec<u8>; 2]) -> Outcome<Converter> {
    call.machine.charge(OPENING_WORK);
    if is_stateless(to)
        && is_stateless(from)
        && let Some(converter) = Converter::new(to, from)
    {
        return Ok(converter);
    }
    unsupported("this encoding of 'iconv'")
}

fn descriptor_argument(call: &mut Call<'_>) -> Outcome<Address> {
    let descriptor = call.argument(0);
    // glibc recognises the result of a failed `iconv_open`.
    if descriptor == MINUS_ONE {
        return error(libc::EBADF);
    }
    call.load(descriptor, 1)?;
    match call.machine.memory.extent(descriptor) {
        Some((start, _, Kind::Library(DESCRIPTOR))) if start == descriptor => Ok(descriptor),
        _ => unsupported("a descriptor that does not come from 'iconv_open'"),
    }
}

fn iconv(call: &mut Call<'_>) -> Outcome {
    let descriptor = descriptor_argument(call)?;
    let [_, input_pointer, size_pointer, output_pointer, room_pointer] = call.arguments();
    let input = if input_pointer == 0 { 0 } else { call.load(input_pointer, 8)? };
    if input == 0 {
        return Ok(0);
    }
    let to = call.string(descriptor)?.to_vec();
    let from = call.string(descriptor + to.len() as u64 + 1)?.to_vec();
    let mut converter = open(call, &[to, from])?;

    let size = call.load(size_pointer, 8)?;
    let (output, room) = (call.load(output_pointer, 8)?, call.load(room_pointer, 8)?);
    let bytes = call.machine.memory.read(input, size)?;
    let conversion = converter.convert(bytes, room.min(MAX_EXPANSION * size) as usize);
    let (read, written) = (conversion.read as u64, conversion.output.len() as u64);
    call.machine.charge(BYTE_WORK * read);
    call.machine.memory.write(output, &conversion.output)?;
    call.store(input_pointer, 8, input + read)?;
    call.store(size_pointer, 8, size - read)?;
    call.store(output_pointer, 8, output + written)?;
    call.store(room_pointer, 8, room - written)?;
    Ok(conversion.result.map_err(Errno)? as u64)
}
