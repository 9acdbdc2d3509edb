// SPDX-License-Identifier: Apache-2.0
//! A user's entries, which take precedence over the built-in table.

use std::collections::BTreeMap;

use crate::{Alias, Entry, Error, Item, Position, Structure, library, parse};

/// The entries that apply to a program. The default has only the built-in table.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Specifications {
    /// Functions and aliases.
    functions: BTreeMap<String, Item>,
    structures: BTreeMap<String, Item>,
}

fn position(item: &Item) -> &Position {
    match item {
        Item::Function(entry) => &entry.position,
        Item::Alias(alias) => &alias.position,
        Item::Structure(structure) => &structure.position,
    }
}

impl Specifications {
    /// Adds the entries in the text of a file. `file` is its name in positions.
    ///
    /// # Errors
    ///
    /// A mistake in the text, a second entry for a name, or an alias that does not fit its target.
    pub fn add(&mut self, file: &str, text: &str) -> Result<(), Error> {
        for item in parse(file, text)? {
            let (map, names) = match &item {
                Item::Function(entry) => (&mut self.functions, entry.names.clone()),
                Item::Alias(alias) => (&mut self.functions, alias.names.clone()),
                Item::Structure(structure) => (&mut self.structures, vec![structure.name.clone()]),
            };
            for name in names {
                if let Some(first) = map.insert(name.clone(), item.clone()) {
                    let first = position(&first);
                    let message = format!("'{name}' already has an entry at {first}; remove one");
                    return Err(Error { position: position(&item).clone(), message });
                }
            }
        }
        for item in self.functions.values() {
            if let Item::Alias(alias) = item {
                self.check_alias(alias)?;
            }
        }
        Ok(())
    }

    fn check_alias(&self, alias: &Alias) -> Result<(), Error> {
        let target = &alias.target;
        let message = match (self.entry(target), &alias.arguments) {
            (None, _) => {
                format!("'{target}' has no entry of its own; name a function that has one")
            }
            (Some(entry), Some(arguments)) if arguments.passed.len() < entry.required => {
                format!("'{target}' takes {} arguments; pass them all", entry.required)
            }
            (Some(_), _) => return Ok(()),
        };
        Err(Error { position: alias.position.clone(), message })
    }

    /// Whether the user gave an entry or an alias of this name.
    pub fn describes(&self, name: &str) -> bool {
        self.functions.contains_key(name)
    }

    /// The entry of a function; `None` for an alias.
    pub fn entry(&self, name: &str) -> Option<&Entry> {
        match self.functions.get(name) {
            Some(Item::Function(entry)) => Some(entry),
            Some(Item::Alias(_) | Item::Structure(_)) => None,
            None => library::entry(name),
        }
    }

    /// What a name is an alias of.
    pub fn alias(&self, name: &str) -> Option<&Alias> {
        match self.functions.get(name) {
            Some(Item::Alias(alias)) => Some(alias),
            Some(Item::Function(_) | Item::Structure(_)) => None,
            None => library::alias(name),
        }
    }

    /// The names of all structures that have an entry, in alphabetical order.
    pub fn structure_names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = library::structure_names().collect();
        names.extend(self.structures.keys().map(String::as_str));
        names.sort_unstable();
        names
    }

    /// What holds for the structures of this name that a specified function writes or returns.
    pub fn structure(&self, name: &str) -> Option<&Structure> {
        match self.structures.get(name) {
            Some(Item::Structure(structure)) => Some(structure),
            Some(Item::Function(_) | Item::Alias(_)) => None,
            None => library::structure(name),
        }
    }
}
