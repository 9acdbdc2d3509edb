// SPDX-License-Identifier: Apache-2.0
//! Which variables of the environment are private, and whether a text gives one of their values away.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock};

use file_io::shown;
use memchr::memmem;
use plain_text::from_os;

use crate::test_options::TestOptions;

/// The variables whose values are ordinary words, besides those of the locale.
const ORDINARY_VARIABLES: [&str; 8] =
    ["COLORTERM", "HOSTNAME", "LANG", "LANGUAGE", "LOGNAME", "TERM", "TERM_PROGRAM", "USER"];
/// A shorter value of a variable may occur in a run by chance.
const MIN_SECRET_BYTES: usize = 8;

/// A private variable of the environment.
struct Variable {
    name: OsString,
    value: OsString,
    /// Whether the value is no path or ordinary word, and tests may pass it on.
    is_secret: bool,
}

/// The private variables of one verification.
pub(super) struct Variables {
    private: Vec<Variable>,
    /// The files whose text is no secret. Set when the tests begin.
    pub(super) public_files: OnceLock<Vec<PathBuf>>,
    /// Whether each text that has been looked up occurs in one of those files.
    published: Mutex<HashMap<Vec<u8>, bool>>,
    /// The names of the secrets that tests have passed on.
    withheld: Mutex<BTreeSet<String>>,
}

impl Variables {
    pub(super) fn new(tests: &TestOptions) -> Self {
        let is_in_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let in_commands = tests.samples_from.iter().flat_map(|it| it.split(|c| !is_in_name(c)));
        let allowed = HashSet::<_>::from_iter(
            in_commands.chain(tests.allow_variable.iter().map(String::as_str)),
        );
        let classify = |(name, value): (OsString, OsString)| {
            let is_ordinary = ORDINARY_VARIABLES.iter().any(|&it| name == it)
                || name.as_bytes().starts_with(b"LC_");
            let is_secret = !tests.samples_from.is_empty()
                && value.len() >= MIN_SECRET_BYTES
                && !is_ordinary
                && !Path::new(&value).exists();
            Variable { name, value, is_secret }
        };
        let private = std::env::vars_os().filter(|(name, _)| !allowed.contains(&*from_os(name)));
        let (public_files, published, withheld) = Default::default();
        Self { private: private.map(classify).collect(), public_files, published, withheld }
    }

    /// Whether a `variable` of a run, given as `NAME=VALUE`, is private or contains a secret.
    pub(super) fn is_private(&self, variable: &[u8]) -> bool {
        let is_inherited = |Variable { name, value, .. }: &Variable| {
            variable == [name.as_bytes(), b"=", value.as_bytes()].concat()
        };
        if self.private.iter().any(is_inherited) {
            // The tests may set it to the value that it has anyway.
            return !self.is_published(variable);
        }
        self.has_secret(variable)
    }

    /// Whether `bytes` contain a secret, which then counts as withheld.
    pub(super) fn has_secret(&self, bytes: &[u8]) -> bool {
        let is_in =
            |value: &[u8]| memmem::find(bytes, value).is_some() && !self.is_published(value);
        let found = self.private.iter().find(|it| it.is_secret && is_in(it.value.as_bytes()));
        if let Some(secret) = found {
            self.withheld.lock().expect("no holder panics").insert(shown(&secret.name));
        }
        found.is_some()
    }

    /// The names of the secrets that tests have passed on.
    pub(super) fn withheld(&self) -> Vec<String> {
        self.withheld.lock().expect("no holder panics").iter().cloned().collect()
    }

    /// Whether a public file has this `text`.
    fn is_published(&self, text: &[u8]) -> bool {
        let has_it = |file: &PathBuf| {
            file.symlink_metadata().is_ok_and(|it| it.is_file())
                && file_io::read_bytes(file, test_case::MAX_BYTES)
                    .is_ok_and(|it| memmem::find(&it, text).is_some())
        };
        let search = || self.public_files.get().is_some_and(|files| files.iter().any(has_it));
        *self.published.lock().expect("no holder panics").entry(text.into()).or_insert_with(search)
    }
}
