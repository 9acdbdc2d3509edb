// SPDX-License-Identifier: Apache-2.0
//! Tells the user which files were chosen from a database. A choice on which the verdict may depend
//! is an assumption, unless the command line or the database has decided it.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::symbols::Binding;
use cfa::assertions::AssertionFunction;
use file_io::shown;
use itertools::Itertools;

use super::linker::{Linker, Owner, Reason};
use super::members::{ENTRY_FUNCTIONS, Member, Obstacle};
use crate::Remarks;
use crate::assembly::is_assembly;

/// The number of files or symbols after which a list is cut off.
const MAX_LISTED: usize = 6;

/// Adds to `remarks` the notes and assumptions that explain which files of the compilation
/// `database` are linked and which are left out.
///
/// # Errors
///
/// A C file does not exist, and may be the one that defines an undefined symbol.
pub(super) fn give(
    linker: &Linker<'_>,
    database: &str,
    remarks: &mut Remarks,
) -> Result<(), String> {
    let all = linker.members.iter();
    let left_out = Vec::from_iter(all.filter(|member| !linker.contains_file(member.path())));
    about_linked(linker, remarks);
    about_weak_definitions(linker, database, remarks);
    about_commands(linker, database, remarks);
    about_rivals(linker, &left_out, remarks);
    about_undefined(linker, &left_out, remarks)?;
    about_obstacles(linker, &left_out, remarks);
    let optional = Vec::from_iter(linker.optional().into_iter().map(|(member, _)| member));
    if !optional.is_empty() {
        remarks.assumptions.insert(format!(
            "these files are no part of the program, although a constructor or a definition in \
             them would change it (else name them): {}",
            files(&optional)
        ));
    }
    // What becomes of the other files is said above.
    let left_out = Vec::from_iter(left_out.into_iter().filter(|it| !is_assembly(it.path())));
    if !left_out.is_empty() {
        let start = linker.start.map(|start| format!(" starts in {} and", shown(start.path())));
        remarks.notes.insert(format!(
            "the program{} does not need these files of {database}, which are left out: {}",
            start.unwrap_or_default(),
            files(&left_out)
        ));
    }
    Ok(())
}

/// Adds to `remarks` an assumption, with the reason, for each linked file that the real build might
/// not link into this program.
fn about_linked(linker: &Linker<'_>, remarks: &mut Remarks) {
    for &(member, reason) in &linker.linked {
        let why = match reason {
            Reason::Given => continue,
            Reason::Borrowed(symbol) => {
                format!("it defines '{symbol}', although it is compiled for another program")
            }
            Reason::Needed(symbol) if linker.demand(symbol).is_from_system => {
                format!("it defines '{symbol}' in place of the system's library")
            }
            Reason::Needed(_) => continue,
            Reason::Optional(symbol) => {
                format!("it defines '{symbol}', although the program can be linked without that")
            }
            Reason::ActsWithoutReference => {
                "nothing refers to it, but it has a constructor, a handler or a section".into()
            }
        };
        let file = shown(member.path());
        remarks
            .assumptions
            .insert(format!("{file} is part of the program (else use --leave-out): {why}"));
    }
}

/// Adds to `remarks` the assumption that the first definition prevails, for the symbols that have
/// several weak definitions and no strong one.
fn about_weak_definitions(linker: &Linker<'_>, database: &str, remarks: &mut Remarks) {
    let all = linker.linked.iter().flat_map(|(member, _)| &member.interface.definitions);
    let weak = all.filter(|(symbol, binding)| {
        **binding == Binding::Weak && linker.binding(symbol) == Some(Binding::Weak)
    });
    let repeated = BTreeSet::from_iter(weak.map(|(symbol, _)| symbol.as_str()).duplicates());
    if !repeated.is_empty() {
        remarks.assumptions.insert(format!(
            "of the weak definitions of {}, the first on the command line or in {database} prevails",
            symbols(repeated)
        ));
    }
}

/// Adds to `remarks` an assumption about which command is used, for the linked files that the
/// database compiles several times with different results.
fn about_commands(linker: &Linker<'_>, database: &str, remarks: &mut Remarks) {
    let has_alternative = |linked: &&Member| {
        linker.members.iter().any(|other| {
            other.path() == linked.path()
                && !linker.contains(other)
                && linker.owner(other) <= linker.owner(linked)
                && (other.text.text != linked.text.text
                    || other.machine != linked.machine
                    || other.command.unit.compiler.wrapv != linked.command.unit.compiler.wrapv
                    || other.command.refusal.is_some())
        })
    };
    let linked = linker.linked.iter().map(|(member, _)| *member);
    let ambiguous = Vec::from_iter(linked.filter(has_alternative));
    if !ambiguous.is_empty() {
        remarks.assumptions.insert(format!(
            "of several commands in {database}, the first that suits the program compiles {}",
            files(&ambiguous)
        ));
    }
}

/// Adds remarks on the files that are left out and define a symbol that a linked file defines too.
fn about_rivals(linker: &Linker<'_>, left_out: &[&Member], remarks: &mut Remarks) {
    for rival in left_out.iter().filter(|rival| linker.owner(rival) != Owner::Another) {
        let mut by_file = BTreeMap::<_, BTreeSet<&str>>::new();
        for (symbol, &binding) in &rival.interface.definitions {
            if let Some(linked) = linker.definer(symbol)
                && !ENTRY_FUNCTIONS.contains(&symbol.as_str())
                && Some(binding) >= linked.binding(symbol)
                && binding != Binding::Common
            {
                let is_certain = linked.is_named || linker.owner(linked) == Owner::This;
                by_file.entry((linked.path(), is_certain)).or_default().insert(symbol);
            }
        }
        for ((file, is_certain), names) in by_file {
            let text = format!(
                "the program takes {} from {}, not from {}, which is left out",
                symbols(names),
                shown(file),
                shown(rival.path())
            );
            if is_certain {
                remarks.notes.insert(text);
            } else {
                remarks.assumptions.insert(text);
            }
        }
    }
}

/// Adds remarks on the symbols that stay undefined although they seem to be the project's own.
fn about_undefined(
    linker: &Linker<'_>,
    left_out: &[&Member],
    remarks: &mut Remarks,
) -> Result<(), String> {
    let mut undefined = linker.undefined();
    undefined.retain(|&(symbol, demand)| {
        demand.is_required
            && !demand.is_from_system
            && !symbol.starts_with("nondet_")
            && !symbol.starts_with("__")
            && !c_libc::Fact::NeverReturns.holds_for(symbol)
            && AssertionFunction::named(symbol).is_none()
    });
    let undefined = Vec::from_iter(undefined.into_iter().map(|(symbol, _)| symbol));
    for member in left_out {
        let file = shown(member.path());
        if matches!(member.obstacle, Some(Obstacle::Missing))
            && linker.owner(member) != Owner::Another
            && !undefined.is_empty()
        {
            return Err(format!(
                "{}\n{file} may define {}; if it is no part of the program, pass --leave-out {file}",
                member.error().unwrap_or_default(),
                symbols(undefined)
            ));
        }
        let defined = undefined.iter().filter(|name| member.binding(name) > Some(Binding::Local));
        let defined = Vec::from_iter(defined.copied());
        if !defined.is_empty() {
            let why = if member.command.is_c { "belongs to another program" } else { "is not C" };
            remarks.notes.insert(format!(
                "{file} {why}, so its definition of {} is not used",
                symbols(defined)
            ));
        }
    }
    Ok(())
}

/// Adds to `remarks` the assumption that the left-out files which are not C, are missing or cannot
/// be read add no constructor and override no definition.
fn about_obstacles(linker: &Linker<'_>, left_out: &[&Member], remarks: &mut Remarks) {
    let mut by_kind = BTreeMap::<_, Vec<&Member>>::new();
    for member in left_out.iter().filter(|member| linker.owner(member) != Owner::Another) {
        let kind = match member.obstacle {
            Some(Obstacle::NotC) => "are not C",
            Some(Obstacle::Missing) => "do not exist",
            Some(Obstacle::Unreadable(_)) => "cannot be read (name one to see why)",
            None => continue,
        };
        by_kind.entry(kind).or_default().push(member);
    }
    for (kind, members) in by_kind {
        remarks.assumptions.insert(format!(
            "the files that {kind} add no constructor and override no definition: {}",
            files(&members)
        ));
    }
}

fn files(members: &[&Member]) -> String {
    listed(members.iter().map(|member| shown(member.path())).unique().collect())
}

fn symbols<'s>(names: impl IntoIterator<Item = &'s str>) -> String {
    listed(names.into_iter().map(|name| format!("'{name}'")).collect())
}

fn listed(items: Vec<String>) -> String {
    match items.len().saturating_sub(MAX_LISTED) {
        0 => items.join(", "),
        more => format!("{} and {more} more", items[..MAX_LISTED].join(", ")),
    }
}
