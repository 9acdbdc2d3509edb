// SPDX-License-Identifier: Apache-2.0
//! Parsers of command-line arguments that need not be UTF-8.

use clap::builder::{OsStringValueParser, TypedValueParser};
use plain_text::{from_os, readable};

/// For an argument that is passed on, or may contain a path.
pub(crate) fn lossless() -> impl TypedValueParser<Value = String> {
    OsStringValueParser::new().map(from_os)
}

/// For an argument that is shown, or is compared with the names of tasks and configurations.
pub(crate) fn name() -> impl TypedValueParser<Value = String> {
    lossless().map(|text| readable(&text).into_owned())
}
