// SPDX-License-Identifier: Apache-2.0
//! The tokens, options and sizes that mutations draw from.

use concrete_libc::{CommandOption, Observations};
use indexmap::IndexSet;
use test_case::Bytes;

/// The maximum length in bytes of a string literal that is used as a token. `MAX_ITEMS` limits the
/// number of tokens and sizes of each kind.
const MAX_LENGTH: usize = 32;
const MAX_ITEMS: usize = 4096;
/// The sizes that a part of a test case is grown to.
const SIZES: std::ops::RangeInclusive<u64> = 4..=1 << 18;

/// The name prefixes of environment variables that the fuzzer never sets or changes, because they would change
/// the behaviour of the real C library or of a sanitizer.
const RESERVED_VARIABLES: [&str; 12] = [
    "LANG", "LC_", "LD_", "LOCPATH", "NLSPATH", "TZ", "GCONV_", "GLIBC_", "MALLOC_", "ASAN_",
    "UBSAN_", "LSAN_",
];

/// Whether the fuzzer leaves an environment variable alone, given its name or its whole entry.
pub(crate) fn is_reserved(variable: &[u8]) -> bool {
    RESERVED_VARIABLES.iter().any(|prefix| variable.starts_with(prefix.as_bytes()))
}

#[derive(Default)]
pub(crate) struct Dictionary {
    /// The user's tokens, and the strings with which the program has compared.
    pub(crate) tokens: IndexSet<Bytes>,
    /// The short string literals of the program.
    pub(crate) literals: IndexSet<Bytes>,
    pub(crate) options: IndexSet<CommandOption>,
    /// The names of the environment variables that the program has asked for.
    pub(crate) variables: IndexSet<Bytes>,
    /// Capacities: bounds that values are compared with, and sizes of blocks and of reads.
    pub(crate) sizes: IndexSet<usize>,
}

impl Dictionary {
    pub(crate) fn new<'a>(tokens: &[Bytes], literals: impl Iterator<Item = &'a [u8]>) -> Self {
        let mut dictionary = Self { tokens: tokens.iter().cloned().collect(), ..Self::default() };
        for literal in literals.map(|literal| literal.strip_suffix(&[0]).unwrap_or(literal)) {
            // Messages have blanks and conversions, and keywords seldom do.
            let is_message =
                literal.contains(&b'%') || literal.iter().filter(|&&byte| byte == b' ').count() > 1;
            if (1..=MAX_LENGTH).contains(&literal.len()) && !is_message {
                dictionary.literals.insert(literal.into());
            }
        }
        dictionary
    }

    /// Adds what the runs of `other` have shown. The literals are the same for all workers.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.tokens.extend(other.tokens.iter().cloned());
        self.options.extend(other.options.iter().cloned());
        self.variables.extend(other.variables.iter().cloned());
        self.sizes.extend(&other.sizes);
    }

    pub(crate) fn add_token(&mut self, token: &[u8]) {
        if (2..=MAX_LENGTH).contains(&token.len()) && self.tokens.len() < MAX_ITEMS {
            self.tokens.insert(token.into());
        }
    }

    /// Adds a buffer size to the dictionary. Returns whether the size is new.
    pub(crate) fn add_size(&mut self, size: u64) -> bool {
        SIZES.contains(&size) && self.sizes.len() < MAX_ITEMS && self.sizes.insert(size as usize)
    }

    /// Adds the command-line options that a run has declared and the unset environment variables
    /// that it has looked up. Returns the new options and the new variable names.
    pub(crate) fn learn(
        &mut self,
        observations: &Observations,
    ) -> (Vec<CommandOption>, Vec<Bytes>) {
        let options =
            observations.options.iter().filter(|&option| self.options.insert(option.clone()));
        let is_usable = |name: &&Bytes| {
            let is_word = name.iter().all(|&byte| byte.is_ascii_alphanumeric() || byte == b'_');
            is_word
                && name.first().is_some_and(|first| !first.is_ascii_digit())
                && !is_reserved(name)
        };
        let names = observations.missing_variables.iter().filter(is_usable);
        (
            options.cloned().collect(),
            names.filter(|&name| self.variables.insert(name.clone())).cloned().collect(),
        )
    }
}
