// SPDX-License-Identifier: Apache-2.0
//! Formatted input (C17 7.21.6.2), with the extensions of POSIX.

use cfa_vm::{Address, Event};

use crate::call::{Call, MINUS_ONE, Outcome, unsupported};
use crate::characters::is_space;
use crate::host;
use crate::library::{Definition, function};
use crate::long_double::LongDouble;
use crate::numbers::Integer;
use crate::printf::{Length, ValueReader, Values, take_number, take_position};
use crate::streams::{Progress, Standard};

/// The fixed work that is charged for a call of a `scanf` function, in instructions.
const WORK: u64 = 100;
/// The greatest width of a string that the search is told to fill.
const MAX_SUGGESTED_WIDTH: usize = 256;
/// An ordinary number and the limits of `int`, which the search is told to try for a conversion.
const SUGGESTED_NUMBERS: [&[u8]; 3] = [b"1", b"2147483647", b"-2147483648"];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("sscanf", |call| from_string(call, Values::Following)),
    function("vsscanf", |call| from_string(call, Values::List)),
    function("fscanf", |call| from_stream(call, call.argument(0), 1, Values::Following)),
    function("vfscanf", |call| from_stream(call, call.argument(0), 1, Values::List)),
    function("scanf", |call| from_standard_input(call, Values::Following)),
    function("vscanf", |call| from_standard_input(call, Values::List)),
];

/// What a conversion stores.
struct Assignment {
    /// The number of the argument that receives the value, if the format gives one.
    position: Option<usize>,
    bytes: Vec<u8>,
    /// Whether the bytes go to a new block, whose address is stored.
    allocates: bool,
}

/// Why a scan ends before its format does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Failure {
    EndOfInput,
    Mismatch,
    Unsupported,
}

/// The result of matching a text against a format.
#[derive(Default)]
struct Scan {
    assignments: Vec<Assignment>,
    /// The number of assigned conversions, which `scanf` returns unless it returns `EOF`.
    converted: u64,
    consumed: usize,
    /// Whether the scan has tried to read past the end of the text.
    has_seen_end: bool,
    failure: Option<Failure>,
    /// If literal characters of the format did not match, the text that was found and the expected
    /// characters. Otherwise the last string that is shorter than its width, and one that fills the width.
    mismatch: Option<[Vec<u8>; 2]>,
    /// The rest of the format, from the directive that has failed.
    unmatched_format: Vec<u8>,
    /// The rest of the line at which that directive has failed.
    unmatched_text: Vec<u8>,
}

impl Progress for Scan {
    fn consumed(&self) -> usize {
        self.consumed
    }

    fn has_seen_end(&self) -> bool {
        self.has_seen_end
    }
}

impl Scan {
    fn of(text: &[u8], mut format: &[u8]) -> Self {
        let mut scan = Self::default();
        while !format.is_empty() && scan.failure.is_none() {
            let (rest_of_format, rest_of_text) = (format, &text[scan.consumed..]);
            scan.failure = scan.directive(text, &mut format).err();
            if scan.failure.is_some() {
                let line = rest_of_text.iter().take_while(|byte| !b"\r\n".contains(byte));
                scan.unmatched_text = line.take(MAX_SUGGESTED_WIDTH).copied().collect();
                scan.unmatched_format = rest_of_format.to_vec();
            }
        }
        scan
    }

    /// Consumes at most `limit` bytes that a test accepts.
    fn take_while<'t>(
        &mut self,
        text: &'t [u8],
        limit: usize,
        accepts: impl Fn(u8) -> bool,
    ) -> &'t [u8] {
        let rest = &text[self.consumed..];
        let length = rest.iter().take(limit).take_while(|&&byte| accepts(byte)).count();
        self.has_seen_end |= length == rest.len() && length < limit;
        self.consumed += length;
        &rest[..length]
    }

    /// The unconsumed part of `text`. Fails with `EndOfInput` if that part is empty.
    fn rest<'t>(&mut self, text: &'t [u8]) -> Result<&'t [u8], Failure> {
        self.has_seen_end |= self.consumed == text.len();
        Some(&text[self.consumed..]).filter(|rest| !rest.is_empty()).ok_or(Failure::EndOfInput)
    }

    fn directive(&mut self, text: &[u8], format: &mut &[u8]) -> Result<(), Failure> {
        let whole = *format;
        let expected = match *format.split_off_first().expect("the format has not ended") {
            byte if is_space(byte) => {
                self.take_while(text, usize::MAX, is_space);
                return Ok(());
            }
            b'%' if !format.starts_with(b"%") => return self.conversion(text, format),
            b'%' => {
                self.take_while(text, usize::MAX, is_space);
                *format.split_off_first().expect("it has just been seen")
            }
            byte => byte,
        };
        let rest = &text[self.consumed..];
        if rest.first() != Some(&expected) {
            let literal = whole.split(|&byte| byte == b'%').next().unwrap_or_default();
            self.mismatch =
                Some([rest[..rest.len().min(literal.len())].to_vec(), literal.to_vec()]);
            return self.rest(text).and(Err(Failure::Mismatch));
        }
        self.consumed += 1;
        Ok(())
    }

    fn conversion(&mut self, text: &[u8], format: &mut &[u8]) -> Result<(), Failure> {
        let flag = |format: &mut &[u8], flag: &[u8]| {
            format.strip_prefix(flag).map(|rest| *format = rest).is_some()
        };
        let (position, is_suppressed) = (take_position(format), flag(format, b"*"));
        let (width, allocates) =
            (take_number(format).filter(|&width| width > 0), flag(format, b"m"));
        let (length, specifier) =
            (Length::take(format), *format.split_off_first().ok_or(Failure::Unsupported)?);
        if !b"c[n".contains(&specifier) {
            self.take_while(text, usize::MAX, is_space);
        }
        if specifier != b'n' {
            self.rest(text)?;
        }
        let limit = width.unwrap_or(usize::MAX);
        let terminated = |bytes: &[u8]| {
            if bytes.is_empty() { Err(Failure::Mismatch) } else { Ok([bytes, &[0]].concat()) }
        };
        let bytes = match specifier {
            b'n' => self.consumed.to_le_bytes()[..length.bytes()].to_vec(),
            b'c' | b's' | b'[' if length != Length::Int => return Err(Failure::Unsupported),
            b'c' => self.take_while(text, width.unwrap_or(1), |_| true).to_vec(),
            b's' => terminated(self.take_while(text, limit, |byte| !is_space(byte)))?,
            b'[' => {
                let set = take_set(format).ok_or(Failure::Unsupported)?;
                terminated(self.take_while(text, limit, |byte| set[usize::from(byte)]))?
            }
            b'd' | b'i' | b'u' | b'o' | b'x' | b'X' => {
                self.integer(text, limit, specifier)?[..length.bytes()].to_vec()
            }
            b'a' | b'A' | b'e' | b'E' | b'f' | b'F' | b'g' | b'G' => {
                self.real(text, limit, length)?
            }
            _ => return Err(Failure::Unsupported),
        };
        if matches!(specifier, b's' | b'[')
            && let [field @ .., _terminator] = &bytes[..]
            && (field.len() + 1..=MAX_SUGGESTED_WIDTH).contains(&limit)
        {
            let longest = field.iter().copied().cycle().take(limit).collect();
            self.mismatch = Some([field.to_vec(), longest]);
        }
        if !is_suppressed {
            self.converted += u64::from(specifier != b'n');
            self.assignments.push(Assignment { position, bytes, allocates });
        }
        Ok(())
    }

    /// Consumes a number of `length` bytes. If there is no number, consumes only a leading sign.
    fn consume_number(&mut self, text: &[u8], limit: usize, length: usize) -> Result<(), Failure> {
        if length == 0 {
            self.take_while(text, 1, |byte| matches!(byte, b'+' | b'-'));
            return Err(Failure::Mismatch);
        }
        self.consumed += length;
        self.has_seen_end |= self.consumed == text.len() && length < limit;
        Ok(())
    }

    fn integer(&mut self, text: &[u8], limit: usize, specifier: u8) -> Result<[u8; 8], Failure> {
        let base = match specifier {
            b'i' => 0,
            b'o' => 8,
            b'x' | b'X' => 16,
            _ => 10,
        };
        let rest = self.rest(text)?;
        let number = Integer::parse(&rest[..rest.len().min(limit)], base);
        self.consume_number(text, limit, number.length)?;
        Ok(number
            .value(matches!(specifier, b'd' | b'i'))
            .unwrap_or_else(|nearest| nearest)
            .to_le_bytes())
    }

    fn real(&mut self, text: &[u8], limit: usize, length: Length) -> Result<Vec<u8>, Failure> {
        let rest = self.rest(text)?;
        let candidate = rest
            .iter()
            .take(limit)
            .take_while(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte));
        let host::Real { double, float, length: bytes, .. } =
            host::parse_real(&rest[..candidate.count()]);
        self.consume_number(text, limit, bytes)?;
        match length {
            Length::Long => Ok(double.to_le_bytes().to_vec()),
            Length::LongDouble => match LongDouble::parse(&rest[..bytes]) {
                Ok((number, _)) => Ok(number.bytes()),
                Err(_) => Err(Failure::Unsupported),
            },
            Length::Int => Ok(float.to_le_bytes().to_vec()),
            _ => Err(Failure::Unsupported),
        }
    }
}

/// Removes what follows `%[` from a format, and returns which bytes it accepts.
fn take_set(format: &mut &[u8]) -> Option<[bool; 256]> {
    let is_negated = format.starts_with(b"^");
    let rest = &format[usize::from(is_negated)..];
    let end = 1 + rest.get(1..)?.iter().position(|&byte| byte == b']')?;
    let (mut members, mut set) = (&rest[..end], [is_negated; 256]);
    *format = &rest[end + 1..];
    loop {
        let (first, last, tail) = match *members {
            [first, b'-', last, ref tail @ ..] if first <= last => (first, last, tail),
            [only, ref tail @ ..] => (only, only, tail),
            [] => return Some(set),
        };
        set[usize::from(first)..=usize::from(last)].fill(!is_negated);
        members = tail;
    }
}

/// A text that matches `format`, with `number` for each numeric conversion. For example,
/// `"%d:%s"` and `"1"` give `"1:a"`. A scan that fails covers no new code until all its
/// conversions match, so the search cannot find them one by one.
fn matching_text(mut format: &[u8], number: &[u8]) -> Option<Vec<u8>> {
    let mut text = Vec::new();
    while let Some(&byte) = format.split_off_first() {
        if byte != b'%' {
            text.push(byte);
            continue;
        }
        take_position(&mut format);
        format = format.strip_prefix(b"*").unwrap_or(format);
        let width = take_number(&mut format);
        format = format.strip_prefix(b"m").unwrap_or(format);
        Length::take(&mut format);
        match *format.split_off_first()? {
            b'%' => text.push(b'%'),
            b'n' => {}
            b'c' => text.extend(vec![b'a'; width.unwrap_or(1).min(MAX_SUGGESTED_WIDTH)]),
            b's' => text.push(b'a'),
            b'[' => {
                let set = take_set(&mut format)?;
                text.push((b'a'..=b'z').chain(1..=u8::MAX).find(|&it| set[usize::from(it)])?);
            }
            _ => text.extend(number.iter().take(width.unwrap_or(usize::MAX))),
        }
    }
    Some(text)
}

/// Stores the results of a scan, and returns the result of the function.
fn assign(call: &mut Call<'_>, scan: Scan, mut values: ValueReader) -> Outcome {
    call.machine.charge(WORK + 2 * scan.consumed as u64);
    if let Some([found, expected]) = &scan.mismatch {
        call.machine.notify(Event::Compared([found, expected]));
    }
    if scan.failure.is_some() && call.machine.is_traced() {
        for number in SUGGESTED_NUMBERS {
            if let Some(text) = matching_text(&scan.unmatched_format, number) {
                call.machine.notify(Event::Compared([&scan.unmatched_text, &text]));
            }
        }
    }
    for Assignment { position, bytes, allocates } in scan.assignments {
        let mut to = values.take(call, position)?;
        if allocates {
            let block = call.allocate(bytes.len() as u64)?;
            call.store(std::mem::replace(&mut to, block), 8, block)?;
        }
        call.machine.memory.write(to, &bytes)?;
    }
    match scan.failure {
        Some(Failure::Unsupported) => unsupported("this conversion of 'scanf'"),
        Some(Failure::EndOfInput) if scan.converted == 0 => Ok(MINUS_ONE),
        _ => Ok(scan.converted),
    }
}

fn from_string(call: &mut Call<'_>, values: Values) -> Outcome {
    let scan = Scan::of(&call.string_argument(0)?, &call.string_argument(1)?);
    assign(call, scan, ValueReader::new(values, 1))
}

fn from_standard_input(call: &mut Call<'_>, values: Values) -> Outcome {
    let stream = call.standard(Standard::Input)?;
    from_stream(call, stream, 0, values)
}

fn from_stream(
    call: &mut Call<'_>,
    stream: Address,
    format_position: usize,
    values: Values,
) -> Outcome {
    let format = call.string_argument(format_position)?;
    let scan = call.scan_stream(stream, |text| Scan::of(text, &format))?;
    assign(call, scan, ValueReader::new(values, format_position))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suggested_text_matches_its_format() {
        for format in ["%d:%s", "%2hhx-%*3c%n %[^a-z,],%lf%%", "to %ms %[0-9]"] {
            let text = matching_text(format.as_bytes(), b"2147483647").unwrap();
            let scan = Scan::of(&text, format.as_bytes());
            assert!(scan.failure.is_none() && scan.consumed == text.len(), "{format}");
        }
    }
}
