// SPDX-License-Identifier: Apache-2.0
//! Unity builds, which compile files that include several source files each.
//!
//! The included files may share static names and macros, so only a whole unit can be taken.

use std::collections::BTreeSet;
use std::path::PathBuf;

use c_syntax::tokenize;
use file_io::shown;
use itertools::Itertools;
use plain_text::to_path;

use super::unlisted::Include;
use crate::database::Command;
use crate::paths::canonical;
use crate::{Remarks, Unit, defined_names, read};

/// Fills in the `parts` of the `commands`. A file with a command of its own is no part of another.
pub(super) fn find_parts(commands: &mut [Command]) {
    let compiled = BTreeSet::from_iter(commands.iter().map(|it| canonical(&it.unit.path)));
    for command in commands.iter_mut().filter(|it| it.is_c) {
        command.parts = parts(&command.unit);
        command.parts.retain(|part| !compiled.contains(part));
    }
}

/// The canonical paths of the C files that a `unit` includes unconditionally. If it has code of its
/// own, it stands only for a file from which it gets `main`.
fn parts(unit: &Unit) -> Vec<PathBuf> {
    let text = read(&unit.path).unwrap_or_default();
    if !text.contains(".c\"") && !text.contains(".c>") {
        return Vec::new();
    }
    let (tokens, mut depth, mut found) = (tokenize(&text), 0usize, Vec::new());
    for token in &tokens {
        match token.directive().as_deref() {
            Some(["if" | "ifdef" | "ifndef", ..]) => depth += 1,
            Some(["endif", ..]) => depth = depth.saturating_sub(1),
            _ => {}
        }
        if let Some(include) = Include::parse(token).filter(|it| it.name.ends_with(".c")) {
            let name = to_path(include.name);
            let places = [unit.path.with_file_name("").join(&name), unit.directory.join(name)];
            let path = places.iter().find_map(|it| it.canonicalize().ok());
            found.extend(path.filter(|_| depth == 0));
        }
    }
    if tokens.iter().any(|token| token.text == "{") {
        let has_main = |text: &str| defined_names(text).contains(&"main");
        found.retain(|part| !has_main(&text) && read(part).is_ok_and(|it| has_main(&it)));
    }
    found
}

/// The `named` paths, in which each part of a unit is replaced by that unit, unless it is one of the
/// `stubs`. Of several units, it is the first of the build target that has most of the named files.
pub(super) fn with_units(
    named: &[PathBuf],
    commands: &[Command],
    stubs: &[PathBuf],
    remarks: &mut Remarks,
) -> Vec<PathBuf> {
    let real = Vec::from_iter(named.iter().map(|path| canonical(path)));
    let named_in_target = |command: &Command| {
        let of_target = commands.iter().filter(|other| {
            std::ptr::eq(*other, command) || !other.products.is_disjoint(&command.products)
        });
        let files =
            of_target.flat_map(|it| it.parts.iter().cloned().chain([canonical(&it.unit.path)]));
        files.filter(|file| real.contains(file)).unique().count()
    };
    let mut result = Vec::new();
    for (path, file) in named.iter().zip(&real) {
        let units = commands.iter().filter(|it| it.parts.contains(file) && !stubs.contains(path));
        let best = units.max_set_by_key(|it| named_in_target(it));
        let Some(unit) = best.first().map(|it| &it.unit.path) else {
            result.push(path.clone());
            continue;
        };
        let text = format!("{} is compiled as a part of {}", shown(path), shown(unit));
        if best.iter().all(|it| it.unit.path == *unit) {
            remarks.notes.insert(text);
        } else {
            remarks
                .assumptions
                .insert(format!("{text}, the first of several files that include it"));
        }
        if !result.contains(unit) {
            result.push(unit.clone());
        }
    }
    result
}
