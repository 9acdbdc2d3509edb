// SPDX-License-Identifier: Apache-2.0
//! The functions of the library that take a format, or a message that may become one.

use std::ops::Range;

use cfa::plain_name;

/// The relatives of `gettext`, each with the positions of its message and of the plural, if there is
/// one. A domain may precede these, and a count follows a plural.
pub(crate) const TRANSLATING: [(&str, Range<usize>); 6] = [
    ("gettext", 0..1),
    ("dgettext", 1..2),
    ("dcgettext", 1..2),
    ("ngettext", 0..2),
    ("dngettext", 1..3),
    ("dcngettext", 1..3),
];

/// The positions of the messages, if a function is one of [`TRANSLATING`].
pub(crate) fn message_arguments(function: &str) -> Option<Range<usize>> {
    let found = TRANSLATING.into_iter().find(|(name, _)| *name == plain_name(function));
    found.map(|(_, positions)| positions)
}

/// The index of the argument of a function of the library that is a format of `printf`, if any.
pub(crate) fn format_of(name: &str) -> Option<usize> {
    let entry = c_spec::library::entry(plain_name(name))?;
    entry.all_clauses().into_iter().find_map(|clause| match clause {
        c_spec::Clause::Prints(format) => Some(format.operand.parameter().0),
        _ => None,
    })
}
