// SPDX-License-Identifier: Apache-2.0
//! What the verifier tells a project about its task, before it starts the analysis.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The fingerprint of a verification task, with which a project looks up a cached result. The
/// verifier prints it first with `--describe`, and verifies the task only if it then reads a line
/// from standard input.
#[derive(Serialize, Deserialize, Default, Debug)]
pub struct Description {
    /// A digest of the options, the target and the code that the proof reaches. It depends neither on
    /// the names of files nor on the numbers of lines.
    pub digest: String,
    /// The files and lines of the code that the proof reaches.
    pub layout: Layout,
    /// A digest of the whole preprocessed text, with its places.
    pub text: String,
    /// The functions outside system headers that the proof does not reach.
    pub unreached: Vec<Body>,
    /// The files that the preprocessor regards as system headers.
    pub system_headers: BTreeSet<String>,
    /// The files, directories and programs on which the description depends; `None` if they are not
    /// known.
    pub dependencies: Option<Dependencies>,
}

/// The source positions of the code that a digest covers. Two layouts for the same digest
/// correspond item by item.
#[derive(Serialize, Deserialize, Default, PartialEq, Eq, Clone, Debug)]
pub struct Layout {
    /// The names of the files.
    pub files: Vec<String>,
    /// The index of the file and the number of each line.
    pub lines: Vec<(usize, u32)>,
}

/// The source lines of a function body, for the coverage report.
#[derive(Serialize, Deserialize, Debug)]
pub struct Body {
    /// The name of the file that contains the body.
    pub file: String,
    /// The lines on which the statements of the body end, in ascending order.
    pub lines: Vec<u32>,
}

/// The parts of the file system that decide the output of a command.
#[derive(Serialize, Deserialize, Default, Debug)]
pub struct Dependencies {
    /// The files that the command has read.
    pub files: BTreeSet<String>,
    /// Further files that the command may have looked for.
    pub candidates: BTreeSet<String>,
    /// The directories in which the command searches for headers.
    pub directories: BTreeSet<String>,
    /// The headers that the command may have searched for in `directories`.
    pub headers: BTreeSet<String>,
    /// The paths at which the command has found, or would have found, a program.
    pub programs: BTreeSet<String>,
}
