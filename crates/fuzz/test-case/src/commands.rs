// SPDX-License-Identifier: Apache-2.0
//! Shows a test case as commands for bash, to be run in an empty folder.

use std::fmt::Write;

use crate::folder::INPUT_FILE;
use crate::{Bytes, Entry, EntryKind, TestCase};

/// A run of at least this many equal bytes is written by a shell command of its own.
const LONG_RUN: usize = 48;
/// So is a repetition of up to `MAX_UNIT` bytes that has at least `LONG_REPETITION` bytes.
const MAX_UNIT: usize = 16;
const LONG_REPETITION: usize = 1024;
/// The maximum length of a shell command that creates files or directories. A longer command is
/// replaced by a comment.
const MAX_COMMAND: usize = 600;
/// The maximum number of shell commands that create files and directories. More are replaced by a
/// single comment.
const MAX_ENTRY_COMMANDS: usize = 10;

impl TestCase {
    /// The shell commands that reproduce the test case: they create the files, and then run the
    /// program with the environment variables `unset_variables` removed. Contents that are too long
    /// to be typed are replaced by a `#` comment.
    pub fn commands(&self, unset_variables: &[Bytes]) -> Vec<String> {
        let mut commands = self.entry_commands();
        if commands.len() > MAX_ENTRY_COMMANDS {
            commands = vec![format!("# {} files and directories", self.files.len())];
        }
        let mut words =
            Vec::from_iter(unset_variables.iter().map(|name| format!("-u {}", word(name))));
        let assignments = Assignments::of(&self.environment);
        if !words.is_empty() || assignments.needs_env {
            words.insert(0, "env".into());
        }
        words.extend(assignments.words);
        words.extend(self.arguments.iter().map(|argument| word(argument)));
        commands.extend(self.preconditions());
        if self.peers.has_terminal {
            words.push("< /dev/tty".into());
        } else if self.input.is_empty() {
            words.push("< /dev/null".into());
        } else {
            let file = format!("../{INPUT_FILE}");
            commands.push(writing(&self.input, &file));
            words.push(format!("< {file}"));
        }
        let peers = self.peer_commands();
        words.extend((!peers.is_empty()).then(|| "&".into()));
        commands.push(words.join(" "));
        if !peers.is_empty() {
            commands.extend(peers);
            commands.push("kill $!  # until then, other machines may reach the program".into());
        }
        commands
    }

    fn entry_commands(&self) -> Vec<String> {
        let name = |path: &[u8]| {
            if path.starts_with(b"-") { word(&[b"./", path].concat()) } else { word(path) }
        };
        let listing = |command: &str, accepts: fn(&Entry) -> bool| {
            let entries = self.files.iter().filter(|(_, entry)| accepts(entry));
            let names = Vec::from_iter(entries.map(|(path, _)| name(path)));
            let line = format!("{command} {}", names.join(" "));
            match names.len() {
                0 => None,
                _ if line.len() <= MAX_COMMAND => Some(line),
                count => Some(format!("# {command} {} and {} more", names[0], count - 1)),
            }
        };
        let mut commands =
            Vec::from_iter(listing("mkdir", |entry| entry.kind == EntryKind::Directory));
        commands.extend(listing("touch", |entry| {
            entry.kind == EntryKind::File && entry.bytes().is_some_and(|it| it.is_empty())
        }));
        for (path, entry) in self.files.iter() {
            let Some(bytes) = entry.bytes().filter(|it| !it.is_empty()) else { continue };
            commands.push(match (entry.kind, &entry.data_file) {
                (_, Some(file)) => {
                    format!("# {} is a copy of your {}", name(path), word(&file.path))
                }
                (EntryKind::Link, _) => format!("ln -s -- {} {}", word(bytes), name(path)),
                (EntryKind::File | EntryKind::Directory, _) => writing(bytes, &name(path)),
            });
        }
        commands
    }
}

/// Some bytes as they are, or a few that are repeated many times.
enum Piece<'a> {
    Literal(&'a [u8]),
    Run(u8, usize),
    Repetition(&'a [u8], usize),
}

fn pieces(bytes: &[u8]) -> Vec<Piece<'_>> {
    let Some((start, unit, count)) = repetition(bytes) else { return runs(bytes) };
    let mut pieces = runs(&bytes[..start]);
    pieces.push(Piece::Repetition(unit, count));
    pieces.extend(runs(&bytes[start + unit.len() * count..]));
    pieces
}

/// The start, the unit and the count of a long repetition of several bytes in the middle of `bytes`.
fn repetition(bytes: &[u8]) -> Option<(usize, &[u8], usize)> {
    let middle = bytes.len() / 2;
    let with_period = |period: usize| {
        let repeats = |&at: &usize| bytes.get(at + period) == Some(&bytes[at]);
        let start = middle - (0..middle).rev().take_while(repeats).count();
        let length = middle - start + (middle..bytes.len()).take_while(repeats).count() + period;
        (length >= LONG_REPETITION).then(|| (start, &bytes[start..][..period], length / period))
    };
    (1..=MAX_UNIT).find_map(with_period).filter(|(_, unit, _)| unit.len() > 1)
}

fn runs(bytes: &[u8]) -> Vec<Piece<'_>> {
    let (mut pieces, mut start, mut end) = (Vec::new(), 0, 0);
    for run in bytes.chunk_by(|one, other| one == other) {
        if run.len() >= LONG_RUN {
            pieces.extend((start < end).then(|| Piece::Literal(&bytes[start..end])));
            pieces.push(Piece::Run(run[0], run.len()));
            start = end + run.len();
        }
        end += run.len();
    }
    pieces.extend((start < end).then(|| Piece::Literal(&bytes[start..end])));
    pieces
}

/// The command that prints a piece.
fn printing(piece: &Piece<'_>) -> String {
    let printf = |bytes: &[u8], conversion| {
        let dashes = if bytes.starts_with(b"-") { "-- " } else { "" };
        format!("printf {dashes}'{}{conversion}'", escaped(bytes).replace('%', "%%"))
    };
    match *piece {
        Piece::Literal(bytes) => printf(bytes, ""),
        // The format is used again for each argument, of which it prints nothing.
        Piece::Repetition(unit, count) => format!("{} $(seq {count})", printf(unit, "%.0s")),
        Piece::Run(0, length) => format!("head -c {length} /dev/zero"),
        Piece::Run(byte, length) => {
            format!("head -c {length} /dev/zero | tr '\\0' '{}'", escaped(&[byte]))
        }
    }
}

pub(crate) fn writing(bytes: &[u8], file: &str) -> String {
    let commands = Vec::from_iter(pieces(bytes).iter().map(printing));
    let command = match &commands[..] {
        [] => format!(": > {file}"),
        [only] => format!("{only} > {file}"),
        _ => format!("{{ {}; }} > {file}", commands.join("; ")),
    };
    if command.len() <= MAX_COMMAND {
        command
    } else {
        format!("# {file} has {} bytes", bytes.len())
    }
}

/// Bytes with the escapes that `printf`, `tr` and `$'...'` have in common.
fn escaped(bytes: &[u8]) -> String {
    let mut text = String::new();
    for &byte in bytes {
        match byte {
            b'\n' => text.push_str("\\n"),
            b'\t' => text.push_str("\\t"),
            b'\\' => text.push_str("\\\\"),
            b' '..=b'~' if byte != b'\'' => text.push(byte.into()),
            _ => write!(text, "\\{byte:03o}").expect("a string takes any text"),
        }
    }
    text
}

/// Quotes `bytes` as a single shell word. A long run of one byte becomes a command substitution.
pub(crate) fn word(bytes: &[u8]) -> String {
    let quoted = |piece: &Piece<'_>| match *piece {
        Piece::Literal(bytes) => literal(bytes),
        // A substitution would drop these at its end.
        Piece::Run(b'\n', length) => literal(&vec![b'\n'; length]),
        Piece::Repetition(unit @ [.., b'\n'], count) => literal(&unit.repeat(count)),
        Piece::Run(..) | Piece::Repetition(..) => format!("\"$({})\"", printing(piece)),
    };
    if bytes.is_empty() { "''".into() } else { pieces(bytes).iter().map(quoted).collect() }
}

fn literal(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    if bytes.iter().all(|byte| byte.is_ascii_alphanumeric() || b"%+,-./:=@_".contains(byte)) {
        text.into()
    } else if bytes.iter().all(|&byte| (b' '..=b'~').contains(&byte) && byte != b'\'') {
        format!("'{text}'")
    } else {
        format!("$'{}'", escaped(bytes))
    }
}

/// Whether bash passes a variable with this `name` on as it is. Some are read-only there, and the
/// values of others are evaluated.
fn is_assignable(name: &[u8]) -> bool {
    const SPECIAL: &str = "DIRSTACK EUID FUNCNAME GROUPS HISTCMD LINENO MAILCHECK OPTIND PIPESTATUS \
        PPID RANDOM SECONDS SHELLOPTS SRANDOM UID _";
    name.first().is_some_and(|first| !first.is_ascii_digit())
        && name.iter().all(|&byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && ![&b"BASH"[..], b"EPOCH"].iter().any(|prefix| name.starts_with(prefix))
        && !SPECIAL.split(' ').any(|special| special.as_bytes() == name)
}

/// The words before a command that set its variables.
pub(crate) struct Assignments {
    pub(crate) words: Vec<String>,
    /// Whether the words are arguments of `env`, since the shell cannot set one of the variables.
    pub(crate) needs_env: bool,
}

impl Assignments {
    /// An entry of the `environment` without a name and `=` is left out.
    pub(crate) fn of(environment: &[Bytes]) -> Self {
        let mut result = Self { words: Vec::new(), needs_env: false };
        for variable in environment {
            let Some(end @ 1..) = variable.iter().position(|&byte| byte == b'=') else { continue };
            let (name, value) = (&variable[..end], &variable[end + 1..]);
            result.needs_env |= !is_assignable(name);
            result.words.push(format!("{}={}", literal(name), word(value)));
        }
        if result.needs_env {
            result.words.insert(0, "--".into());
        }
        result
    }
}
