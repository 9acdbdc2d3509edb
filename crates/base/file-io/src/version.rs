// SPDX-License-Identifier: Apache-2.0
//! The versions of the formats in which users store files.

use serde::Deserialize;

/// A format of ours, in the latest version that this build reads and writes.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// What a message calls a file of this format, such as "baseline".
    pub name: &'static str,
    /// The version, from 1.
    pub version: u32,
}

impl Format {
    /// Accepts a file that states this version. A file that states none has version 1. Call this
    /// before parsing the rest, which a later version may have changed.
    ///
    /// # Errors
    /// A message, without the place, if this build cannot read the version.
    pub fn accept(self, stated: Option<i64>) -> Result<(), String> {
        let Self { name, version } = self;
        match stated.unwrap_or(1) {
            ..1 => Err(format!("the version of this {name} must be a number from 1 to {version}")),
            stated if stated > version.into() => Err(format!(
                "this {name} has version {stated} of its format, but this release reads none after \
                 version {version}; upgrade cpa-tools"
            )),
            _ => Ok(()),
        }
    }

    /// [Accepts](Self::accept) a JSON object by its member `version`. Malformed JSON is left to the
    /// parser of the format.
    ///
    /// # Errors
    /// As for `accept`.
    pub fn accept_json(self, object: &str) -> Result<(), String> {
        #[derive(Deserialize)]
        struct Versioned {
            version: Option<serde_json::Value>,
        }
        let stated = serde_json::from_str(object).ok().and_then(|it: Versioned| it.version);
        self.accept(stated.map(|value| value.as_i64().unwrap_or(0)))
    }
}
