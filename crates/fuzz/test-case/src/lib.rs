// SPDX-License-Identifier: Apache-2.0
//! Describes all that a process gets from the world around it.
//!
//! A [`TestCase`] has arguments, environment variables, standard input, the files in the working
//! directory, and the calls of the C library that fail. It is read from a sample command, and is shown as
//! shell commands.
//!
//! ```
//! use test_case::TestCase;
//!
//! let mut case = TestCase::of_sample("LINES=3 pager -n 'two words'", ".".as_ref())?;
//! case.input = b"text\n"[..].into();
//! assert_eq!(case.commands(&[]), ["printf 'text\\n' > ../input", "LINES=3 pager -n 'two words' < ../input"]);
//! # Ok::<(), test_case::SampleError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `sample` | from a command line, and the files that it names, to a test case |
//! | `commands`, `folder` | from a test case to shell commands, and to real files |
//! | `fuzzer_calls` | the same for the calls of a fuzz target |
//! | `peers`, `player` | clients, the terminal and other programs; how a real run gets them |
//! | `schedule` | the changes of threads, and the signal from outside |
//! | `streams` | the nondeterministic values that a harness or a model chooses |
//! | `passed`, `scenario` | the arguments that replace those of real calls; the calls of a unit test, also as C |
//! | `old_behaviour` | what an earlier version of the program does on a test case |
//! | [`dictionary`] | the dictionaries of libFuzzer and AFL++ |

mod bytes;
mod commands;
pub mod dictionary;
mod folder;
mod fuzzer_calls;
mod old_behaviour;
mod passed;
mod peers;
mod player;
mod sample;
mod scenario;
mod schedule;
mod streams;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use bytes::Bytes;
pub use folder::{INPUT_FILE, WORKING_DIRECTORY};
pub use fuzzer_calls::{earlier_input_file, fuzzer_arguments};
pub use old_behaviour::OldBehaviour;
pub use passed::{Bound, CallState, Form, InnerCall, InnerInput, Input, Symbol, number};
pub use peers::{Act, Endpoint, Message, PeerId, Peers, ProgramResult, Transport};
pub use player::{PLAYER_BUILDS, PLAYER_FILE};
pub use sample::{HostFiles, MAX_BYTES, SampleError, is_system_state, read_entry};
pub use scenario::{
    Action, Base, Class, Guard, Scenario, Step, TestObject, Value, Yield, string_literal,
};
pub use schedule::{Arrival, Schedule, Switch};
pub use streams::{Source, Stream, StreamId};

/// The earliest time at which a process starts, and at which its files were last changed unless they say
/// otherwise. It is in November 2023, in seconds since 1970.
pub const START_TIME: i64 = 1_700_000_000;

/// All inputs of one run of a program: arguments, environment variables, standard input, files, and
/// at most one failing library call. Clones share their contents.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TestCase {
    /// The strings of `argv`; the first is the name of the program. None has a null byte.
    pub arguments: Vec<Bytes>,
    /// The environment variables, each as `NAME=VALUE`.
    pub environment: Vec<Bytes>,
    /// Standard input, which is a regular file. For a fuzz target, its data.
    pub input: Bytes,
    /// The data of the earlier calls of a fuzz target in the same process, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_inputs: Vec<Bytes>,
    /// The nondeterministic values, in the order of the names of their streams.
    #[serde(default)]
    pub streams: Arc<Vec<Stream>>,
    /// The contents of the working directory by their relative paths, such as `doc/a.txt`. The directory of
    /// each entry is listed too.
    pub files: Arc<BTreeMap<Bytes, Entry>>,
    /// The entries outside the working directory that a sample has looked at, by their absolute paths. They belong
    /// to the machine, so they are neither changed nor written to a folder.
    pub system_files: Arc<BTreeMap<Bytes, Entry>>,
    /// When standard input was last changed, in seconds since 1970.
    pub input_modified: i64,
    /// When the working directory itself was last changed, in seconds since 1970.
    pub directory_modified: i64,
    /// The call of the library that fails although it could succeed, if there is one.
    pub failure: Option<FailingCall>,
    /// When threads change, and when a signal arrives.
    #[serde(default)]
    pub schedule: Schedule,
    /// Clients, servers, the terminal and other programs.
    #[serde(default)]
    pub peers: Peers,
    /// The calls that are made in place of `main`, if the test case stems from a unit test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scenario: Option<Arc<Scenario>>,
    /// The call in the middle of the run whose arguments are replaced. No real run need pass those.
    #[serde(skip)]
    pub inner: Option<InnerCall>,
    /// The functions of a unit test that return early from long loops, as in no real run.
    #[serde(skip)]
    pub hurried: Option<Arc<BTreeSet<Arc<str>>>>,
    /// The values of the [inputs](Self::inputs) of the scenario and of the inner call.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passed: Vec<Bytes>,
    /// What the peers have done in the run of this test case; `None` if that run has involved neither
    /// peers nor other processes. It is a result, on which no run depends.
    #[serde(skip)]
    pub acts: Option<Vec<Act>>,
}

/// A file, a directory or a symbolic link.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Whether the entry is a file, a directory or a symbolic link.
    pub kind: EntryKind,
    /// The bytes of a file, or the target of a link.
    pub contents: Bytes,
    /// The permission bits, such as `0o644`.
    pub permissions: u32,
    /// When the entry was last changed, in seconds since 1970.
    pub modified: i64,
    /// If set, it has the bytes of this file, and `contents` is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_file: Option<DataFile>,
}

/// A large file of the project. It is never varied, and only its path is stored.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DataFile {
    /// The path of the real file, from the folder in which the verifier runs.
    pub path: Bytes,
    /// The SHA-256 of the bytes that it had when it was known not to be private.
    pub digest: String,
    /// Its bytes, once they have been read.
    #[serde(skip)]
    pub contents: Option<Bytes>,
}

/// The type of an [`Entry`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum EntryKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
    /// A symbolic link.
    Link,
}

/// A call that fails, such as the third call of `malloc`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FailingCall {
    /// The symbol that the program calls.
    pub function: Arc<str>,
    /// Which of the program's own calls of `function` fails, counted from 1.
    pub occurrence: u32,
    /// How it fails.
    #[serde(default, skip_serializing_if = "Mishap::is_error")]
    pub mishap: Mishap,
}

/// How a [`FailingCall`] fails.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub enum Mishap {
    /// It reports an error, such as `ENOMEM` or `EIO`.
    #[default]
    Error,
    /// It transfers only one byte.
    ShortCount,
    /// The handler of this signal runs while the call waits, and the call reports `EINTR`.
    Interruption(i32),
}

impl Mishap {
    fn is_error(&self) -> bool {
        *self == Self::Error
    }
}

/// A sequence of bytes in a test case.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Part {
    /// The argument at a position.
    Argument(usize),
    /// The environment variable at a position, with its name.
    Variable(usize),
    /// Standard input.
    Input,
    /// The contents of the regular file at a path.
    File(Bytes),
    /// The nondeterministic values of one operation.
    Stream(StreamId),
    /// The message at a position.
    Message(usize),
    /// The output of the program that is started after so many others.
    Output(usize),
    /// The [passed](TestCase::passed) value at a position.
    Passed(usize),
}

impl Entry {
    /// An entry with the usual permissions.
    pub fn new(kind: EntryKind, contents: Bytes) -> Self {
        let permissions = match kind {
            EntryKind::File => 0o644,
            EntryKind::Directory => 0o755,
            EntryKind::Link => 0o777,
        };
        Self { kind, contents, permissions, modified: START_TIME, data_file: None }
    }

    /// This copy of the real file at `path`, as a [`DataFile`] with a `digest`.
    #[must_use]
    pub fn into_data_file(mut self, path: Bytes, digest: String) -> Self {
        let contents = Some(std::mem::take(&mut self.contents));
        Self { data_file: Some(DataFile { path, digest, contents }), ..self }
    }

    /// What a run finds in it. `None` for a data file that has not been read.
    pub fn bytes(&self) -> Option<&Bytes> {
        self.data_file.as_ref().map_or(Some(&self.contents), |it| it.contents.as_ref())
    }
}

impl Default for TestCase {
    /// The test case `./program`, without arguments, environment variables, input or files.
    fn default() -> Self {
        Self {
            arguments: vec![b"./program"[..].into()],
            environment: Vec::new(),
            input: Bytes::default(),
            earlier_inputs: Vec::new(),
            streams: Arc::default(),
            files: Arc::default(),
            system_files: Arc::default(),
            input_modified: START_TIME,
            directory_modified: START_TIME,
            failure: None,
            schedule: Schedule::default(),
            peers: Peers::default(),
            scenario: None,
            inner: None,
            passed: Vec::new(),
            hurried: None,
            acts: None,
        }
    }
}

impl TestCase {
    /// The bytes of a part; `None` if the test case has no such part.
    pub fn part(&self, part: &Part) -> Option<&Bytes> {
        match part {
            Part::Argument(position) => self.arguments.get(*position),
            Part::Variable(position) => self.environment.get(*position),
            Part::Input => Some(&self.input),
            Part::Passed(position) => self.passed.get(*position),
            Part::Message(position) => self.peers.messages.get(*position).map(|it| &it.bytes),
            Part::Output(position) => Some(&self.peers.program(*position).output),
            Part::Stream(id) => self.stream(*id).map(|stream| &stream.bytes),
            Part::File(path) => {
                self.files.get(path).filter(|it| it.kind == EntryKind::File).map(|it| &it.contents)
            }
        }
    }

    /// A copy of the test case in which `part` holds `bytes`. An argument or an environment
    /// variable is cut off at the first null byte, and a passed value becomes one that is admitted.
    #[must_use]
    pub fn with_part(&self, part: &Part, bytes: &[u8]) -> Self {
        let string = || Bytes::from(bytes.split(|&byte| byte == 0).next().unwrap_or_default());
        let mut copy = self.clone();
        match part {
            Part::Argument(position) => copy.arguments[*position] = string(),
            Part::Variable(position) => copy.environment[*position] = string(),
            Part::Input => copy.input = bytes.into(),
            Part::Passed(position) => {
                if let Some(input) = self.inputs().nth(*position) {
                    copy.passed[*position] = input.form.admit(bytes);
                }
            }
            Part::Message(position) => copy.peers.messages[*position].bytes = bytes.into(),
            Part::Output(position) => copy.peers.program_mut(*position).output = bytes.into(),
            Part::Stream(id) => copy.set_stream(*id, bytes),
            Part::File(path) => {
                if let Some(entry) = Arc::make_mut(&mut copy.files).get_mut(path) {
                    entry.contents = bytes.into();
                }
            }
        }
        copy
    }

    /// Whether a call fails, or a signal arrives.
    pub fn is_disturbed(&self) -> bool {
        self.failure.is_some() || self.schedule.arrival.is_some()
    }

    /// How many bytes at the start of a part are no data: the `NAME=` of a variable.
    pub fn fixed_prefix(&self, part: &Part) -> usize {
        let Part::Variable(position) = part else { return 0 };
        self.environment[*position].iter().position(|&byte| byte == b'=').map_or(0, |at| at + 1)
    }

    /// Adds an entry and the directories that lead to it, unless something other than a directory is in
    /// the way. The path must be relative, and have no `.` or `..`.
    pub fn add_entry(&mut self, path: &[u8], entry: Entry) {
        let ends = path.iter().enumerate().filter(|&(_, &byte)| byte == b'/');
        let parents = Vec::from_iter(ends.map(|(end, _)| &path[..end]));
        let is_in_the_way = |parent: &&[u8]| {
            self.files.get(*parent).is_some_and(|it| it.kind != EntryKind::Directory)
        };
        if parents.iter().any(is_in_the_way) || self.files.contains_key(path) {
            return;
        }
        let files = Arc::make_mut(&mut self.files);
        for parent in parents {
            files
                .entry(parent.into())
                .or_insert_with(|| Entry::new(EntryKind::Directory, Bytes::default()));
        }
        files.insert(path.into(), entry);
    }

    /// The arguments and variables that look like paths outside the working directory. A real run may act on them.
    pub fn outside_paths(&self) -> Vec<Part> {
        let leaves = |word: &[u8]| {
            let after_option =
                if word.starts_with(b"-") { word.get(2..).unwrap_or_default() } else { word };
            let mut paths = after_option.split(|&byte| byte == b'=');
            paths.any(|path| {
                path.starts_with(b"/") || path.split(|&byte| byte == b'/').any(|name| name == b"..")
            })
        };
        let mut parts = Vec::from_iter((1..self.arguments.len()).map(Part::Argument));
        parts.extend((0..self.environment.len()).map(Part::Variable));
        parts.retain(|part| self.part(part).is_some_and(|word| leaves(word)));
        parts
    }

    /// The size of the test case in bytes, plus a few bytes for each argument and file system
    /// entry.
    pub fn size(&self) -> usize {
        let strings = self.arguments.iter().chain(&self.environment).map(|string| string.len() + 1);
        let files = self.files.iter().map(|(path, entry)| path.len() + entry.contents.len() + 1);
        let streams = self.streams.iter().map(|stream| stream.bytes.len());
        let calls = self.earlier_inputs.iter().chain(&self.passed).map(|input| input.len() + 1);
        let parts = strings.chain(files).chain(streams).chain(calls);
        self.input.len() + self.peers.size() + parts.sum::<usize>()
    }
}
