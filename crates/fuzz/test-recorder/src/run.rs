// SPDX-License-Identifier: Apache-2.0
//! What one run of the program has read, and the test cases that repeat it.
//!
//! A test case has its files in its working directory. So if a test runs `tool ../data/a.txt`, the
//! files that it reads in `../data` move there, and the argument becomes `data/a.txt`.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use test_case::{Bytes, Entry, Message, PeerId, TestCase};

use crate::calls::open_file;
use crate::ptrace::Pid;
use crate::{Executable, Filter, is_installed};

/// A run that reads more bytes is not kept. Its mutants would be too slow.
pub(crate) const MAX_BYTES: usize = 16 << 20;
/// The length of an option such as `-I`, which a path may follow at once.
const SHORT_OPTION: usize = 2;

pub(crate) struct Run<'a> {
    pub(crate) filter: &'a dyn Filter,
    pub(crate) executable: Rc<Executable>,
    arguments: Vec<Bytes>,
    environment: Vec<Bytes>,
    directory: PathBuf,
    /// What was at each absolute path when the run first looked there.
    entries: BTreeMap<PathBuf, Option<Entry>>,
    /// Standard input and then the sockets of a server, each with its name and the messages that were read
    /// from it. An answer of the program ends a message.
    channels: Vec<(Option<PathBuf>, Vec<Vec<u8>>)>,
    /// The size of all that has been recorded.
    pub(crate) bytes: usize,
    /// The size beyond which the run is not kept.
    max_bytes: usize,
}

impl<'a> Run<'a> {
    /// Starts with a process that has just loaded `executable`. `None` if it has been killed.
    pub(crate) fn start(
        pid: Pid,
        executable: Rc<Executable>,
        filter: &'a dyn Filter,
        max_bytes: usize,
    ) -> Option<Self> {
        let strings = |name| {
            let bytes = fs::read(pid.entry(name)).ok()?;
            let strings = bytes.split_inclusive(|&byte| byte == 0);
            Some(Vec::from_iter(strings.map(|it| Bytes::from(&it[..it.len() - 1]))))
        };
        let (mut arguments, mut environment) = (strings("cmdline")?, strings("environ")?);
        let name = arguments.first()?.rsplit(|&byte| byte == b'/').next()?;
        arguments[0] = [b"./", name].concat().into();
        // The program is unlikely to read a variable whose name it does not contain.
        environment.retain(|variable| {
            let name = variable.split(|&byte| byte == b'=').next();
            name.is_some_and(|name| executable.strings.contains(name))
                && !filter.is_private_variable(variable)
        });
        // The program may seek in a regular file, so that is copied as a whole.
        let input = match fs::metadata(pid.entry("fd/0")) {
            Ok(it) if it.is_file() && it.len() <= MAX_BYTES as u64 => {
                // The file of a here-document has no name any more.
                let contents = match open_file(pid, 0).filter(|path| path.exists()) {
                    Some(path) => filter.entry(&path).map(|entry| entry.contents.to_vec()),
                    None => fs::read(pid.entry("fd/0")).ok(),
                };
                (None, contents.unwrap_or_default())
            }
            _ => (open_file(pid, 0), Vec::new()),
        };
        Some(Self {
            filter,
            executable,
            arguments,
            environment,
            directory: open_file(pid, libc::AT_FDCWD)?,
            entries: BTreeMap::new(),
            bytes: input.1.len(),
            max_bytes,
            channels: vec![(input.0, vec![input.1])],
        })
    }

    pub(crate) fn is_too_large(&self) -> bool {
        self.bytes > self.max_bytes
    }

    /// The size of what the run holds in memory.
    pub(crate) fn held_bytes(&self) -> usize {
        let has_released = self.is_too_large() && self.entries.is_empty();
        let messages = self.channels.iter().flat_map(|it| &it.1);
        if has_released { messages.map(Vec::len).sum() } else { self.bytes }
    }

    /// Copies what is at an absolute path, and its folder, unless the run has looked there before.
    pub(crate) fn look_at(&mut self, path: &Path) {
        for path in normalised(path).ancestors().take(2) {
            if is_installed(path) || self.is_too_large() || self.entries.contains_key(path) {
                continue;
            }
            // The dynamic linker opens the project's own libraries.
            let is_library = || {
                let mut magic = [0; 4];
                path.to_string_lossy().contains(".so")
                    && path.is_file()
                    && File::open(path).and_then(|mut file| file.read_exact(&mut magic)).is_ok()
                    && magic == *b"\x7fELF"
            };
            let is_named = self.arguments.iter().any(|word| self.absolute(word) == path);
            let entry = match is_named {
                true => self.filter.entry(path),
                false if is_library() => None,
                false => self.filter.data_file(path).or_else(|| self.filter.entry(path)),
            };
            self.bytes += entry.as_ref().map_or(0, |entry| entry.contents.len());
            self.entries.insert(path.to_owned(), entry);
        }
        if self.is_too_large() {
            self.entries.clear();
            self.channels.iter_mut().flat_map(|it| &mut it.1).for_each(|it| *it = Vec::new());
        }
    }

    /// Starts to record what is read from the socket with this name.
    pub(crate) fn add_channel(&mut self, name: Option<PathBuf>) {
        self.channels.push((name, vec![Vec::new()]));
    }

    /// Records the bytes that `read` returns, if `name` is that of a channel.
    pub(crate) fn receive(&mut self, name: &Path, read: impl FnOnce() -> Vec<u8>) {
        if !self.is_too_large()
            && let Some((_, all)) =
                self.channels.iter_mut().rfind(|it| it.0.as_deref() == Some(name))
        {
            let bytes = read();
            self.bytes += bytes.len();
            all.last_mut().expect("a channel has a message").extend(bytes);
        }
    }

    /// Notes that the program writes to the file with this name.
    pub(crate) fn answer(&mut self, name: &Path) {
        if let Some((_, all)) =
            self.channels[1..].iter_mut().rfind(|it| it.0.as_deref() == Some(name))
            && all.last().is_some_and(|message| !message.is_empty())
        {
            all.push(Vec::new());
        }
    }

    /// One test case for each client that has sent anything, or else one for standard input.
    pub(crate) fn test_cases(&self) -> Vec<TestCase> {
        let mut folders = vec![(self.directory.clone(), PathBuf::new())];
        let mut relocate = |word: &Bytes| self.relocate(word, &mut folders).unwrap_or(word.clone());
        let mut case = TestCase {
            arguments: self.arguments.iter().map(&mut relocate).collect(),
            environment: self.environment.iter().map(&mut relocate).collect(),
            ..TestCase::default()
        };
        for (path, entry) in self.entries.iter().filter_map(|it| Some((it.0, it.1.as_ref()?))) {
            for (old, new) in &folders {
                if let Ok(rest) = path.strip_prefix(old)
                    && let name @ [_, ..] = bytes(&normalised(&new.join(rest)))
                {
                    case.add_entry(name, entry.clone());
                }
            }
            // The program may also know the path by other means, as from its configuration.
            if !path.starts_with(&self.directory) {
                Arc::make_mut(&mut case.system_files).insert(bytes(path).into(), entry.clone());
            }
        }
        let with_messages = |(_, messages): &(_, Vec<Vec<u8>>)| {
            let mut case = TestCase { input: messages[0][..].into(), ..case.clone() };
            for bytes in messages[1..].iter().filter(|bytes| !bytes.is_empty()) {
                let message = Message { peer: PeerId(0), bytes: bytes[..].into() };
                case.peers.messages.push(message);
            }
            case
        };
        let clients = self.channels[1..].iter().filter(|(_, messages)| !messages[0].is_empty());
        let cases = Vec::from_iter(clients.map(with_messages));
        if cases.is_empty() { vec![with_messages(&self.channels[0])] } else { cases }
    }

    fn absolute(&self, name: &[u8]) -> PathBuf {
        normalised(&self.directory.join(OsStr::from_bytes(name)))
    }

    /// Rewrites a word that ends with a path which the run has looked at, unless that path stays in the
    /// working directory. `folders` has the old and the new path of each folder that has moved.
    fn relocate(&self, word: &[u8], folders: &mut Vec<(PathBuf, PathBuf)>) -> Option<Bytes> {
        let value = word.iter().position(|&byte| byte == b'=').map(|at| at + 1);
        let starts = [Some(0), value, word.starts_with(b"-").then_some(SHORT_OPTION)];
        let (start, path) = starts.into_iter().flatten().find_map(|start| {
            let name = word.get(start..)?;
            let leaves = name.starts_with(b"/") || name.windows(2).any(|pair| pair == b"..");
            let path = self.absolute(name);
            let is_used = self.entries.keys().any(|it| bytes(it).starts_with(bytes(&path)));
            (leaves && is_used).then_some((start, path))
        })?;
        if !folders.iter().any(|(old, _)| path.starts_with(old)) {
            let old = path.parent()?;
            let mut new = old.file_name()?.to_owned();
            while self.entries.contains_key(&self.directory.join(&new))
                || folders.iter().any(|(_, taken)| *taken == new)
            {
                new.push("_");
            }
            folders.push((old.to_owned(), new.into()));
        }
        let moved = |(old, new): &(PathBuf, PathBuf)| Some(new.join(path.strip_prefix(old).ok()?));
        let moved = folders.iter().find_map(moved)?;
        let name = if bytes(&moved).is_empty() { b"." } else { bytes(&moved) };
        let slash: &[u8] = if word.ends_with(b"/") { b"/" } else { b"" };
        Some([&word[..start], name, slash].concat().into())
    }
}

fn bytes(path: &Path) -> &[u8] {
    path.as_os_str().as_bytes()
}

/// A path without `.` and `..`. Symbolic links are not considered.
fn normalised(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        if component == Component::ParentDir {
            result.pop();
        } else {
            result.push(component);
        }
    }
    result
}
