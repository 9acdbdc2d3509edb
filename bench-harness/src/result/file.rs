// SPDX-License-Identifier: Apache-2.0
//! Result files: a record and the version of its format on each line, in JSON.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, bail, ensure};
use file_io::{Format, Kind, Outputs, read_text, replace_own_file, shown};
use indexmap::IndexMap;
use itertools::Itertools;
use plain_text::readable;
use serde::Serialize;
use serde::de::IgnoredAny;

use super::{Key, Record};
use crate::console::note;
use crate::files::{cannot, parent, stem};
use crate::outputs::is_special;

const FORMAT: Format = Format { name: "result file", version: 1 };

/// A run of fewer seconds is not worth a sync of its own: if its line is lost, it is repeated.
const CHEAP_RUN_S: f64 = 1.0;

const KIND: Kind = Kind::Document(|text| {
    let first =
        Lines::of(text).complete.first().map(|(_, line)| serde_json::from_str::<Record>(line));
    first.is_none_or(|record| record.is_ok())
});

/// The contents of a result file.
#[derive(Clone, Debug, Default)]
pub struct ResultFile {
    /// The file stem, which labels records without a configuration name.
    pub name: String,
    /// The directory that the paths in the records are relative to.
    pub folder: PathBuf,
    /// One record per run, in order of first appearance.
    pub records: Vec<Record>,
}

impl ResultFile {
    /// Reads a result file. An incomplete last line is skipped with a warning.
    ///
    /// # Errors
    ///
    /// Fails if the file is unreadable or of a later version, or a complete line is malformed.
    pub fn read(path: &Path) -> Result<ResultFile> {
        let text = read_text(path)?;
        let text = readable(&text);
        let lines = Lines::of(&text);
        lines.accept(path)?;
        if lines.is_torn {
            note(&format!("{}: the last line is incomplete and ignored", shown(path)));
        }
        let records = deduplicate(lines.records(path)?);
        Ok(ResultFile { name: stem(path), folder: parent(path).into(), records })
    }

    pub(crate) fn read_all(paths: &[PathBuf]) -> Result<Vec<ResultFile>> {
        paths.iter().map(|path| ResultFile::read(path)).collect()
    }
}

/// The lines of a result file that are not blank.
struct Lines<'t> {
    /// Each with its number.
    complete: Vec<(usize, &'t str)>,
    /// Whether the beginning of a record follows them, as a killed writer leaves it.
    is_torn: bool,
}

impl<'t> Lines<'t> {
    fn of(text: &'t str) -> Self {
        const START: &str = r#"{"task":"#;
        // After a crash, a file system may show zeros for the data that it has not stored.
        let text = text.trim_end_matches('\0');
        let lines = (1..).zip(text.lines().flat_map(|line| line.split('\r')).map(str::trim));
        let mut complete = lines.filter(|(_, line)| !line.is_empty()).collect_vec();
        let torn = complete.pop_if(|&mut (_, line)| {
            !text.ends_with('\n')
                && (line.starts_with(START) || START.starts_with(line))
                && serde_json::from_str::<IgnoredAny>(line).is_err()
        });
        Self { complete, is_torn: torn.is_some() }
    }

    /// Fails if a line has a version that this build cannot read.
    fn accept(&self, path: &Path) -> Result<()> {
        self.complete.iter().try_for_each(|(number, line)| {
            let accepted = FORMAT.accept_json(line).map_err(Error::msg);
            accepted.with_context(|| format!("{}:{number}", shown(path)))
        })
    }

    /// The record of each line.
    fn records(&self, path: &Path) -> Result<Vec<Record>> {
        let records = self.complete.iter().map(|(number, line)| {
            serde_json::from_str(line)
                .with_context(|| format!("{}:{number}: not a result line", shown(path)))
        });
        records.collect()
    }
}

/// The line of a record, with its line break.
fn line_of(record: &Record) -> Result<String> {
    #[derive(Serialize)]
    struct Versioned<'r> {
        #[serde(flatten)]
        record: &'r Record,
        version: u32,
    }
    let mut line = String::new();
    // Reading a file escapes the escape characters of lossless text, but not their form in JSON.
    for c in serde_json::to_string(&Versioned { record, version: FORMAT.version })?.chars() {
        match *c.encode_utf16(&mut [0; 2]) {
            [high, low] => line += &format!("\\u{high:04x}\\u{low:04x}"),
            _ => line.push(c),
        }
    }
    Ok(line + "\n")
}

/// Keeps the last record of each run, at the position of the first.
fn deduplicate(records: Vec<Record>) -> Vec<Record> {
    let by_key = IndexMap::<_, _>::from_iter(records.into_iter().map(|it| (it.key(), it)));
    by_key.into_values().collect()
}

/// Combines the records of several files. Of each run it keeps the last record that is complete, or
/// else the last one. The shards of one experiment are put into its order.
pub(crate) fn combine(records: impl Iterator<Item = Record>) -> Vec<Record> {
    let mut by_key = IndexMap::<Key, Record>::new();
    for record in records {
        if !record.is_cut_short() || by_key.get(&record.key()).is_none_or(Record::is_cut_short) {
            by_key.insert(record.key(), record);
        }
    }
    if by_key.values().map(|record| record.position).all_unique() {
        by_key.sort_by_key(|_, record| record.position);
    }
    by_key.into_values().collect()
}

/// What to do with an existing result file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Existing {
    Keep,
    Resume,
    /// Resume, although an earlier writer may be alive or still hold its lock, as on a node that
    /// has stopped answering. A copy replaces the file, so that this writer cannot reach it.
    TakeOver,
    Overwrite,
}

/// Appends to an exclusively locked result file.
pub(crate) struct Writer {
    file: File,
    path: PathBuf,
    outputs: Outputs,
    existing: Existing,
    /// The earlier lines that stay, in UTF-8. Those of runs that were cut short have their keys.
    kept: Vec<(String, Option<Key>)>,
    length: u64,
}

impl Writer {
    /// Checks that there is nothing at `path`, or a result file that is none of the `inputs` and
    /// that this build can read. Creates the folder if necessary.
    pub(crate) fn plan(path: &Path, inputs: &[PathBuf]) -> Result<Outputs> {
        fs::create_dir_all(parent(path)).map_err(cannot("create", parent(path)))?;
        if path.exists() && !is_special(path) {
            Lines::of(&read_text(path)?).accept(path)?;
        }
        let mut outputs = Outputs::new(inputs);
        outputs.plan(path, KIND)?;
        Ok(outputs)
    }

    /// [Checks](Self::plan), opens and locks the file, which stays as it is until [`Self::start`].
    /// Returns the existing records when resuming.
    pub(crate) fn open(
        path: &Path,
        existing: Existing,
        inputs: &[PathBuf],
    ) -> Result<(Writer, Vec<Record>)> {
        let outputs = Self::plan(path, inputs)?;
        let file = open(path)?;
        if existing != Existing::TakeOver {
            lock(&file, path)?;
        }
        let (mut records, mut kept) = (Vec::new(), Vec::new());
        if !is_special(path) && file.metadata()?.len() > 0 {
            match existing {
                Existing::Keep => bail!("{} exists; use --resume or --overwrite", shown(path)),
                Existing::Resume | Existing::TakeOver => {
                    let text = read_text(path)?;
                    let text = readable(&text);
                    let lines = Lines::of(&text);
                    records = lines.records(path)?;
                    kept.extend(lines.complete.iter().zip(&records).map(|((_, line), record)| {
                        (format!("{line}\n"), record.is_cut_short().then(|| record.key()))
                    }));
                }
                Existing::Overwrite => {}
            }
        }
        let writer = Writer { file, path: path.into(), outputs, existing, kept, length: 0 };
        Ok((writer, deduplicate(records)))
    }

    /// Drops the earlier lines of these runs that were cut short, since they are no measurements.
    pub(crate) fn repeat(&mut self, runs: impl Iterator<Item = Key>) {
        let runs = BTreeSet::from_iter(runs);
        self.kept.retain(|(_, cut_short)| cut_short.as_ref().is_none_or(|key| !runs.contains(key)));
    }

    /// Fails if the file has been taken over, or otherwise replaced or removed, so that no reader
    /// would see further lines.
    pub(crate) fn require_current(&self) -> Result<()> {
        let own = self.file.metadata().map_err(cannot("write", &self.path))?;
        let is_named = || self.path.metadata().is_ok_and(|it| it.ino() == own.ino());
        ensure!(
            own.nlink() > 0 || is_named(),
            "{} has been taken over or removed by another process",
            shown(&self.path)
        );
        Ok(())
    }

    /// Replaces the file at once by the lines that stay and by `records`. Lines can be appended
    /// afterwards, however an editor or a killed writer has left the file.
    pub(crate) fn start(&mut self, records: &[Record]) -> Result<()> {
        let mut text = String::from_iter(self.kept.drain(..).map(|(line, _)| line));
        for record in records {
            text += &line_of(record)?;
        }
        if is_special(&self.path) {
            return self.write(&text);
        }
        self.require_current()?;
        self.outputs.write(&self.path, KIND, text.as_bytes())?;
        if self.existing == Existing::TakeOver {
            // `Outputs` leaves a file in place whose contents are the same.
            let real = self.path.canonicalize().map_err(cannot("write", &self.path))?;
            replace_own_file(&real, text.as_bytes())?;
        }
        let file = open(&self.path)?;
        if file.metadata()?.ino() != self.file.metadata()?.ino() {
            lock(&file, &self.path)?;
            self.file = file;
        }
        self.length = text.len() as u64;
        self.sync()
    }

    /// Appends one line. On failure, a partial line is removed.
    pub(crate) fn append(&mut self, record: &Record) -> Result<()> {
        self.write(&line_of(record)?)?;
        if record.wall_s < CHEAP_RUN_S { Ok(()) } else { self.sync() }
    }

    fn write(&mut self, text: &str) -> Result<()> {
        match self.file.write_all(text.as_bytes()) {
            Ok(()) => self.length += text.len() as u64,
            // The reader wants no more lines.
            Err(source) if source.kind() == io::ErrorKind::BrokenPipe => {}
            Err(source) => {
                if !is_special(&self.path) {
                    // The write error is the one to report.
                    let _ = self.file.set_len(self.length);
                }
                return Err(cannot("write", &self.path)(source));
            }
        }
        Ok(())
    }

    /// Makes the lines survive the loss of this machine. Some file systems report a full disk only
    /// then.
    pub(crate) fn sync(&self) -> Result<()> {
        let result = self.file.sync_data();
        match result.as_ref().map_err(io::Error::raw_os_error) {
            // Not a regular file.
            Err(Some(libc::EINVAL | libc::ENOTSUP | libc::EROFS)) => Ok(()),
            _ => result.map_err(cannot("write", &self.path)),
        }
    }
}

fn open(path: &Path) -> Result<File> {
    File::options().append(true).create(true).open(path).map_err(cannot("write", path))
}

fn lock(file: &File, path: &Path) -> Result<()> {
    let name = shown(path);
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => bail!("{name} is being written by another process"),
        result => result.with_context(|| format!("cannot lock {name}")),
    }
}
