// SPDX-License-Identifier: Apache-2.0
//! The built-in table: POSIX and the common extensions of glibc.
//!
//! A run needs few of the entries, so the table is indexed by name and parsed on demand.

use std::sync::{LazyLock, OnceLock};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::items::parse_item;
use crate::lexer::{Parser, Source, is_word, sources, tokens};
use crate::{Alias, Clause, Entry, Item, Structure};

/// The name and text of each file of the built-in table of specification entries for the C library.
static FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

#[derive(Default)]
struct Index {
    items: Vec<(Source<'static>, OnceLock<Box<Item>>)>,
    /// The positions in `items` of functions and aliases.
    functions: FxHashMap<&'static str, usize>,
    structures: FxHashMap<&'static str, usize>,
    /// The texts of the families.
    families: Vec<Source<'static>>,
    members: FxHashMap<&'static str, FamilyMember>,
}

/// A function that belongs to a family.
struct FamilyMember {
    /// The position in [`Index::families`].
    family: usize,
    /// The function's entry, with the clauses of the family.
    entry: OnceLock<Box<Entry>>,
}

/// The functions that a family lists.
fn members_of(family: Source<'static>) -> impl Iterator<Item = &'static str> {
    let head = tokens(family.text).skip(1).map(|(_, token)| token);
    head.take_while(|&token| token != ":").filter(|&token| token != ",")
}

static INDEX: LazyLock<Index> = LazyLock::new(|| {
    let mut index = Index::default();
    for source in FILES.iter().flat_map(|(file, text)| sources(file, text)) {
        let head = tokens(source.text).map(|(_, token)| token);
        let head: Vec<&str> = head.take_while(|&token| token == "," || is_word(token)).collect();
        let (map, names) = match &head[..] {
            ["struct", names @ ..] => (&mut index.structures, names),
            ["alias", names @ ..] | names => (&mut index.functions, names),
        };
        let position = index.items.len();
        map.extend(names.iter().filter(|name| is_word(name)).map(|&name| (name, position)));
        index.items.push((source, OnceLock::new()));
    }
    index.families = sources("families.txt", include_str!("../entries/families.txt"));
    for (family, &source) in index.families.iter().enumerate() {
        for name in members_of(source) {
            index.members.insert(name, FamilyMember { family, entry: OnceLock::new() });
        }
    }
    index
});

fn item(position: usize) -> &'static Item {
    let (source, parsed) = &INDEX.items[position];
    parsed.get_or_init(|| Box::new(parse_item(*source).expect("a test parses every entry")))
}

/// Whether the table has an entry or an alias of this name.
pub fn contains(name: &str) -> bool {
    INDEX.functions.contains_key(name)
}

/// Whether glibc defines a function of this name, for which the table may have no entry.
pub fn defines(name: &str) -> bool {
    static UNSPECIFIED: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
        tokens(include_str!("../entries/unspecified.txt")).map(|(_, name)| name).collect()
    });
    contains(name) || UNSPECIFIED.contains(name)
}

/// The entry of a function, with the clauses of its family; `None` for an alias. An entry without a
/// family does not count, so a call of its function is unsupported.
pub fn entry(name: &str) -> Option<&'static Entry> {
    let member = INDEX.members.get(name)?;
    let Item::Function(own) = item(*INDEX.functions.get(name)?) else { return None };
    Some(member.entry.get_or_init(|| {
        let mut entry = Box::new(own.clone());
        entry.clauses.extend(clauses_of(INDEX.families[member.family]));
        entry
    }))
}

fn clauses_of(family: Source<'_>) -> Vec<Clause> {
    let family = Parser::new(family).and_then(|mut parser| parser.family());
    family.expect("a test parses every family").clauses
}

/// Whether the path of a system header is that of a header of the C library. A newer version of the
/// library may declare functions there of which [`defines`] knows nothing.
pub fn has_header(path: &str) -> bool {
    let Some((_, mut header)) = path.rsplit_once("/include/") else { return false };
    // Debian has a directory for each target.
    if let Some((directory, rest)) = header.split_once('/')
        && directory.contains("-linux-")
    {
        header = rest;
    }
    let lines = include_str!("../entries/headers.txt").lines();
    let mut listed = lines.filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace);
    header.starts_with("bits/") || listed.any(|name| name == header)
}

/// The built-in alias definition for `name`, if any. The alias's target has an entry, and is not
/// itself an alias.
pub fn alias(name: &str) -> Option<&'static Alias> {
    match item(*INDEX.functions.get(name)?) {
        Item::Alias(alias) => Some(alias),
        Item::Function(_) | Item::Structure(_) => None,
    }
}

/// The names of all structures that have an entry, in no particular order.
pub(crate) fn structure_names() -> impl Iterator<Item = &'static str> {
    INDEX.structures.keys().copied()
}

/// What holds for the structures of this name that the library writes or returns.
pub fn structure(name: &str) -> Option<&'static Structure> {
    match item(*INDEX.structures.get(name)?) {
        Item::Structure(structure) => Some(structure),
        Item::Function(_) | Item::Alias(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Implicit, Specifications, Value};

    #[test]
    fn every_entry_parses() {
        let errors = INDEX.items.iter().filter_map(|(source, _)| parse_item(*source).err());
        let errors: Vec<String> = errors.map(|error| error.to_string()).collect();
        assert!(errors.is_empty(), "{}", errors.join("\n"));
    }

    #[test]
    fn every_entry_has_exactly_one_family() {
        let mut members = FxHashSet::default();
        for name in INDEX.families.iter().copied().flat_map(members_of) {
            assert!(members.insert(name), "'{name}' is in two families");
            assert!(entry(name).is_some(), "'{name}' is in a family, but has no entry");
        }
        for name in INDEX.functions.keys().filter(|name| alias(name).is_none()) {
            assert!(members.contains(name), "add '{name}' to a family in families.txt");
        }
    }

    #[test]
    fn every_static_result_is_constant_or_writable() {
        let is_static = |value: &Value| matches!(value, Value::Static(_));
        for name in INDEX.members.keys() {
            let entry = entry(name).unwrap();
            let has_storage = entry.all_clauses().iter().any(
                |clause| matches!(clause, Clause::Returns(values) if values.iter().any(is_static)),
            );
            let is_stated = entry.has_effect(Implicit::ConstantStorage)
                != entry.has_effect(Implicit::WritableStorage);
            assert!(is_stated || !has_storage, "say whether the result of '{name}' is writable");
        }
    }

    #[test]
    fn headers_of_other_libraries_are_told_apart() {
        assert!(has_header("/usr/include/err.h"));
        assert!(has_header("/sysroot/usr/include/x86_64-linux-gnu/sys/mman.h"));
        assert!(has_header("/usr/include/bits/mathcalls.h"));
        assert!(!has_header("/usr/include/openssl/err.h"));
        assert!(!has_header("/usr/include/sys/capability.h"));
    }

    #[test]
    fn no_name_has_two_entries() {
        let mut all = Specifications::default();
        for (file, text) in FILES {
            all.add(file, text).unwrap_or_else(|error| panic!("{error}"));
        }
        for name in INDEX.functions.keys() {
            assert!(all.describes(name), "{name}");
        }
    }
}
