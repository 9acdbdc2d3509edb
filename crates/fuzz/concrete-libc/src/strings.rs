// SPDX-License-Identifier: Apache-2.0
//! `<string.h>` and `<strings.h>`. A function accesses what glibc's must access, and no more.

use cfa_vm::{Address, Event, MemoryEvent};
use libc::ENOMEM;

use crate::call::{Call, Outcome};
use crate::host;
use crate::library::{Definition, function};

/// The most bytes of each operand of a comparison that observers are told.
const MAX_COMPARED: usize = 64;
/// The length limit that stands for "no limit", so that functions such as `strcmp` and `strncmp`
/// can share code.
pub(crate) const UNBOUNDED: u64 = u64::MAX;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("memcpy", |call| copy_bytes(call).map(|_| call.argument(0))).accessing_all(),
    function("mempcpy __mempcpy", copy_bytes),
    function("memmove", |call| {
        let [to, from, size] = call.arguments();
        call.copy(to, from, size).map(|()| to)
    })
    .accessing_all(),
    function("bcopy", |call| {
        let [from, to, size] = call.arguments();
        call.copy(to, from, size).map(|()| 0)
    }),
    function("memccpy", memccpy),
    function("memset memset_explicit", |call| fill(call, call.argument(1) as u8, 2))
        .accessing_all(),
    function("bzero explicit_bzero", |call| fill(call, 0, 1)),
    function("memcmp bcmp", memcmp).accessing_all(),
    function("memchr", |call| find_byte(call, call.argument(2))),
    function("rawmemchr", |call| find_byte(call, UNBOUNDED)),
    function("memrchr", |call| {
        let [address, byte, size] = call.arguments();
        let bytes = call.machine.memory.read(address, size)?;
        Ok(pointer_to(address, bytes.iter().rposition(|&own| own == byte as u8)))
    }),
    function("memmem", |call| {
        let [text, text_size, word, word_size] = call.arguments();
        let word = call.machine.memory.read(word, word_size)?.to_vec();
        let bytes = call.machine.memory.read(text, text_size)?.to_vec();
        Ok(pointer_to(text, call.search(&bytes, &word)))
    }),
    function("strlen", |call| call.length(call.argument(0), UNBOUNDED)).accessing_all(),
    function("strnlen", |call| call.length(call.argument(0), call.argument(1))),
    function("strcpy", |call| {
        call.copy_string(call.argument(0), call.argument(1)).map(|_| call.argument(0))
    })
    .accessing_all(),
    function("stpcpy __stpcpy", |call| call.copy_string(call.argument(0), call.argument(1))),
    function("strncpy", |call| copy_padded(call).map(|_| call.argument(0))).accessing_all(),
    function("stpncpy", copy_padded),
    function("strcat", |call| append(call, UNBOUNDED)).accessing_all(),
    function("strncat", |call| append(call, call.argument(2))),
    function("strlcpy", |call| copy_truncated(call, 0)),
    function("strlcat", |call| {
        let used = call.length(call.argument(0), call.argument(2))?;
        copy_truncated(call, used)
    }),
    function("strdup __strdup", |call| duplicate(call, UNBOUNDED)).null_on_error().may_fail(ENOMEM),
    function("strndup __strndup", |call| duplicate(call, call.argument(1)))
        .null_on_error()
        .may_fail(ENOMEM),
    function("strcmp strcoll", |call| compare(call, UNBOUNDED, |byte| byte)).accessing_all(),
    function("strncmp", |call| compare(call, call.argument(2), |byte| byte)),
    function("strcasecmp", |call| compare(call, UNBOUNDED, |byte| byte.to_ascii_lowercase())),
    function("strncasecmp", |call| {
        compare(call, call.argument(2), |byte| byte.to_ascii_lowercase())
    }),
    function("strverscmp", |call| {
        Ok(host::compare_versions(&call.string_argument(0)?, &call.string_argument(1)?) as u64)
    }),
    function("strxfrm", |call| copy_truncated(call, 0)),
    function("strchr index", |call| {
        let end = find_character(call)?;
        Ok(if call.load(end, 1)? as u8 == call.argument(1) as u8 { end } else { 0 })
    })
    .accessing_all(),
    function("strchrnul", find_character),
    function("strrchr rindex", |call| {
        let [address, byte] = call.arguments();
        let text = call.string(address)?;
        let position = if byte as u8 == 0 {
            Some(text.len())
        } else {
            text.iter().rposition(|&own| own == byte as u8)
        };
        Ok(pointer_to(address, position))
    }),
    function("strstr", |call| {
        let (text, word) = (call.string_argument(0)?, call.string_argument(1)?);
        Ok(pointer_to(call.argument(0), call.search(&text, &word)))
    }),
    function("strcasestr", |call| {
        let (text, word) = (call.string_argument(0)?, call.string_argument(1)?);
        Ok(pointer_to(
            call.argument(0),
            call.search(&text.to_ascii_lowercase(), &word.to_ascii_lowercase()),
        ))
    }),
    function("strspn", |call| call.span(call.argument(0), call.argument(1), true)),
    function("strcspn", |call| call.span(call.argument(0), call.argument(1), false)),
    function("strpbrk", |call| {
        let end = call.argument(0) + call.span(call.argument(0), call.argument(1), false)?;
        Ok(if call.load(end, 1)? == 0 { 0 } else { end })
    }),
    function("strtok", |call| {
        let start = if call.argument(0) == 0 { call.libc.next_token } else { call.argument(0) };
        let (token, rest) = next_token(call, start)?;
        call.libc.next_token = rest;
        Ok(token)
    }),
    function("strtok_r __strtok_r", |call| {
        let [text, _, state] = call.arguments();
        let start = if text == 0 { call.load(state, 8)? } else { text };
        let (token, rest) = next_token(call, start)?;
        call.store(state, 8, rest)?;
        Ok(token)
    }),
    function("strsep", strsep),
    function("basename", |call| {
        let path = call.argument(0);
        Ok(path
            + call
                .string(path)?
                .iter()
                .rposition(|&byte| byte == b'/')
                .map_or(0, |at| at as u64 + 1))
    }),
    function("__xpg_basename", posix_basename),
    function("dirname", dirname),
];

fn pointer_to(address: Address, position: Option<usize>) -> Address {
    position.map_or(0, |position| address + position as u64)
}

impl Call<'_> {
    pub(crate) fn length(&mut self, address: Address, limit: u64) -> Outcome {
        Ok(self.bounded_string(address, limit)?.len() as u64)
    }

    pub(crate) fn copy(&mut self, to: Address, from: Address, size: u64) -> Outcome<()> {
        self.machine.memory.copy(to, from, size)?;
        self.machine.notify(Event::Copied { to, from, size });
        Ok(())
    }

    /// Copies the string at `from` to `to`. Returns the address of the terminator of the copy.
    fn copy_string(&mut self, to: Address, from: Address) -> Outcome {
        let length = self.length(from, UNBOUNDED)?;
        self.copy(to, from, length + 1)?;
        Ok(to + length)
    }

    /// The position of the first occurrence of a word.
    fn search(&mut self, text: &[u8], word: &[u8]) -> Option<usize> {
        self.machine.notify(Event::Compared([&text[..text.len().min(word.len())], word]));
        self.machine.charge(text.len() as u64);
        if word.is_empty() {
            Some(0)
        } else {
            text.windows(word.len()).position(|part| part == word)
        }
    }

    /// The number of characters at the start of a text that are, or are not, in the string `set`.
    fn span(&mut self, text: Address, set: Address, are_in_set: bool) -> Outcome {
        let mut is_member = [false; 256];
        for &byte in self.string(set)? {
            is_member[usize::from(byte)] = true;
        }
        self.report_alternatives(text, set);
        let is_end = |byte: u8| byte == 0 || is_member[usize::from(byte)] != are_in_set;
        Ok(self.machine.memory.scan(text, UNBOUNDED, is_end)?.len() as u64)
    }

    /// Tells the observers that the first character of a text is compared with those of a set.
    fn report_alternatives(&self, text: Address, set: Address) {
        if self.machine.is_traced()
            && let Some(first) = self.machine.memory.stored(text).get(..1)
        {
            let members =
                self.machine.memory.stored(set).chunks(1).take_while(|member| member[0] != 0);
            members
                .take(8)
                .for_each(|member| self.machine.notify(Event::Compared([first, member])));
        }
    }

    /// Tells the observers about a comparison of at most `limit` bytes.
    fn report_comparison(&self, addresses: [Address; 2], limit: u64, are_strings: bool) {
        if self.machine.is_traced() {
            self.machine.notify(Event::Compared(addresses.map(|address| {
                let stored = self.machine.memory.stored(address);
                let bytes = &stored[..stored.len().min(MAX_COMPARED).min(limit as usize)];
                let end = bytes.iter().position(|&byte| are_strings && byte == 0);
                &bytes[..end.unwrap_or(bytes.len())]
            })));
        }
    }
}

/// Copies bytes as `mempcpy` does. Returns the address after the copy.
fn copy_bytes(call: &mut Call<'_>) -> Outcome {
    let [to, from, size] = call.arguments();
    call.machine.notify(Event::Accesses { pointer: 0, size: 2 });
    call.machine.notify(Event::Accesses { pointer: 1, size: 2 });
    call.copy(to, from, size)?;
    Ok(to + size)
}

fn memccpy(call: &mut Call<'_>) -> Outcome {
    let [to, from, last, size] = call.arguments();
    let before = call.machine.memory.scan(from, size, |byte| byte == last as u8)?.len() as u64;
    call.copy(to, from, size.min(before + 1))?;
    Ok(if before < size { to + before + 1 } else { 0 })
}

fn fill(call: &mut Call<'_>, byte: u8, position_of_size: usize) -> Outcome {
    let to = call.argument(0);
    call.machine.notify(Event::Accesses { pointer: 0, size: position_of_size });
    call.machine.memory.fill(to, byte, call.argument(position_of_size))?;
    Ok(to)
}

fn memcmp(call: &mut Call<'_>) -> Outcome {
    let [left, right, size] = call.arguments();
    call.machine.memory.read(left, size)?;
    call.machine.memory.read(right, size)?;
    call.report_comparison([left, right], size, false);
    let memory = &call.machine.memory;
    let mut pairs = memory.stored(left).iter().zip(memory.stored(right)).take(size as usize);
    let difference = pairs.find(|(left, right)| left != right);
    Ok(difference.map_or(0, |(&left, &right)| (i64::from(left) - i64::from(right)) as u64))
}

fn find_byte(call: &mut Call<'_>, size: u64) -> Outcome {
    let [address, wanted] = call.arguments();
    let before = call.machine.memory.scan(address, size, |byte| byte == wanted as u8)?.len() as u64;
    Ok(if before < size { address + before } else { 0 })
}

/// The address of the first occurrence of a character in a string, or else of the terminator.
fn find_character(call: &mut Call<'_>) -> Outcome {
    let (address, wanted) = (call.argument(0), call.argument(1) as u8);
    let before =
        call.machine.memory.scan(address, UNBOUNDED, |byte| byte == wanted || byte == 0)?.len();
    if call.machine.is_traced() {
        // Either of the two may come from the input.
        for character in call.machine.memory.stored(address)[..before].chunks(1).take(16) {
            call.machine.notify(Event::Compared([character, &[wanted]]));
        }
    }
    Ok(address + before as u64)
}

/// Implements `stpncpy`: copies at most `n` characters and pads with zeros. Returns the address
/// after the last copied character.
fn copy_padded(call: &mut Call<'_>) -> Outcome {
    let [to, from, size] = call.arguments();
    let length = call.length(from, size)?;
    call.machine.notify(Event::Accesses { pointer: 0, size: 2 });
    call.machine.memory.bytes_mut(to, size)?;
    call.copy(to, from, length)?;
    call.machine.memory.fill(to + length, 0, size - length)?;
    Ok(to + length)
}

fn append(call: &mut Call<'_>, limit: u64) -> Outcome {
    let [to, from] = call.arguments();
    let (end, length) = (to + call.length(to, UNBOUNDED)?, call.length(from, limit)?);
    call.machine.memory.bytes_mut(end, length + 1)?;
    call.copy(end, from, length)?;
    call.store(end + length, 1, 0)?;
    Ok(to)
}

/// Copies as much of a string as fits behind the `used` bytes of a buffer. Returns the total length
/// without truncation, as `strlcat` does.
fn copy_truncated(call: &mut Call<'_>, used: u64) -> Outcome {
    let [to, from, size] = call.arguments();
    let text = call.string(from)?.to_vec();
    if used < size {
        call.write_string(to + used, &text[..text.len().min((size - used - 1) as usize)])?;
    }
    Ok(used + text.len() as u64)
}

fn duplicate(call: &mut Call<'_>, limit: u64) -> Outcome {
    let from = call.argument(0);
    let length = call.length(from, limit)?;
    let block = call.allocate(length + 1)?;
    call.copy(block, from, length)?;
    call.store(block + length, 1, 0)?;
    Ok(block)
}

/// Implements the `strcmp` family: compares at most `limit` bytes of the first two arguments, after
/// mapping each byte by `fold`. Returns the difference of the first unequal bytes, or 0.
fn compare(call: &mut Call<'_>, limit: u64, fold: impl Fn(u8) -> u8) -> Outcome {
    let [left, right] = call.arguments();
    call.report_comparison([left, right], limit, true);
    let memory = &call.machine.memory;
    let pairs = memory.stored(left).iter().zip(memory.stored(right)).take(limit as usize);
    let equal =
        pairs.take_while(|&(&left, &right)| left != 0 && fold(left) == fold(right)).count() as u64;
    if equal > 0 {
        for address in [left, right] {
            memory.notify(MemoryEvent::Scan { address, size: equal });
        }
    }
    call.machine.charge(equal / 2);
    for position in equal..limit {
        let [left, right] = [call.load(left + position, 1)?, call.load(right + position, 1)?]
            .map(|it| fold(it as u8));
        if left != right || left == 0 {
            return Ok((i64::from(left) - i64::from(right)) as u64);
        }
    }
    Ok(0)
}

/// One step of `strtok` from `start`, with the delimiters in the second argument. Terminates the
/// token in place, and returns its address (null if there is none) and the address at which to
/// continue.
fn next_token(call: &mut Call<'_>, start: Address) -> Outcome<(Address, Address)> {
    let token = start + call.span(start, call.argument(1), true)?;
    let end = token + call.span(token, call.argument(1), false)?;
    if call.load(end, 1)? == 0 {
        return Ok((if end == token { 0 } else { token }, end));
    }
    call.store(end, 1, 0)?;
    Ok((token, end + 1))
}

fn strsep(call: &mut Call<'_>) -> Outcome {
    let [state, separators] = call.arguments();
    let token = call.load(state, 8)?;
    if token == 0 {
        return Ok(0);
    }
    let end = token + call.span(token, separators, false)?;
    let is_last = call.load(end, 1)? == 0;
    if !is_last {
        call.store(end, 1, 0)?;
    }
    call.store(state, 8, if is_last { 0 } else { end + 1 })?;
    Ok(token)
}

/// The length of a path without the slashes at its end.
fn length_without_slashes(path: &[u8]) -> usize {
    path.iter().rposition(|&byte| byte != b'/').map_or(0, |last| last + 1)
}

/// The path that the argument is; a null pointer stands for the empty one.
fn optional_path(call: &mut Call<'_>) -> Outcome<Vec<u8>> {
    if call.argument(0) == 0 { Ok(Vec::new()) } else { Ok(call.string_argument(0)?) }
}

fn posix_basename(call: &mut Call<'_>) -> Outcome {
    let (address, path) = (call.argument(0), optional_path(call)?);
    let end = length_without_slashes(&path);
    if path.is_empty() {
        return Ok(call.constant_string(b".")?);
    } else if end == 0 {
        return Ok(address + path.len() as u64 - 1);
    } else if end < path.len() {
        call.store(address + end as u64, 1, 0)?;
    }
    Ok(address + path[..end].iter().rposition(|&byte| byte == b'/').map_or(0, |at| at as u64 + 1))
}

fn dirname(call: &mut Call<'_>) -> Outcome {
    let (address, path) = (call.argument(0), optional_path(call)?);
    let slash = path[..length_without_slashes(&path)].iter().rposition(|&byte| byte == b'/');
    let Some(slash) = slash.or(path.starts_with(b"/").then_some(0)) else {
        return Ok(call.constant_string(b".")?);
    };
    call.store(address + length_without_slashes(&path[..slash]).max(1) as u64, 1, 0)?;
    Ok(address)
}
