// SPDX-License-Identifier: Apache-2.0
//! Numbers from text (C17 7.22.1), absolute values and random numbers.

use cfa::Fault;
use cfa_vm::{Address, Kind};
use libc::{EINVAL, ERANGE};

use crate::call::{Call, Errno, Outcome};
use crate::characters::is_space;
use crate::host;
use crate::library::{Definition, function};
use crate::long_double::LongDouble;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("strtol strtoll strtoimax strtoq", |call| {
        integer(call, call.argument(1), call.int(2), true)
    })
    .repeatable(),
    function("strtoul strtoull strtoumax strtouq", |call| {
        integer(call, call.argument(1), call.int(2), false)
    })
    .repeatable(),
    function("atoi atol atoll", |call| integer(call, 0, 10, true)).repeatable(),
    function("strtod", |call| real(call, call.argument(1), false)).repeatable(),
    function("strtof", |call| real(call, call.argument(1), true)),
    function("strtold", long_real),
    function("atof", |call| real(call, 0, false)),
    function("abs", |call| absolute(call, call.int(0).into(), i32::MIN.into())),
    function("labs llabs imaxabs", |call| absolute(call, call.argument(0) as i64, i64::MIN)),
    function("rand random", |call| Ok(call.libc.random.next().into())),
    function("srand srandom", |call| {
        call.machine.charge(500);
        call.libc.random = Random::seeded(call.argument(0) as u32);
        Ok(0)
    }),
    function("srand48", |call| {
        let state = call.static_object(STATE_OF_48_BITS, 8)?;
        call.store(state, 8, u64::from(call.argument(0) as u32) << 16 | 0x330e)?;
        Ok(0)
    }),
    function("lrand48", |call| Ok(next_48_bits(call)? >> 17)),
    function("drand48", |call| Ok((next_48_bits(call)? as f64 / (1u64 << 48) as f64).to_bits())),
];

const STATE_OF_48_BITS: &str = "the state of `drand48`";

/// The linear congruential generator that POSIX specifies for `drand48`.
fn next_48_bits(call: &mut Call<'_>) -> Outcome {
    let state = call.static_object(STATE_OF_48_BITS, 8)?;
    let next = call.load(state, 8)?.wrapping_mul(0x5_deec_e66d).wrapping_add(11) % (1 << 48);
    call.store(state, 8, next)?;
    Ok(next)
}

/// The sequence of glibc's `rand`: each number is the sum of those 3 and 31 places before it.
#[derive(Clone, Default)]
pub(crate) struct Random {
    /// The last 31 numbers; empty before the first.
    recent: std::collections::VecDeque<u32>,
}

impl Random {
    fn seeded(seed: u32) -> Self {
        let next = |&value: &i64| Some((value * 16_807).rem_euclid(i32::MAX.into()));
        let first = std::iter::successors(Some(i64::from(seed.max(1) as i32)), next);
        let mut random = Self { recent: first.take(31).map(|value| value as u32).collect() };
        random.recent.rotate_left(3);
        for _ in 0..310 {
            random.next();
        }
        random
    }

    fn next(&mut self) -> u32 {
        if self.recent.is_empty() {
            *self = Self::seeded(1);
        }
        let sum = self.recent[0].wrapping_add(self.recent[28]);
        self.recent.pop_front();
        self.recent.push_back(sum);
        sum >> 1
    }
}

/// An integer at the start of a text.
pub(crate) struct Integer {
    is_negative: bool,
    /// The absolute value; `None` if it needs more than 64 bits.
    magnitude: Option<u64>,
    /// The length of the integer's text in bytes; 0 if the text does not start with an integer.
    pub(crate) length: usize,
}

impl Integer {
    /// Reads a sign, a prefix and digits. The base is 0, or from 2 to 36.
    pub(crate) fn parse(text: &[u8], base: u32) -> Self {
        let sign = usize::from(matches!(text, [b'+' | b'-', ..]));
        let (base, prefix) = match (&text[sign..], base) {
            ([b'0', b'x' | b'X', digit, ..], 0 | 16) if digit.is_ascii_hexdigit() => (16, 2),
            ([b'0', ..], 0) => (8, 0),
            (_, 0) => (10, 0),
            _ => (base, 0),
        };
        let digits =
            text[sign + prefix..].iter().map_while(|&byte| char::from(byte).to_digit(base));
        let magnitude = digits.clone().try_fold(0u64, |value, digit| {
            value.checked_mul(base.into())?.checked_add(digit.into())
        });
        let length = match digits.count() {
            0 => 0,
            count => sign + prefix + count,
        };
        Self { is_negative: text.starts_with(b"-"), magnitude, length }
    }

    /// The result of `strtol` or `strtoul`. If the integer is out of range, the error holds the
    /// nearest representable value.
    pub(crate) fn value(&self, is_signed: bool) -> Result<u64, u64> {
        let limit =
            if is_signed { i64::MAX as u64 + u64::from(self.is_negative) } else { u64::MAX };
        let magnitude = self.magnitude.filter(|&magnitude| magnitude <= limit).ok_or(limit)?;
        Ok(if self.is_negative { magnitude.wrapping_neg() } else { magnitude })
    }
}

/// Skips white space, and returns the address and the bytes of the text that may be a number. The
/// text may extend to the end of its object without a terminator, since only the number and the
/// byte after it are accessed.
fn candidate(call: &mut Call<'_>) -> Outcome<(Address, Vec<u8>)> {
    let memory = &mut call.machine.memory;
    let text = call.arguments.first().copied().unwrap_or(0);
    let start = text + memory.scan(text, u64::MAX, |byte| !is_space(byte))?.len() as u64;
    let room = match memory.extent(start) {
        // A library's memory goes on behind the piece that has been fetched.
        Some((.., Kind::Library(_))) if memory.is_foreign(start) => u64::MAX,
        extent => extent.map_or(0, |(address, size, _)| address + size - start),
    };
    let is_end = |byte: u8| !byte.is_ascii_alphanumeric() && !b"+-.()_".contains(&byte);
    Ok((start, memory.scan(start, room, is_end)?.to_vec()))
}

/// Sets the `endptr` of `strtol` or `strtod`, unless `end_pointer` is null, to the end of the
/// number of `length` bytes at `start`; for length 0, to the start of the string. Also checks that
/// the byte after the number is readable.
fn finish(call: &mut Call<'_>, end_pointer: Address, start: Address, length: usize) -> Outcome<()> {
    call.load(start + length as u64, 1)?;
    let end = if length == 0 { call.argument(0) } else { start + length as u64 };
    Ok(call.store_if_wanted(end_pointer, 8, end)?)
}

fn integer(call: &mut Call<'_>, end_pointer: Address, base: i32, is_signed: bool) -> Outcome {
    if !matches!(base, 0 | 2..=36) {
        call.set_errno(Errno(EINVAL))?;
        return Ok(0);
    }
    let (start, text) = candidate(call)?;
    let number = Integer::parse(&text, base as u32);
    finish(call, end_pointer, start, number.length)?;
    number.value(is_signed).or_else(|nearest| {
        call.set_errno(Errno(ERANGE))?;
        Ok(nearest)
    })
}

/// Implements `strtod`, or `strtof` if `is_float`, on the first argument. Returns the bits of the
/// number.
fn real(call: &mut Call<'_>, end_pointer: Address, is_float: bool) -> Outcome {
    let (start, text) = candidate(call)?;
    call.machine.charge(100 + 4 * text.len() as u64);
    let number = host::parse_real(&text);
    finish(call, end_pointer, start, number.length)?;
    let is_out_of_range = if is_float { number.exceeds_float } else { number.exceeds_double };
    if is_out_of_range {
        call.set_errno(Errno(ERANGE))?;
    }
    Ok(if is_float { number.float.to_bits().into() } else { number.double.to_bits() })
}

fn long_real(call: &mut Call<'_>) -> Outcome {
    let (start, text) = candidate(call)?;
    call.machine.charge(200 + 8 * text.len() as u64);
    finish(call, call.argument(1), start, host::parse_real(&text).length)?;
    let (number, errno) = LongDouble::parse(&text)?;
    if let Some(errno) = errno {
        call.set_errno(errno)?;
    }
    call.return_long_double(2, number).map(|()| 0)
}

fn absolute(call: &mut Call<'_>, value: i64, least: i64) -> Outcome {
    if value == least {
        call.machine
            .survive(Fault::SignedOverflow, |_| format!("-({value}) does not fit in its type"));
    }
    Ok(value.wrapping_abs() as u64)
}
