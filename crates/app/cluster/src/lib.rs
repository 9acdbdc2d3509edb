// SPDX-License-Identifier: Apache-2.0
//! Distributes a list of runs over the nodes of a cluster.
//!
//! Shards of a list of runs, and array jobs of SLURM with one shard for each element.
//!
//! ```
//! let shard: cluster::Shard = "2/3".parse()?;
//! assert_eq!(Vec::from_iter(shard.select(1..=6)), [2, 5]);
//! # Ok::<(), &str>(())
//! ```

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::str::FromStr;
use std::time::Duration;

use file_io::{Kind, Outputs};
use plain_text::{decode, encode, from_os, one_line, readable};

/// The start-up allowance that is added to the wall time requested from SLURM for a shard.
const START_UP: Duration = Duration::from_secs(300);

/// The comment between the options and the commands of a script.
const REMARK: &str = "# Resubmitting skips completed runs.";

/// One of N disjoint parts of a list of runs, written `K/N`: every N-th item, starting with the
/// K-th, counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The index of the shard, counted from 0.
    index: usize,
    count: usize,
}

impl Shard {
    /// The shard `1/1`, which contains all items.
    pub const ALL: Self = Self { index: 0, count: 1 };

    /// Whether the item at `position`, counted from 0, belongs to this shard.
    pub fn contains(self, position: usize) -> bool {
        position % self.count == self.index
    }

    /// The `items` that belong to this shard.
    pub fn select<T>(self, items: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
        items.into_iter().skip(self.index).step_by(self.count)
    }
}

impl FromStr for Shard {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let numbers = text.split_once('/').and_then(|(k, n)| k.parse().ok().zip(n.parse().ok()));
        match numbers {
            Some((number, count)) if (1..=count).contains(&number) => {
                Ok(Self { index: number - 1, count })
            }
            _ => Err("expected K/N with K from 1 to N, such as 2/10"),
        }
    }
}

/// An array job. Each element runs the current executable in the current directory, with
/// `--shard K/N`. The command must skip completed runs, so that submitting it again resumes. SLURM
/// itself starts an element again if its node is lost.
/// Options and arguments are [lossless text](plain_text).
#[derive(Debug)]
pub struct ArrayJob<'a> {
    /// The name of the job in the queue.
    pub name: &'a str,
    /// The directory for the script and the logs.
    pub folder: &'a Path,
    /// The number of shards, at least 1.
    pub parts: usize,
    /// The longest wall time of each run, in the order of the list.
    pub times: Vec<Duration>,
    /// The number of runs that a shard executes at once, at least 1.
    pub workers: usize,
    /// The cores of one run.
    pub cores: usize,
    /// The memory limit of one run in bytes; `None` for the default of the cluster.
    pub memory: Option<u64>,
    /// Further options of `sbatch`.
    pub options: &'a [String],
    /// The arguments before `--shard`, in the syntax of the shell. `$part` is K.
    pub before: String,
    /// The arguments after `--shard`, each taken literally.
    pub after: &'a [String],
}

/// A job that SLURM has accepted.
#[derive(Debug)]
pub struct Submission {
    /// What `sbatch` has printed.
    pub message: String,
    /// The exit status of `sbatch`. With the option `--wait`, this reflects the status of the array
    /// elements.
    pub status: ExitStatus,
}

impl ArrayJob<'_> {
    /// The wall time that is requested: the worst case of the longest shard.
    pub fn time(&self) -> Duration {
        let time = |index| {
            let times = || Shard { index, count: self.parts }.select(&self.times);
            let longest = times().max().copied().unwrap_or_default();
            // Graham's bound: only the last run may leave the other workers idle.
            (times().sum::<Duration>() - longest) / self.workers as u32 + longest
        };
        (0..self.parts).map(time).max().unwrap_or_default() + START_UP
    }

    /// Writes `job.sh` to the folder, and returns its path.
    ///
    /// # Errors
    /// If the file cannot be written or has been edited, an option has a line break, or the current
    /// directory or executable is unknown.
    pub fn write(&self) -> Result<PathBuf, String> {
        let (path, script) = (self.folder.join("job.sh"), self.script()?);
        let mut outputs = Outputs::default().about("array job".into());
        outputs.plan_shared_folder(self.folder)?;
        outputs.write(&path, Kind::Document(is_script), &encode(&script))?;
        outputs.remove_stale(&[])?;
        Ok(path)
    }

    fn script(&self) -> Result<String, String> {
        let Self { name, parts, before, .. } = self;
        let mut options = vec![
            format!("--job-name={name}"),
            format!("--array=1-{parts}"),
            format!("--time={}", self.time().as_secs().div_ceil(60)),
            format!("--cpus-per-task={}", self.workers * self.cores),
        ];
        if let Some(bytes) = self.memory {
            let bytes = bytes.saturating_mul(self.workers as u64);
            // Headroom for the supervising process, and for overshoot between its polls.
            let bytes = bytes.saturating_add(bytes / 10 + 200_000_000);
            options.push(format!("--mem={}M", bytes.div_ceil(1_000_000)));
        }
        // SLURM expands `%` in the name of a log.
        let logs = from_os(self.folder.join("")).replace('%', "%%") + "part-%a.out";
        options.push(format!("--output={}", quoted(&logs)));
        // The log of a requeued element keeps what the earlier attempt has printed.
        options.extend(["--requeue", "--open-mode=append"].map(String::from));
        options.extend_from_slice(self.options);
        // The options are comments for the shell, in which nothing quotes a line break.
        if let Some(option) = options.iter().find(|option| option.contains(['\n', '\r'])) {
            return Err(format!("sbatch takes no line break in an option: {}", one_line(option)));
        }
        let options = String::from_iter(options.iter().map(|it| format!("#SBATCH {it}\n")));
        let after = String::from_iter(self.after.iter().map(|it| format!(" {}", quoted(it))));
        let unknown = |error| format!("cannot find this program or its working directory: {error}");
        let here = quoted_path(&env::current_dir().map_err(unknown)?);
        let program = quoted_path(&env::current_exe().map_err(unknown)?);
        Ok(format!(
            "#!/bin/sh\n{options}{REMARK}\n\
             part=${{SLURM_ARRAY_TASK_ID:?}}\ncd {here} || exit 1\n\
             exec {program} {before} --shard \"$part/{parts}\"{after}\n"
        ))
    }
}

/// Whether `text` is the script of an array job, with no command added.
fn is_script(text: &str) -> bool {
    let lines = Vec::from_iter(text.lines().filter(|line| !line.starts_with("#SBATCH ")));
    matches!(lines[..], ["#!/bin/sh", REMARK, _, _, last] if last.starts_with("exec "))
}

/// Submits a script with `sbatch`.
///
/// # Errors
/// If `sbatch` cannot be run, or rejects the job.
pub fn submit(script: &Path) -> Result<Submission, String> {
    // A relative path must not be taken for an option.
    let output = subprocess::output(Command::new("sbatch").arg(Path::new(".").join(script)));
    let output = output.map_err(|error| format!("cannot run sbatch: {error}"))?;
    let text = |bytes: &[u8]| readable(decode(bytes).trim()).into_owned();
    let message = text(&output.stdout);
    if !output.status.success() && message.is_empty() {
        return Err(format!("sbatch failed: {}", text(&output.stderr)));
    }
    Ok(Submission { message, status: output.status })
}

/// A path as one word of a POSIX shell, in lossless text.
pub fn quoted_path(path: &Path) -> String {
    quoted(&from_os(path))
}

fn quoted(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=,:@%+".contains(c);
    if !text.is_empty() && text.chars().all(plain) {
        text.into()
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shell_quoting() {
        assert_eq!(
            ["a/b-c=1", "", "a b", "it's"].map(quoted),
            ["a/b-c=1", "''", "'a b'", "'it'\\''s'"]
        );
    }

    #[test]
    fn malformed_shards() {
        for bad in ["", "2", "0/3", "4/3", "a/b"] {
            assert!(bad.parse::<Shard>().is_err(), "{bad}");
        }
    }
}
