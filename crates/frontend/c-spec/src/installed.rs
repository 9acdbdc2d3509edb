// SPDX-License-Identifier: Apache-2.0
//! The entries of libraries other than the C library.
//!
//! Their functions have names such as `move` and `clear`, which any program may use for its own.
//! So such an entry applies only to a function that a header of its library declares.

use std::sync::OnceLock;

use rustc_hash::FxHashMap;

use crate::{Entry, Item, parse};

/// The name of the entry whose clauses apply to each function of its file.
const EVERY_FUNCTION: &str = "_";

struct Library {
    /// The file names of the headers.
    headers: &'static [&'static str],
    /// The option that links the library.
    linker_flag: &'static str,
    /// The arrays that the headers declare without a length, with their lengths.
    arrays: &'static [(&'static str, u64)],
    /// The name of the file of entries.
    file: &'static str,
    text: &'static str,
    entries: OnceLock<FxHashMap<String, Entry>>,
}

static LIBRARIES: [Library; 4] = [
    Library {
        headers: &["zlib.h"],
        linker_flag: "-lz",
        arrays: &[],
        file: "zlib.spec",
        text: include_str!("../entries/installed/zlib.spec"),
        entries: OnceLock::new(),
    },
    Library {
        headers: &["curses.h", "ncurses.h"],
        linker_flag: "-lncurses",
        arrays: &[("acs_map", 128)],
        file: "curses.spec",
        text: include_str!("../entries/installed/curses.spec"),
        entries: OnceLock::new(),
    },
    Library {
        headers: &["termcap.h", "term.h"],
        linker_flag: "-ltinfo",
        arrays: &[],
        file: "termcap.spec",
        text: include_str!("../entries/installed/termcap.spec"),
        entries: OnceLock::new(),
    },
    Library {
        headers: &["eeprom.h"],
        linker_flag: "-lc",
        arrays: &[],
        file: "eeprom.spec",
        text: include_str!("../entries/installed/eeprom.spec"),
        entries: OnceLock::new(),
    },
];

impl Library {
    fn with_header(path: &str) -> Option<&'static Self> {
        let header = path.rsplit('/').next()?;
        LIBRARIES.iter().find(|library| library.headers.contains(&header))
    }

    fn parse(&self) -> FxHashMap<String, Entry> {
        let mut entries = FxHashMap::default();
        for item in parse(self.file, self.text).expect("a test parses every file") {
            let Item::Function(entry) = item else {
                panic!("a test ensures that the files describe only functions");
            };
            entries.extend(entry.names.iter().map(|name| (name.clone(), entry.clone())));
        }
        if let Some(common) = entries.remove(EVERY_FUNCTION) {
            entries.values_mut().for_each(|entry| entry.clauses.extend(common.clauses.clone()));
        }
        entries
    }
}

/// The entry of the function `name` that the system header at the path `header` declares.
pub fn entry(header: &str, name: &str) -> Option<&'static Entry> {
    let library = Library::with_header(header)?;
    library.entries.get_or_init(|| library.parse()).get(name)
}

/// The option that links the library with the system header at the path `header`, if it has entries.
pub fn linker_flag(header: &str) -> Option<&'static str> {
    Some(Library::with_header(header)?.linker_flag)
}

/// The length of the array `name`, which the system header at the path `header` declares without one.
pub fn array_length(header: &str, name: &str) -> Option<u64> {
    let arrays = Library::with_header(header)?.arrays;
    arrays.iter().find(|(array, _)| *array == name).map(|&(_, length)| length)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Specifications;

    #[test]
    fn every_file_has_one_entry_for_each_of_its_functions() {
        for library in &LIBRARIES {
            Specifications::default().add(library.file, library.text).unwrap();
            assert!(library.parse().keys().all(|name| !crate::library::defines(name)));
        }
    }

    #[test]
    fn an_entry_needs_its_header() {
        assert!(entry("/usr/include/ncursesw/curses.h", "move").is_some());
        assert!(entry("/usr/include/robot.h", "move").is_none());
    }
}
