// SPDX-License-Identifier: Apache-2.0
//! How an emitted program fails if a proof obligation does not hold.
//!
//! Each loop with obligations gets a function of its own, so that a verifier names the loop, and
//! so that several patches can be applied to one file.

use std::collections::BTreeSet;

use cfa::{Program, Property, Span};

/// The function of the C library that reports a failed assertion.
const ASSERT_FAIL: &str = "__assert_fail";

/// A statement that fails the checks of memory accesses.
const NULL_WRITE: &str = "*(volatile char *)0 = 0;";

/// The kind of C statement by which emitted code reports a failed proof obligation. It is chosen to
/// violate the property for which the emitted program will be verified.
#[derive(Clone, Debug)]
pub(super) enum Violation {
    Assertion,
    /// A call of a function such as `reach_error`.
    Call(String),
    NullWrite,
    Overflow,
}

impl Violation {
    pub(super) fn of(property: &Property) -> Option<Self> {
        let checks = |fault| property.faults.contains(&fault);
        if property.calls.iter().any(|name| name == ASSERT_FAIL) {
            Some(Self::Assertion)
        } else if let Some(name) = property.calls.first() {
            Some(Self::Call(name.clone()))
        } else if checks(cfa::Fault::NullDereference) {
            Some(Self::NullWrite)
        } else {
            checks(cfa::Fault::SignedOverflow).then_some(Self::Overflow)
        }
    }

    /// The definitions of the [`check_function`]s of some loops.
    pub(super) fn definitions(
        &self,
        program: &Program,
        loops: impl Iterator<Item = Span>,
    ) -> String {
        let names: BTreeSet<String> = loops.map(|span| check_function(program, span)).collect();
        let mut text = match self {
            _ if names.is_empty() => return String::new(),
            Self::Assertion => format!(
                "extern void {ASSERT_FAIL}(const char *, const char *, unsigned int, const char *);\n"
            ),
            Self::Call(name) => format!("extern void {name}(void);\n"),
            Self::NullWrite | Self::Overflow => String::new(),
        };
        for name in names {
            let failure = match self {
                Self::Assertion => format!(
                    "{{\n    {ASSERT_FAIL}(\"proof obligation of a loop\", \"\", 0, \"{name}\");\n    \
                     {NULL_WRITE} /* For a verifier that does not know that function. */\n  }}"
                ),
                Self::Call(name) => format!("{name}();"),
                Self::NullWrite => NULL_WRITE.to_owned(),
                Self::Overflow => "{ int greatest = (int)(~0u >> 1); greatest++; }".to_owned(),
            };
            text += &format!("static void {name}(_Bool holds) {{\n  if (!holds) {failure}\n}}\n");
        }
        text
    }
}

/// The name of the function that checks the obligations of a loop.
pub(crate) fn check_function(program: &Program, statement: Span) -> String {
    format!("la_assert_{}", program.location(statement).line)
}
