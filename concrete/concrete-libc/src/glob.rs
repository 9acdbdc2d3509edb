// SPDX-License-Identifier: Apache-2.0
//! `<glob.h>` on the files of the test case. Each component of a pattern is matched by `fnmatch`.
//!
//! A run ends at escapes, braces, `~` and empty components, and at an error that the program wants to hear of.

use cfa_vm::Address;
use libc::{
    GLOB_APPEND, GLOB_BRACE, GLOB_DOOFFS, GLOB_ERR, GLOB_MARK, GLOB_NOCHECK, GLOB_NOESCAPE,
    GLOB_NOMATCH, GLOB_NOSORT, GLOB_TILDE,
};
use test_case::EntryKind;

use crate::call::{Call, Outcome, unsupported};
use crate::descriptors::WORKING_DIRECTORY;
use crate::file_system::{NodeKind, Path};
use crate::host;
use crate::library::{Definition, function};

const SUPPORTED_FLAGS: i32 = GLOB_APPEND
    | GLOB_BRACE
    | GLOB_DOOFFS
    | GLOB_ERR
    | GLOB_MARK
    | GLOB_NOCHECK
    | GLOB_NOESCAPE
    | GLOB_NOSORT
    | GLOB_TILDE;
/// The flag by which glibc says that a wildcard has matched.
const GLOB_MAGCHAR: i32 = 1 << 8;
/// The offsets of `gl_pathv`, `gl_offs` and `gl_flags` in a `glob_t`, which starts with `gl_pathc`.
const VECTOR_OFFSET: u64 = 8;
const RESERVED_OFFSET: u64 = 16;
const FLAGS_OFFSET: u64 = 24;
/// The maximum number of matches of `glob`. A pattern such as `*/../*/../*` has exponentially many.
const MAX_MATCHES: usize = 10_000;

pub(crate) const FUNCTIONS: &[Definition] =
    &[function("glob", glob), function("globfree", globfree)];

fn has_wildcard(pattern: &[u8]) -> bool {
    pattern.iter().any(|byte| b"*?[".contains(byte))
}

fn is_supported(pattern: &[u8]) -> bool {
    let relative = pattern.strip_prefix(b"/").unwrap_or(pattern);
    !pattern.starts_with(b"~")
        && !pattern.iter().any(|byte| b"\\{".contains(byte))
        && !relative.split(|&byte| byte == b'/').any(<[u8]>::is_empty)
}

fn glob(call: &mut Call<'_>) -> Outcome {
    let &[_, _, on_error, found] = call.arguments else {
        return unsupported("a function 'glob' that is not the one of the library");
    };
    let (pattern, mut flags) = (call.path_argument(0)?, call.int(1));
    if flags & !SUPPORTED_FLAGS != 0 || !is_supported(&pattern) {
        return unsupported("this pattern or flag of 'glob'");
    }
    let mut names = expand(call, &pattern, on_error != 0 || flags & GLOB_ERR != 0)?;
    if has_wildcard(&pattern) {
        flags |= GLOB_MAGCHAR;
    }
    if names.is_empty() && flags & GLOB_NOCHECK != 0 {
        names.push(pattern);
    }
    for name in &mut names {
        if flags & GLOB_MARK != 0 && directory_path(call, name).is_some() {
            name.push(b'/');
        }
    }
    names.sort();
    store_names(call, found, &names, flags)?;
    Ok(if names.is_empty() { GLOB_NOMATCH as u64 } else { 0 })
}

/// The absolute path for a name, if the name leads to a directory.
fn directory_path(call: &mut Call<'_>, name: &[u8]) -> Option<Path> {
    let path = call.libc.resolve_at(WORKING_DIRECTORY, name, true).ok()?;
    let node = call.libc.lookup(&path)?;
    (call.libc.files.node(node).kind == NodeKind::Directory).then_some(path)
}

/// The names of the existing files that match a pattern.
fn expand(call: &mut Call<'_>, pattern: &[u8], reports_errors: bool) -> Outcome<Vec<Vec<u8>>> {
    // Each prefix is empty or ends with a slash.
    let mut prefixes = vec![Vec::new()];
    for component in pattern.split(|&byte| byte == b'/') {
        for prefix in std::mem::take(&mut prefixes) {
            if !has_wildcard(component) {
                prefixes.push([&prefix, component, b"/"].concat());
            } else if let Some(directory) = directory_path(call, &[&prefix[..], b"."].concat()) {
                for name in call.names_in(&directory)?.iter() {
                    if host::match_name(component, name, libc::FNM_PERIOD) == 0 {
                        prefixes.push([&prefix[..], name, b"/"].concat());
                    }
                }
            } else if reports_errors {
                return unsupported("a directory that 'glob' cannot open");
            }
            if prefixes.len() > MAX_MATCHES {
                return unsupported("a pattern of 'glob' with very many matches");
            }
        }
    }
    let mut names = Vec::new();
    for mut name in prefixes {
        name.pop();
        let path = call.libc.resolve_at(WORKING_DIRECTORY, &name, false);
        if path.and_then(|path| call.libc.existing(&path, EntryKind::File)).is_ok() {
            names.push(name);
        }
    }
    Ok(names)
}

/// Adds names to a `glob_t`, which is initialised first unless the flags have `GLOB_APPEND`.
fn store_names(call: &mut Call<'_>, found: Address, names: &[Vec<u8>], flags: i32) -> Outcome<()> {
    if flags & GLOB_DOOFFS == 0 {
        call.store(found + RESERVED_OFFSET, 8, 0)?;
    }
    if flags & GLOB_APPEND == 0 {
        call.store_words(found, &[0, 0])?;
    }
    let (count, old_vector) = (call.load(found, 8)?, call.load(found + VECTOR_OFFSET, 8)?);
    if names.is_empty() && (old_vector != 0 || flags & GLOB_DOOFFS == 0) {
        return Ok(());
    }
    let used = call.load(found + RESERVED_OFFSET, 8)?.saturating_add(count);
    if used > MAX_MATCHES as u64 {
        return unsupported("a 'glob_t' with very many entries");
    }
    let mut pointers = Vec::new();
    for name in names {
        pointers.push(call.allocate_string(name)?);
    }
    pointers.push(0);
    let vector = call.reallocate(old_vector, 8 * (used + pointers.len() as u64))?;
    if old_vector == 0 {
        call.machine.memory.fill(vector, 0, 8 * used)?;
    }
    call.store_words(vector + 8 * used, &pointers)?;
    call.store_words(found, &[count + names.len() as u64, vector])?;
    Ok(call.store(found + FLAGS_OFFSET, 4, flags as u64)?)
}

fn globfree(call: &mut Call<'_>) -> Outcome {
    let found = call.argument(0);
    let vector = call.load(found + VECTOR_OFFSET, 8)?;
    if vector == 0 {
        return Ok(0);
    }
    let first = vector.wrapping_add(call.load(found + RESERVED_OFFSET, 8)?.wrapping_mul(8));
    for position in 0..call.load(found, 8)? {
        let name = call.load(first + 8 * position, 8)?;
        call.free(name)?;
    }
    call.free(vector)?;
    call.store(found + VECTOR_OFFSET, 8, 0)?;
    Ok(0)
}
