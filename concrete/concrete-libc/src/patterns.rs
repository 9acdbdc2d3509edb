// SPDX-License-Identifier: Apache-2.0
//! POSIX regular expressions and `fnmatch`, by the functions of the host.
//!
//! Those have no limit on their work, so a pattern that could take long goes to the confined
//! process, where a call is far slower but can be cut off.

use std::cell::RefCell;
use std::rc::Rc;

use cfa::Fault;
use cfa_vm::Event;
use rustc_hash::FxHashMap;

use crate::call::{Call, Outcome};
use crate::host::{self, Regex};
use crate::library::{Definition, function};

/// The size of `regex_t` in bytes. In this library, its first word holds the index of the compiled
/// expression.
const REGEX_SIZE: u64 = 64;
const GROUP_COUNT_OFFSET: u64 = 48;
/// The flag `REG_STARTEND` of `regexec`, which limits the match to a range of the text.
const WITHIN_RANGE: i32 = 4;
/// The flag `FNM_EXTMATCH` of `fnmatch`, which enables extended patterns such as `+(a|b)`.
const EXTENDED_GLOBS: i32 = 32;

/// The maximum length of a cheap regular expression once all its repetitions are written out.
/// The constants that follow limit its operators that may match the empty string.
const MAX_EXPANDED_LENGTH: u64 = 2_000;
const MAX_ANCHORS: usize = 6;
const MAX_REPEATED_GROUPS: usize = 3;
/// The maximum length of a text that is matched against a pattern. The next constant applies to
/// patterns with a back-reference.
const MAX_TEXT: usize = 4_096;
const MAX_TEXT_WITH_BACK_REFERENCE: usize = 80;
/// The maximum number of compiled regular expressions that are cached between runs.
const MAX_CACHED: usize = 256;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("regcomp", regcomp),
    function("regexec", regexec),
    function("regfree", |call| {
        if is_confined(call)? {
            return call.call_glibc("regfree", call.arguments);
        }
        Ok(call.store(call.argument(0), 8, 0).map(|()| 0)?)
    }),
    function("regerror", regerror),
    function("fnmatch", fnmatch),
];

/// A compiled regular expression.
struct Pattern {
    regex: Regex,
    shape: Shape,
    text: Vec<u8>,
    /// The flags of `regcomp`.
    flags: i32,
}

/// Compiled expressions by their text and their flags.
type Cache = FxHashMap<(Vec<u8>, i32), Rc<Pattern>>;

/// The compiled regular expressions of a process.
#[derive(Clone, Default)]
pub(crate) struct Patterns {
    compiled: Vec<Rc<Pattern>>,
    /// The cache of compiled regular expressions, which all runs share.
    cache: Rc<RefCell<Cache>>,
}

/// The properties of a regular expression on which its cost depends.
#[derive(Default)]
struct Shape {
    groups: u64,
    expanded_length: u64,
    anchors: usize,
    /// The repetitions of groups, of back-references and of other repetitions.
    repeated_groups: usize,
    repetitions: usize,
    has_back_reference: bool,
}

impl Shape {
    fn of(pattern: &[u8], is_extended: bool) -> Self {
        let mut shape = Self { expanded_length: pattern.len() as u64, ..Self::default() };
        let (mut rest, mut follows_group) = (pattern, false);
        while let [first, tail @ ..] = rest {
            let (byte, is_escaped, tail) = match (first, tail) {
                (b'\\', [escaped, tail @ ..]) => (*escaped, true, tail),
                _ => (*first, false, tail),
            };
            rest = tail;
            let is_operator = is_escaped != is_extended;
            let copies = match byte {
                b'*' if !is_escaped => Some(1),
                b'?' if is_operator => Some(1),
                b'+' if is_operator => Some(2),
                b'{' if is_operator => Some(greatest_bound(&mut rest)),
                _ => None,
            };
            if let Some(copies) = copies {
                shape.repetitions += 1;
                shape.repeated_groups += usize::from(follows_group);
                shape.expanded_length = match follows_group {
                    true => shape.expanded_length.saturating_mul(copies),
                    false => shape.expanded_length.saturating_add(copies),
                };
            }
            let is_back_reference = is_escaped && byte.is_ascii_digit();
            shape.has_back_reference |= is_back_reference;
            shape.groups += u64::from(byte == b'(' && is_operator);
            shape.anchors +=
                usize::from(if is_escaped { &b"bB<>`'"[..] } else { b"^$" }.contains(&byte));
            if byte == b'[' && !is_escaped {
                rest = after_bracket(rest);
            }
            follows_group = copies.is_some() || is_back_reference || byte == b')' && is_operator;
        }
        shape
    }

    fn is_cheap(&self) -> bool {
        self.expanded_length <= MAX_EXPANDED_LENGTH
            && self.anchors <= MAX_ANCHORS
            && self.repeated_groups <= MAX_REPEATED_GROUPS
            && !(self.has_back_reference && (self.repeated_groups > 0 || self.repetitions > 2))
    }
}

/// Reads `m,n}` and returns one more than the greater number.
fn greatest_bound(rest: &mut &[u8]) -> u64 {
    let length = rest.iter().take_while(|byte| byte.is_ascii_digit() || **byte == b',').count();
    let value = |digits: &[u8]| {
        digits.iter().fold(0u64, |value, digit| {
            value.saturating_mul(10).saturating_add((digit - b'0').into())
        })
    };
    let greatest = rest[..length].split(|&byte| byte == b',').map(value).max().unwrap_or(0);
    let after = &rest[length..];
    *rest = after.strip_prefix(b"}").or(after.strip_prefix(b"\\}")).unwrap_or(after);
    greatest.saturating_add(1)
}

/// What follows a bracket expression, given what follows its `[`.
fn after_bracket(mut rest: &[u8]) -> &[u8] {
    rest = rest.strip_prefix(b"^").unwrap_or(rest);
    rest = rest.strip_prefix(b"]").unwrap_or(rest);
    loop {
        rest = match rest {
            [] => return rest,
            [b']', tail @ ..] => return tail,
            [b'[', kind @ (b':' | b'.' | b'='), tail @ ..] => {
                let end = tail.windows(2).position(|pair| pair == [*kind, b']']);
                &tail[end.map_or(tail.len(), |end| end + 2)..]
            }
            [_, tail @ ..] => tail,
        };
    }
}

fn regcomp(call: &mut Call<'_>) -> Outcome {
    let (address, text, flags) = (call.argument(0), call.string_argument(1)?, call.int(2));
    let shape = Shape::of(&text, flags & libc::REG_EXTENDED != 0);
    if !shape.is_cheap() {
        return call.call_glibc("regcomp", call.arguments);
    }
    call.machine.memory.fill(address, 0, REGEX_SIZE)?;
    let cache = Rc::clone(&call.libc.patterns.cache);
    let (mut cache, key) = (cache.borrow_mut(), (text, flags));
    let pattern = match cache.get(&key) {
        Some(pattern) => Rc::clone(pattern),
        None => {
            call.machine.charge(3_000 + 500 * shape.expanded_length);
            let regex = match Regex::new(&key.0, flags) {
                Ok(regex) => regex,
                Err(code) => return Ok(code as u64),
            };
            if cache.len() == MAX_CACHED {
                cache.clear();
            }
            let pattern = Rc::new(Pattern { regex, shape, text: key.0.clone(), flags });
            cache.insert(key, Rc::clone(&pattern));
            pattern
        }
    };
    call.store(address + GROUP_COUNT_OFFSET, 8, pattern.shape.groups)?;
    call.libc.patterns.compiled.push(pattern);
    call.store(address, 8, call.libc.patterns.compiled.len() as u64)?;
    Ok(0)
}

/// Whether the confined process has compiled the `regex_t` in the first argument.
fn is_confined(call: &mut Call<'_>) -> Outcome<bool> {
    let first_word = call.load(call.argument(0), 8)?;
    Ok(call.machine.memory.is_foreign(first_word))
}

/// Leaves a call of `regexec` with a cheap pattern to the confined process.
fn match_confined(call: &mut Call<'_>, pattern: &Pattern) -> Outcome {
    let [_, text, count, groups, flags] = call.arguments();
    let compiled =
        call.create("a regular expression", REGEX_SIZE + pattern.text.len() as u64 + 1)?;
    call.write_string(compiled + REGEX_SIZE, &pattern.text)?;
    call.call_glibc("regcomp", &[compiled, compiled + REGEX_SIZE, pattern.flags as u64])?;
    let result = call.call_glibc("regexec", &[compiled, text, count, groups, flags])?;
    call.call_glibc("regfree", &[compiled])?;
    call.machine.memory.release(compiled);
    Ok(result)
}

fn regexec(call: &mut Call<'_>) -> Outcome {
    let ([address, _, count, groups], flags) = (call.arguments(), call.int(4));
    let number = call.load(address, 8)? as usize;
    let Some(pattern) = call.libc.patterns.compiled.get(number.wrapping_sub(1)).cloned() else {
        if is_confined(call)? {
            return call.call_glibc("regexec", call.arguments);
        }
        return call.violate(Fault::Precondition, "the regular expression is not compiled");
    };
    if flags & WITHIN_RANGE != 0 {
        return match_confined(call, &pattern);
    }
    let text = call.string_argument(1)?;
    let max_text =
        if pattern.shape.has_back_reference { MAX_TEXT_WITH_BACK_REFERENCE } else { MAX_TEXT };
    if text.len() > max_text {
        return match_confined(call, &pattern);
    }
    // A search starts again at each position.
    call.machine.charge(500 + (text.len() as u64 + 16).pow(2) / 2);
    if call.machine.is_traced() {
        for literal in
            pattern.text.split(|byte| b"^$[]()*+?\\|.{}".contains(byte)).filter(|it| !it.is_empty())
        {
            call.machine.notify(Event::Compared([&text[text.len().saturating_sub(1)..], literal]));
        }
    }
    let count = if pattern.flags & libc::REG_NOSUB == 0 { count } else { 0 };
    let Some(found) =
        pattern.regex.find(&text, count.min(pattern.shape.groups + 1) as usize, flags)
    else {
        return Ok(libc::REG_NOMATCH as u64);
    };
    call.machine.memory.fill(groups, 0xff, count.saturating_mul(8))?;
    call.machine
        .memory
        .write(groups, &Vec::from_iter(found.iter().flatten().flat_map(|it| it.to_le_bytes())))?;
    Ok(0)
}

fn regerror(call: &mut Call<'_>) -> Outcome {
    let [_, _, buffer, size] = call.arguments();
    let Some(message) = Regex::message(call.int(0)) else {
        return call.violate(Fault::Precondition, "the number is no code of an error");
    };
    if size > 0 {
        call.write_string(buffer, &message[..message.len().min(size as usize - 1)])?;
    }
    Ok(message.len() as u64 + 1)
}

fn fnmatch(call: &mut Call<'_>) -> Outcome {
    let (pattern, name, flags) = (call.string_argument(0)?, call.string_argument(1)?, call.int(2));
    if pattern.len().max(name.len()) > MAX_TEXT
        || flags & EXTENDED_GLOBS != 0 && pattern.contains(&b'(')
    {
        return call.call_glibc("fnmatch", call.arguments);
    }
    call.machine.charge((pattern.len() as u64 + 1) * (name.len() as u64 + 1));
    call.machine.notify(Event::Compared([&name, &pattern]));
    Ok(host::match_name(&pattern, &name, flags) as u64)
}
