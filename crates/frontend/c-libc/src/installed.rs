// SPDX-License-Identifier: Apache-2.0
//! The installed libraries that a program uses, and what a native build needs of them.

use std::collections::BTreeSet;

use cfa::{CheckedModule, Options, UndefinedFunctions};

/// Whether an undefined function or variable belongs to an installed library, given the system header
/// that declares it. In the competition, each one belongs to the harness.
pub fn is_installed(system_header: Option<&str>, options: &Options) -> bool {
    system_header.is_some() && options.undefined_functions != UndefinedFunctions::Competition
}

/// The system header that declares `function`, if the program does not define the function.
pub fn header_of<'c>(checked: &'c CheckedModule, function: &str) -> Option<&'c str> {
    let cfa::Function { body: None, span, .. } = checked.func(checked.find_func(function)?) else {
        return None;
    };
    c_sema::symbols::system_header_at(&checked.sources[span.file as usize].text, span.start)
}

/// The options, such as `-lz`, that link the libraries whose entries the program uses.
pub fn linker_flags(checked: &CheckedModule) -> BTreeSet<&'static str> {
    let called = BTreeSet::from_iter(checked.calls.iter().map(|(name, ..)| &**name));
    let headers = called.into_iter().filter_map(|name| header_of(checked, name));
    headers.filter_map(c_spec::installed::linker_flag).collect()
}
