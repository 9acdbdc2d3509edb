// SPDX-License-Identifier: Apache-2.0
//! Formatted output (C17 7.21.6.1), with the extensions of POSIX and glibc.

use cfa::Fault;
use cfa_vm::{Address, Resource, Stop};

use crate::call::{Call, Outcome, error, unsupported};
use crate::host;
use crate::library::{Definition, function};
use crate::streams::Standard;

/// The longest text of one call, in bytes.
const MAX_LENGTH: usize = 16 << 20;
/// The greatest precision of a floating-point number.
const MAX_PRECISION: usize = 10_000;
/// The work of one `printf` conversion, in instructions. `REAL_WORK` applies to floating-point
/// numbers.
const CONVERSION_WORK: u64 = 40;
const REAL_WORK: u64 = 200;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("printf", |call| to_standard_output(call, Values::Following)),
    function("vprintf", |call| to_standard_output(call, Values::List)),
    function("fprintf", |call| to_stream(call, Values::Following)),
    function("vfprintf", |call| to_stream(call, Values::List)),
    function("dprintf", |call| to_descriptor(call, Values::Following)),
    function("vdprintf", |call| to_descriptor(call, Values::List)),
    function("sprintf", |call| to_buffer(call, 1, u64::MAX, Values::Following)),
    function("vsprintf", |call| to_buffer(call, 1, u64::MAX, Values::List)),
    function("snprintf", |call| to_buffer(call, 2, call.argument(1), Values::Following)),
    function("vsnprintf", |call| to_buffer(call, 2, call.argument(1), Values::List)),
    function("asprintf", |call| to_heap(call, Values::Following)),
    function("vasprintf", |call| to_heap(call, Values::List)),
];

/// Where the values for a format are.
#[derive(Clone, Copy)]
pub(crate) enum Values {
    /// The values are the arguments that follow the format.
    Following,
    /// The argument after the format is a `va_list`.
    List,
}

/// A cursor over the variadic arguments of a `printf` or `scanf` function, which follow the format
/// either directly or in a `va_list`.
pub(crate) struct ValueReader {
    values: Values,
    format_position: usize,
    taken: usize,
    /// What is left of the list, if it comes from an installed library.
    native: Option<crate::installed::NativeList>,
}

impl ValueReader {
    pub(crate) fn new(values: Values, format_position: usize) -> Self {
        Self { values, format_position, taken: 0, native: None }
    }

    /// Takes the value at the position `number`, counted from 1 as in `%2$d`, or the next value if
    /// `number` is `None`.
    pub(crate) fn take(&mut self, call: &mut Call<'_>, number: Option<usize>) -> Outcome {
        self.take_as(call, number, None)
    }

    /// Like [`Self::take`]. A floating-point number has its length modifier in `real`.
    fn take_as(
        &mut self,
        call: &mut Call<'_>,
        number: Option<usize>,
        real: Option<Length>,
    ) -> Outcome {
        if let Values::List = self.values
            && let Some(list) = call.list_behind(call.argument(self.format_position + 1))
        {
            if number.is_some() || real == Some(Length::LongDouble) {
                return unsupported("this conversion of the arguments from a library");
            }
            return self.native.get_or_insert(list).take(call, real.is_some());
        }
        let index = number.map_or(self.taken, |number| number - 1);
        self.taken += usize::from(number.is_none());
        let value = match self.values {
            Values::Following => call.arguments.get(self.format_position + 1 + index).copied(),
            Values::List => {
                // A list has a tag and a value for each argument, and then the tag 0.
                let list = call.argument(self.format_position + 1);
                let Some((start, size, _)) = call.machine.memory.extent(list) else {
                    return unsupported("a variable argument list that is not valid");
                };
                let cell = list + 16 * index as u64 + 8;
                if cell < start + size { Some(call.load(cell, 8)?) } else { None }
            }
        };
        match value {
            Some(value) => Ok(value),
            None => call
                .violate(Fault::Precondition, "the format needs more arguments than it is given"),
        }
    }
}

fn to_standard_output(call: &mut Call<'_>, values: Values) -> Outcome {
    let (text, stream) = (call.format(0, values)?, call.standard(Standard::Output)?);
    call.put(stream, &text).map(|()| text.len() as u64)
}

fn to_stream(call: &mut Call<'_>, values: Values) -> Outcome {
    if call.machine.memory.is_foreign(call.argument(0)) {
        let text = call.format(1, values)?;
        return call.print_to_foreign_stream(call.argument(0), &text);
    }
    call.stream(call.argument(0))?;
    let text = call.format(1, values)?;
    call.put(call.argument(0), &text).map(|()| text.len() as u64)
}

fn to_descriptor(call: &mut Call<'_>, values: Values) -> Outcome {
    let text = call.format(1, values)?;
    // glibc writes through a stream of its own, which goes on after a short count.
    match call.write(call.int(0), &text)? {
        count if count < text.len() as u64 => unsupported("a 'dprintf' of which only a part fits"),
        count => Ok(count),
    }
}

fn to_buffer(call: &mut Call<'_>, format_position: usize, size: u64, values: Values) -> Outcome {
    let text = call.format(format_position, values)?;
    if size > 0 {
        call.write_string(call.argument(0), &text[..text.len().min(size as usize - 1)])?;
    }
    Ok(text.len() as u64)
}

fn to_heap(call: &mut Call<'_>, values: Values) -> Outcome {
    let text = call.format(1, values)?;
    let block = call.allocate_string(&text)?;
    call.store(call.argument(0), 8, block)?;
    Ok(text.len() as u64)
}

/// Removes the decimal number at the start of a format, if there is one.
pub(crate) fn take_number(format: &mut &[u8]) -> Option<usize> {
    let (digits, rest) =
        format.split_at(format.iter().take_while(|byte| byte.is_ascii_digit()).count());
    *format = rest;
    let add = |value: usize, digit: &u8| (value * 10 + usize::from(digit - b'0')).min(1 << 40);
    (!digits.is_empty()).then(|| digits.iter().fold(0, add))
}

/// Removes `N$` from the start of a format, if it is there.
pub(crate) fn take_position(format: &mut &[u8]) -> Option<usize> {
    let mut rest = *format;
    let number = take_number(&mut rest).filter(|&number| number > 0)?;
    *format = rest.strip_prefix(b"$")?;
    Some(number)
}

/// A length modifier.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Length {
    Char,
    Short,
    Int,
    Long,
    /// The length modifier `L`, `ll` or `q`, which glibc takes for `long double` or `long long`.
    LongDouble,
}

impl Length {
    /// Removes the modifier at the start of a format.
    pub(crate) fn take(format: &mut &[u8]) -> Self {
        let (length, bytes) = match format {
            [b'h', b'h', ..] => (Self::Char, 2),
            [b'l', b'l', ..] => (Self::LongDouble, 2),
            [b'h', ..] => (Self::Short, 1),
            [b'l' | b'j' | b'z' | b'Z' | b't', ..] => (Self::Long, 1),
            [b'L' | b'q', ..] => (Self::LongDouble, 1),
            _ => (Self::Int, 0),
        };
        *format = &format[bytes..];
        length
    }

    /// The size of an integer with this modifier, in bytes.
    pub(crate) fn bytes(self) -> usize {
        match self {
            Self::Char => 1,
            Self::Short => 2,
            Self::Int => 4,
            Self::Long | Self::LongDouble => 8,
        }
    }
}

/// A parsed conversion specification of `printf`, such as `%-8.3ld`.
struct Conversion {
    position: Option<usize>,
    flags: Vec<u8>,
    width: usize,
    precision: Option<usize>,
    length: Length,
    specifier: u8,
}

/// A converted value before it is padded.
#[derive(Default)]
struct Field {
    /// The sign and `0x`.
    prefix: Vec<u8>,
    body: Vec<u8>,
    may_pad_with_zeros: bool,
}

impl Field {
    fn text(body: Vec<u8>) -> Self {
        Self { body, ..Self::default() }
    }
}

impl Conversion {
    /// Removes a conversion from the start of a format; `None` if the format ends in it.
    fn take(
        call: &mut Call<'_>,
        format: &mut &[u8],
        values: &mut ValueReader,
    ) -> Outcome<Option<Self>> {
        let position = take_position(format);
        let (flags, rest) =
            format.split_at(format.iter().take_while(|byte| b"-+ #0'I".contains(byte)).count());
        let mut flags = flags.to_vec();
        *format = rest;
        let mut number = |format: &mut &[u8]| -> Outcome<Option<i64>> {
            let Some(rest) = format.strip_prefix(b"*") else {
                return Ok(take_number(format).map(|it| it as i64));
            };
            *format = rest;
            Ok(Some((values.take(call, take_position(format))? as i32).into()))
        };
        let width = number(format)?.unwrap_or(0);
        if width < 0 {
            flags.push(b'-');
        }
        let mut precision = None;
        if let Some(rest) = format.strip_prefix(b".") {
            *format = rest;
            precision = usize::try_from(number(format)?.unwrap_or(0)).ok();
        }
        let (length, width) = (Length::take(format), width.unsigned_abs() as usize);
        Ok(format.split_off_first().map(|&specifier| Self {
            position,
            flags,
            width,
            precision,
            length,
            specifier,
        }))
    }

    fn has(&self, flag: u8) -> bool {
        self.flags.contains(&flag)
    }

    fn integer(&self, bits: u64) -> Field {
        let unused = 64 - 8 * self.length.bytes();
        let is_signed = matches!(self.specifier, b'd' | b'i');
        let signed = (bits << unused) as i64 >> unused;
        let magnitude = if is_signed { signed.unsigned_abs() } else { bits << unused >> unused };
        let mut digits = match self.specifier {
            _ if magnitude == 0 => String::new(),
            b'o' => format!("{magnitude:o}"),
            b'x' => format!("{magnitude:x}"),
            b'X' => format!("{magnitude:X}"),
            b'b' | b'B' => format!("{magnitude:b}"),
            _ => magnitude.to_string(),
        };
        digits.insert_str(0, &"0".repeat(self.precision.unwrap_or(1).saturating_sub(digits.len())));
        let prefix = match self.specifier {
            b'o' if self.has(b'#') && !digits.starts_with('0') => vec![b'0'],
            b'x' | b'X' | b'b' | b'B' if self.has(b'#') && magnitude != 0 => {
                vec![b'0', self.specifier]
            }
            _ if is_signed && signed < 0 => vec![b'-'],
            _ if is_signed => Vec::from_iter("+ ".bytes().find(|&flag| self.has(flag))),
            _ => Vec::new(),
        };
        Field { prefix, body: digits.into(), may_pad_with_zeros: self.precision.is_none() }
    }

    fn real(&self, call: &mut Call<'_>, argument: u64) -> Outcome<Field> {
        let flags = Vec::from_iter(b"+ #".iter().copied().filter(|&flag| self.has(flag)));
        let precision = self.precision.map_or(-1, |precision| precision as i32);
        let mut prefix = if self.length == Length::LongDouble {
            call.long_double(argument)?.print(&flags, precision, self.specifier)?
        } else {
            host::print_double(&flags, precision, self.specifier, f64::from_bits(argument))
        };
        let sign = usize::from(matches!(prefix[..], [b'+' | b'-' | b' ', ..]));
        let is_finite = prefix.get(sign).is_some_and(u8::is_ascii_digit);
        let has_base = is_finite && matches!(self.specifier, b'a' | b'A');
        let body = prefix.split_off(sign + 2 * usize::from(has_base));
        Ok(Field { prefix, body, may_pad_with_zeros: is_finite })
    }

    fn pad(&self, Field { prefix, body, may_pad_with_zeros }: Field, text: &mut Vec<u8>) {
        let missing = self.width.saturating_sub(prefix.len() + body.len());
        let (before, zeros, after) = match () {
            () if self.has(b'-') => (0, 0, missing),
            () if self.has(b'0') && may_pad_with_zeros => (0, missing, 0),
            () => (missing, 0, 0),
        };
        text.resize(text.len() + before, b' ');
        text.extend(prefix);
        text.resize(text.len() + zeros, b'0');
        text.extend(body);
        text.resize(text.len() + after, b' ');
    }
}

impl Call<'_> {
    /// Formats the `printf` format string in the argument at `position` with the call's `values`,
    /// and returns the resulting text.
    pub(crate) fn format(&mut self, position: usize, values: Values) -> Outcome<Vec<u8>> {
        let (format, mut values) =
            (self.string_argument(position)?, ValueReader::new(values, position));
        let (mut rest, mut text) = (&format[..], Vec::with_capacity(format.len() + 32));
        while let Some(percent) = rest.iter().position(|&byte| byte == b'%') {
            text.extend_from_slice(&rest[..percent]);
            rest = &rest[percent + 1..];
            let Some(conversion) = Conversion::take(self, &mut rest, &mut values)? else {
                return error(libc::EINVAL);
            };
            let precision =
                conversion.precision.filter(|_| conversion.specifier != b's').unwrap_or(0);
            if text.len() + conversion.width.max(precision) > MAX_LENGTH {
                return Err(Stop::Exhausted(Resource::Memory).into());
            }
            self.machine.charge(CONVERSION_WORK);
            let field = self.convert(&conversion, &mut values, text.len())?;
            conversion.pad(field, &mut text);
        }
        text.extend_from_slice(rest);
        self.machine.charge(text.len() as u64 / 8);
        Ok(text)
    }

    /// Formats the value of one `conversion`, without padding. `printed` is the length of the
    /// output so far, for `%n`.
    fn convert(
        &mut self,
        conversion: &Conversion,
        values: &mut ValueReader,
        printed: usize,
    ) -> Outcome<Field> {
        let Conversion { specifier, length, precision, .. } = *conversion;
        match specifier {
            b'%' => return Ok(Field::text(vec![b'%'])),
            b'm' => return Ok(Field::text(host::error_message(self.errno()?.0))),
            _ if !b"diouxXbBaAeEfFgGcCsSpn".contains(&specifier) => {
                return unsupported("a format with an invalid conversion");
            }
            _ => {}
        }
        let real = b"aAeEfFgG".contains(&specifier).then_some(length);
        let value = values.take_as(self, conversion.position, real)?;
        let is_wide = length == Length::Long || specifier.is_ascii_uppercase();
        Ok(match specifier {
            b'a' | b'A' | b'e' | b'E' | b'f' | b'F' | b'g' | b'G' => {
                if precision > Some(MAX_PRECISION) {
                    return unsupported("the output of so many digits");
                }
                self.machine.charge(REAL_WORK);
                conversion.real(self, value)?
            }
            b'c' | b'C' if is_wide => match host::narrow(value as u32) {
                Some(byte) => Field::text(vec![byte]),
                None => return error(libc::EILSEQ),
            },
            b'c' => Field::text(vec![value as u8]),
            b's' | b'S' => Field::text(self.printed_string(value, precision, is_wide)?),
            b'p' if value == 0 => Field::text(b"(nil)".to_vec()),
            b'p' => Field::text(format!("{value:#x}").into()),
            b'n' => {
                self.store(value, length.bytes(), printed as u64)?;
                Field::default()
            }
            _ => conversion.integer(value),
        })
    }

    fn printed_string(
        &mut self,
        address: Address,
        precision: Option<usize>,
        is_wide: bool,
    ) -> Outcome<Vec<u8>> {
        const NULL: &[u8] = b"(null)";
        let limit = precision.map_or(u64::MAX, |precision| precision as u64);
        if address == 0 {
            let detail =
                "the pointer for `%s` is null; glibc prints \"(null)\", and other libraries crash";
            self.machine.survive(Fault::NullDereference, |_| detail.into());
            Ok(if limit >= NULL.len() as u64 { NULL.to_vec() } else { Vec::new() })
        } else if is_wide {
            self.narrowed_string(address, limit)
        } else {
            Ok(self.bounded_string(address, limit)?.to_vec())
        }
    }
}
