// SPDX-License-Identifier: Apache-2.0
//! Tests of the built-in table against the headers of its libraries, and by calling them.

mod calls;
mod coverage;
mod declarations;
mod generator;
mod headers;
mod memcheck;
mod sequences;
mod table;

/// Fails with all the complaints, if there are any.
fn assert_none(complaints: &[String]) {
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

/// The entry in a text that has exactly one.
fn entry_in(text: &str) -> c_spec::Entry {
    match &c_spec::parse("test.spec", text).unwrap()[..] {
        [c_spec::Item::Function(entry)] => entry.clone(),
        items => panic!("not one entry: {items:?}"),
    }
}
