// SPDX-License-Identifier: Apache-2.0
//! Tool descriptions (command-line template and output patterns) and tool invocation.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufReader, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use std::{env, fs};

use anyhow::{Context, Result, bail, ensure};
use file_io::shown;
use plain_text::to_os;
use regex::Regex;
use serde::Deserialize;

use crate::answer::{Answer, Cause, Patterns, Verdict, VerdictRule};
use crate::cgroup::Cgroups;
use crate::files;
use crate::files::parent;
use crate::limits::{Limits, Outcome, Supervisor, Termination};
use crate::task::DataModel;

/// The name of the tool that runs unless another is chosen.
pub(crate) const DEFAULT_TOOL: &str = "cpa-verify";

/// A TOML file that contains only tool descriptions (`[tools.NAME]`).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ToolFile {
    #[serde(rename = "version")]
    _version: Option<u32>,
    pub tools: BTreeMap<String, Description>,
}

/// How to run a verifier and parse its output, as given by a `[tools.NAME]` table.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Description {
    /// The command-line template. `{options}`, `{data_model}`, `{property_options}` and `{inputs}`
    /// expand to argument lists. `{property_file}`, `{property}`, `{timelimit}`, `{timelimit_s}`,
    /// `{memlimit}`, `{memlimit_bytes}`, `{cores}` and `{output}` expand within an argument.
    pub command: Vec<String>,
    /// The options that make the tool print its version.
    #[serde(default = "version_options")]
    pub version: Vec<String>,
    /// Expansions of `{data_model}`.
    #[serde(default)]
    pub data_model: BTreeMap<DataModel, Vec<String>>,
    /// Expansions of `{property_options}`, by property name.
    #[serde(default)]
    pub property_options: BTreeMap<String, Vec<String>>,
    /// Options that make the tool give a verdict. They are added to `{options}` unless the tool is
    /// the abstraction step of another.
    #[serde(default)]
    pub verdict_options: Vec<String>,
    /// Verdict patterns; if empty, those of `cpa-verify`.
    #[serde(default)]
    pub verdict: Vec<VerdictPattern>,
    /// Regular expressions for statistics; the first capture group is the value.
    #[serde(default)]
    pub statistics: BTreeMap<String, String>,
    pub validation: Option<Validation>,
}

/// Witness validation by a second run of the tool.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Validation {
    /// Options that make the first run write a witness to its working directory.
    pub options: Vec<String>,
    /// Argument template of the second run, in the same directory. It must give the same verdict.
    pub arguments: Vec<String>,
}

/// Recognises a verdict line.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct VerdictPattern {
    /// A regular expression for a line of output; for `false`, its first group is the violated
    /// property, for `unknown`, the reason.
    pub pattern: String,
    pub verdict: Verdict,
    /// The violated property, if the line does not contain its name.
    pub violated: Option<String>,
    /// The cause of `unknown`.
    pub cause: Option<Cause>,
}

fn version_options() -> Vec<String> {
    vec!["--version".into()]
}

/// An installed tool.
#[derive(Debug)]
pub(crate) struct Tool {
    /// The first line of its version output, or else the file name.
    pub name: String,
    /// Absolute path of the executable.
    pub program: PathBuf,
    pub patterns: Patterns,
    pub description: Description,
}

impl Description {
    /// The built-in descriptions, by the names of their tools.
    pub(crate) fn known() -> &'static BTreeMap<String, Description> {
        static KNOWN: LazyLock<BTreeMap<String, Description>> = LazyLock::new(|| {
            let file = toml::from_str::<ToolFile>(include_str!("../../contrib/tools.toml"));
            let mut tools = file.expect("each test of an experiment reads it").tools;
            tools.insert(DEFAULT_TOOL.into(), Description::cpa_verify());
            tools
        });
        &KNOWN
    }

    /// The built-in description of `cpa-verify`, which also suits tools that have the same
    /// interface.
    fn cpa_verify() -> Description {
        let words = |text: &str| text.split(' ').map(String::from).collect::<Vec<_>>();
        let common =
            "--spec {property_file} {data_model} --timelimit {timelimit} --memlimit {memlimit}";

        Description {
            command: words(&format!("cpa-verify {common} {{options}} {{inputs}}")),
            version: version_options(),
            data_model: [(DataModel::Ilp32, words("--32")), (DataModel::Lp64, words("--64"))]
                .into(),
            property_options: BTreeMap::new(),
            verdict_options: Vec::new(),
            verdict: Vec::new(),
            statistics: BTreeMap::new(),
            validation: Some(Validation {
                options: words("--confirm --witness witness.yml"),
                arguments: words(&format!("{common} --validate-witness witness.yml {{inputs}}")),
            }),
        }
    }
}

impl Tool {
    /// Locates the executable (`program` overrides the description) and asks for its version.
    /// `labels` name statistics printed as `LABEL: NUMBER`. Fails if the tool cannot be started.
    pub(crate) fn find(
        description: Description,
        program: Option<&Path>,
        labels: &[String],
    ) -> Result<Arc<Tool>> {
        let first = description.command.first().context("the command of a tool is empty")?;
        let regex = |text| {
            Regex::new(text).with_context(|| format!("'{text}' is not a regular expression"))
        };
        let mut patterns = Patterns { labels: labels.to_vec(), ..Patterns::default() };
        for VerdictPattern { pattern, verdict, violated, cause } in &description.verdict {
            patterns.verdicts.push(VerdictRule {
                pattern: regex(pattern)?,
                verdict: *verdict,
                violated: violated.clone(),
                cause: *cause,
            });
        }
        for (label, pattern) in &description.statistics {
            patterns.statistics.push((label.clone(), regex(pattern)?));
        }
        let is_named = program.is_some();
        let program = program.unwrap_or(Path::new(first));
        let context = format!("cannot run {}", shown(program));
        let program = find_program(program, is_named).context(context.clone())?;
        let name = files::name(&program);
        let mut tool = Tool { name, program, patterns, description };
        match tool.probe(&tool.description.version)? {
            // The dynamic linker, a shell or `env` could not find a file.
            (answer, Termination::Exited(127)) => {
                bail!("{context}: {}", answer.explanation().unwrap_or("exit code 127"))
            }
            (Answer { first_line: Some(line), .. }, Termination::Exited(0)) => tool.name = line,
            _ => {}
        }
        Ok(Arc::new(tool))
    }

    /// Runs the tool in `folder` and parses its output, which follows the command line in the
    /// temporary file `log`.
    pub(crate) fn run(
        &self,
        arguments: &[String],
        folder: &Path,
        log: &Path,
        supervisor: &Supervisor,
    ) -> Result<(Answer, Outcome)> {
        let mut command = Command::new(&self.program);
        command.current_dir(folder).args(arguments.iter().map(to_os));
        let header = format!("{command:?}\n\n");
        fs::write(log, &header)?;
        let mut file = File::options().read(true).append(true).open(log)?;
        let context = || format!("cannot run {}", shown(&self.program));
        let outcome = supervisor.run(command, &file).with_context(context)?;
        file.seek(SeekFrom::Start(header.len() as u64))?;
        Ok((Answer::read(BufReader::new(file), &self.patterns)?, outcome))
    }

    /// Runs the tool briefly in a temporary directory.
    pub(crate) fn probe(&self, arguments: &[String]) -> Result<(Answer, Termination)> {
        let scratch = tempfile::tempdir()?;
        let cpu = Duration::from_secs(10);
        let limits = Limits { cpu, wall: cpu * 3, memory: u64::MAX };
        let supervisor = Supervisor { limits, cgroups: &Cgroups::none(), stop: &|| false };
        let log = scratch.path().join("log");
        let (answer, outcome) = self.run(arguments, scratch.path(), &log, &supervisor)?;
        Ok((answer, outcome.end))
    }
}

/// Resolves a program to an absolute path. A bare name is looked up in `PATH`. Our own tools are
/// also looked up beside this executable: first, unless the user has named the program. Symbolic
/// links are kept, since some programs dispatch on their name.
fn find_program(name: &Path, is_named: bool) -> Result<PathBuf> {
    if name.components().count() > 1 {
        ensure!(name.is_file(), "no such file");
        return Ok(std::path::absolute(name)?);
    }
    let is_ours = name == DEFAULT_TOOL || name == "cpa-loopabs";
    let own = env::current_exe().ok().filter(|_| is_ours).map(|exe| parent(&exe).to_path_buf());
    let path = env::var_os("PATH").unwrap_or_default();
    let folders =
        own.clone().filter(|_| !is_named).into_iter().chain(env::split_paths(&path)).chain(own);
    let found = folders.map(|folder| folder.join(name)).find(|file| file.is_file());
    Ok(std::path::absolute(found.context("no such program in PATH; name it with --tool")?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_descriptions() {
        let find = |text: &str| {
            format!("{:#}", Tool::find(toml::from_str(text).unwrap(), None, &[]).unwrap_err())
        };
        assert_eq!(find("command = []"), "the command of a tool is empty");
        assert!(find("command = ['no-such-verifier']").contains("no such program in PATH"));
        let pattern = "command = ['sh']\nverdict = [{ pattern = '(', verdict = 'true' }]";
        assert!(find(pattern).starts_with("'(' is not a regular expression"));
        assert!(toml::from_str::<Description>("command = []\ncomand = []").is_err());
    }
}
