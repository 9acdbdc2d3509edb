// SPDX-License-Identifier: Apache-2.0
//! CBMC's `#pragma CPROVER check`, which turns checks on and off in a part of a file.

use std::collections::BTreeMap;

use cfa::{Fault, Faults};

use crate::error::ParseError;
use crate::tokens::tokenize;

/// CBMC's names of the checks that can be switched locally.
const CHECKS: [(&str, &[Fault]); 9] = [
    ("signed-overflow", &[Fault::SignedOverflow, Fault::DivisionOverflow, Fault::ShiftOverflow]),
    ("unsigned-overflow", &[Fault::UnsignedOverflow]),
    ("conversion", &[Fault::LossyConversion, Fault::LossyCast, Fault::FloatToInteger]),
    ("float-overflow", &[Fault::FloatOverflow]),
    ("nan", &[Fault::NotANumber]),
    ("div-by-zero", &[Fault::DivisionByZero]),
    ("undefined-shift", &[Fault::ShiftCount, Fault::ShiftNegative]),
    ("pointer-overflow", &[Fault::PointerLeavesObject]),
    ("pointer-primitive", &[Fault::InvalidPrimitive]),
];

/// Whether each check that a pragma has named is on.
type Settings = BTreeMap<Fault, bool>;

/// The `#pragma CPROVER check` directives of one translation unit, which switch checks on or off
/// for parts of the code.
#[derive(Clone, Default, Debug)]
pub struct CheckPragmas {
    /// The settings from each offset on, in ascending order.
    changes: Vec<(u32, Settings)>,
    /// The settings that have no effect, such as `disable "pointer"`.
    pub ignored: Vec<String>,
}

impl CheckPragmas {
    /// Reads the pragmas of a preprocessed text.
    ///
    /// # Errors
    /// A `#pragma CPROVER` of another form, or a `pop` without its `push`.
    pub fn of(text: &str) -> Result<Self, ParseError> {
        let mut pragmas = Self::default();
        if !(text.contains("pragma") && text.contains("CPROVER")) {
            return Ok(pragmas);
        }
        let (mut settings, mut stack) = (Settings::new(), Vec::new());
        for token in tokenize(text) {
            let words = token.directive().unwrap_or_default();
            let ["pragma", "CPROVER", words @ ..] = &words[..] else { continue };
            let at = token.start as u32;
            match words {
                ["check", "push"] => stack.push(settings.clone()),
                ["check", "pop"] => {
                    settings = stack.pop().ok_or_else(|| {
                        ParseError::new(at, "a 'check pop' without its push", "remove it")
                    })?;
                }
                ["check", action @ ("enable" | "disable"), name @ ..] if !name.is_empty() => {
                    let name = name.join("-");
                    match CHECKS.iter().find(|known| known.0 == name) {
                        Some((_, faults)) => {
                            settings.extend(faults.iter().map(|&it| (it, *action == "enable")));
                        }
                        None => pragmas.ignored.push(format!("{action} \"{name}\"")),
                    }
                }
                _ => {
                    let remedy = "write check push, check pop, check enable or check disable";
                    return Err(ParseError::new(at, "this #pragma CPROVER", remedy));
                }
            }
            pragmas.changes.push((at, settings.clone()));
        }
        Ok(pragmas)
    }

    /// Whether the pragmas before `offset` have switched the check for `fault` on or off; `None` if
    /// no pragma applies.
    pub fn setting(&self, fault: Fault, offset: u32) -> Option<bool> {
        let before = &self.changes[..self.changes.partition_point(|it| it.0 < offset)];
        before.last()?.1.get(&fault).copied()
    }

    /// The checks that a pragma switches on anywhere in the unit.
    pub fn enabled(&self) -> Faults {
        let settings = self.changes.iter().flat_map(|it| &it.1);
        settings.filter(|(_, is_on)| **is_on).map(|(fault, _)| *fault).collect()
    }
}
