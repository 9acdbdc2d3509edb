// SPDX-License-Identifier: Apache-2.0
//! The built-in table: POSIX and the common extensions of glibc.
//!
//! A run needs few of the entries, so the table is indexed by name and parsed on demand.

use std::sync::{LazyLock, OnceLock};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::items::parse_item;
use crate::lexer::{Source, is_word, sources, tokens};
use crate::{Alias, Entry, Item, Structure};

/// The name and the text of each file of the table.
pub(crate) const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

#[derive(Default)]
struct Index {
    items: Vec<(Source<'static>, OnceLock<Box<Item>>)>,
    /// The positions in `items` of functions and aliases.
    functions: FxHashMap<&'static str, usize>,
    structures: FxHashMap<&'static str, usize>,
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

/// The entry of a function; `None` for an alias.
pub fn entry(name: &str) -> Option<&'static Entry> {
    match item(*INDEX.functions.get(name)?) {
        Item::Function(entry) => Some(entry),
        Item::Alias(_) | Item::Structure(_) => None,
    }
}

/// What a name is an alias of. Its target has an entry, and is not itself an alias.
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
    use crate::Specifications;

    #[test]
    fn every_entry_parses() {
        let errors = INDEX.items.iter().filter_map(|(source, _)| parse_item(*source).err());
        let errors: Vec<String> = errors.map(|error| error.to_string()).collect();
        assert!(errors.is_empty(), "{}", errors.join("\n"));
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
