// SPDX-License-Identifier: Apache-2.0
//! The flags for a file that is not in the database, such as a harness or a fuzz target.
//!
//! It must see the same headers and macros as the code that it calls. So it is compiled like the
//! file that defines most of the functions that it calls, and also finds the headers beside that.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use c_sema::symbols::Binding;
use c_syntax::{Token, tokenize};
use file_io::shown;
use itertools::Itertools;
use plain_text::{from_os, to_path};

use super::members::{ENTRY_FUNCTIONS, Member, Reader};
use crate::Remarks;
use crate::database::{Command, REGENERATE};
use crate::paths::operand;

/// Reads a `file` that the compilation database does not list, such as a harness, with the compiler
/// options of a suitable `listed` file.
pub(super) fn read(
    file: &Path,
    listed: &[Member],
    database: &str,
    reader: &mut Reader<'_>,
    remarks: &mut Remarks,
) -> Result<Member, String> {
    crate::units::require_c_file(file)?;
    let text = crate::read(file)?;
    let tokens = tokenize(&text);
    let model = model(&tokens, listed).ok_or_else(|| {
        format!("{database} lists no C file whose flags would do for {}; {REGENERATE}", shown(file))
    })?;
    let includes = Vec::from_iter(tokens.iter().filter_map(Include::parse));
    let mut command =
        Command { parts: Vec::new(), products: BTreeSet::new(), ..model.command.clone() };
    command.unit.path = file.into();
    let beside = directory_of(model);
    // `<png.h>` means the project's header, but `<string.h>` does not mean its "string.h".
    let is_own = |include: &Include<'_>| {
        let system_marker = format!("/{}\" 1 3", include.name);
        beside.join(to_path(include.name)).is_file() && !model.text.text.contains(&system_marker)
    };
    let has_angled = includes.iter().any(|include| include.is_angled && is_own(include));
    search(&mut command, if has_angled { "-I" } else { "-iquote" }, &beside);

    let mut member = reader.read(vec![command.clone()]).remove(0);
    let mut note = format!(
        "{} is not in {database}; it is compiled like {}",
        shown(file),
        shown(model.path())
    );
    if member.obstacle.is_some() && !member.text.is_preprocessed {
        for directory in further_directories(&includes, listed) {
            search(&mut command, "-I", &directory);
        }
        member = reader.read(vec![command]).remove(0);
        note += ", and with the include paths of the other files";
    }
    remarks.notes.insert(note);
    Ok(Member { is_named: true, ..member })
}

/// The `listed` file whose compiler options are used for the harness that consists of `tokens`.
fn model<'m>(tokens: &[Token<'_>], listed: &'m [Member]) -> Option<&'m Member> {
    let calls = tokens.windows(2).filter(|pair| pair[1].text == "(").map(|pair| pair[0].text);
    let called = BTreeSet::from_iter(
        calls.filter(|name| !ENTRY_FUNCTIONS.contains(name) && !c_libc::names::is_function(name)),
    );
    let candidates = listed.iter().filter(|member| member.command.is_c);
    candidates.min_by_key(|member| {
        let defined = called.iter().filter(|name| member.binding(name) > Some(Binding::Local));
        let count = defined.count();
        let is_unreadable = member.obstacle.is_some();
        (!member.is_named, count == 0, is_unreadable, member.starts_a_program(), Reverse(count))
    })
}

/// Additional include directories for a file that the database does not list: the include paths of
/// all `listed` files, and the directories of those files if they contain one of the `includes`.
fn further_directories(includes: &[Include<'_>], listed: &[Member]) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for member in listed {
        for (option, value) in member.command.unit.compiler.preprocessor.iter().tuple_windows() {
            if ["-I", "-iquote", "-isystem"].contains(&option.as_str()) {
                directories.push(to_path(value));
            }
        }
    }
    let has_header = |directory: &PathBuf| {
        includes.iter().any(|include| directory.join(to_path(include.name)).is_file())
    };
    directories.extend(listed.iter().map(directory_of).filter(has_header));
    directories.into_iter().unique().collect()
}

fn directory_of(member: &Member) -> PathBuf {
    let parent = member.path().parent().filter(|parent| !parent.as_os_str().is_empty());
    parent.unwrap_or(Path::new(".")).into()
}

fn search(command: &mut Command, option: &str, directory: &Path) {
    command.unit.compiler.preprocessor.extend([option.into(), from_os(operand(directory))]);
}

/// An `#include` directive.
pub(super) struct Include<'t> {
    pub(super) name: &'t str,
    /// Whether the name is in angle brackets.
    is_angled: bool,
}

impl<'t> Include<'t> {
    pub(super) fn parse(token: &Token<'t>) -> Option<Self> {
        let operand = token.text.strip_prefix('#')?.trim_start().strip_prefix("include")?;
        let operand = operand.trim_start();
        let name = operand.strip_prefix(['<', '"'])?.split(['>', '"']).next()?;
        Some(Self { name, is_angled: operand.starts_with('<') })
    }
}
