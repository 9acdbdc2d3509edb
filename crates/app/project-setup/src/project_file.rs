// SPDX-License-Identifier: Apache-2.0
//! The text of the project file.

use std::path::{Path, PathBuf};

use itertools::Itertools;
use plain_text::{from_os, one_line};

use crate::Context;
use crate::leftovers::Leftovers;
use crate::programs::Program;
use crate::selection::Selection;
use crate::trial::Trial;

/// The time limit, unless the user gives one.
const TIME_LIMIT: &str = "60s";

/// An option that holds for all programs of a project.
pub struct Setting {
    /// Its name with the dashes, such as `--checks` or `-D`.
    pub option: String,
    /// Its value in [lossless text](plain_text), if it takes one.
    pub value: Option<String>,
}

impl Setting {
    /// The option as one argument.
    pub(crate) fn argument(&self) -> String {
        match &self.value {
            Some(value) if self.option.starts_with("--") => format!("{}={value}", self.option),
            value => format!("{}{}", self.option, value.as_deref().unwrap_or_default()),
        }
    }

    /// Whether it limits the work of a run.
    pub(crate) fn is_limit(&self) -> bool {
        ["--timelimit", "--steplimit"].contains(&self.option.as_str())
    }
}

pub(crate) fn text(context: &Context<'_>, selection: &Selection, leftovers: &Leftovers) -> String {
    let build = context.build;
    let mut text = "# The programs that `cpa-verify --since REVISION` checks.\n".to_owned();
    if !build.commands.is_empty() {
        text += &format!(
            "# After adding a source file or changing a flag, run: {}\n",
            one_line(&build.local_commands().join(" && "))
        );
    }
    text += &format!("version = {}\n", project::FORMAT.version);
    text += &exclusions(leftovers);
    text += &format!("\n[defaults]\n{}", defaults(context));
    for (program, trial) in &selection.checked {
        text += &format!("\n{}", table(context, program, trial));
    }
    for program in &selection.surplus {
        text += "\n";
        let table = table(context, program, &Trial::default());
        text.extend(table.lines().map(|line| format!("# {line}\n")));
    }
    text
}

/// The key `exclude`, in which the unchecked files are comments.
fn exclusions(Leftovers { excluded, unchecked }: &Leftovers) -> String {
    let group = |heading: &str, prefix: &str, files: &[PathBuf]| {
        let patterns = files.iter().map(|it| quoted(glob::Pattern::escape(&from_os(it))));
        let lines = patterns.map(|it| format!("  {prefix}{it},\n")).join("");
        if files.is_empty() { lines } else { format!("  # {heading}\n{lines}") }
    };
    let lines = group("These belong only to tests and to tools of the build.", "", excluded)
        + &group(
            "No program below contains these, so a change of one is INCOMPLETE.",
            "# ",
            unchecked,
        );
    if lines.is_empty() { lines } else { format!("exclude = [\n{lines}]\n") }
}

fn defaults(context: &Context<'_>) -> String {
    let mut settings = Vec::from_iter(context.settings);
    // The macros of `define` come before all `arguments`, which would change the meaning of `-U`.
    let define = if settings.iter().any(|it| it.option == "-U") { "" } else { "-D" };
    let mut take = |option: &str| {
        let taken = settings.extract_if(.., |it| it.option == option);
        Vec::from_iter(taken.filter_map(|it| it.value.as_deref()))
    };
    let mut text =
        format!("timelimit = {}\n", quoted(take("--timelimit").pop().unwrap_or(TIME_LIMIT)));
    text.extend(take("--memlimit").pop().map(|it| format!("memlimit = {}\n", quoted(it))));
    text.extend(
        context
            .build
            .database
            .iter()
            .map(|it| format!("compile-commands = {}\n", quoted(from_os(it)))),
    );
    for (key, option) in [
        ("checks", "--checks"),
        ("define", define),
        ("include", "-I"),
        ("stubs", "--stub"),
        ("specifications", "--specifications"),
    ] {
        text += &list(key, take(option));
    }
    text + &list("arguments", settings.iter().map(|it| it.argument()))
}

fn table(context: &Context<'_>, program: &Program, trial: &Trial) -> String {
    let mut table = format!("[proofs.{}]\n", program.name);
    table += &list("sources", program.sources.iter().map(|it| from_os(portable(it, context))));
    table += &list("corpus", program.corpus.iter().map(from_os));
    table += &list("dictionaries", program.dictionaries.iter().map(from_os));
    table += &list("recorded", trial.recording.iter().map(from_os));
    if trial.is_unit_test {
        table += "unit-test = true\n";
    } else if trial.recording.is_none() && program.has_command_line {
        table += &format!("# samples = [\"{} ARGUMENTS < FILE\"]\n", program.name);
    }
    table
}

/// The `path`, spelt through the folder of the build if it lies there and outside the repository.
fn portable(path: &Path, context: &Context<'_>) -> PathBuf {
    let through =
        |folder: &Path| Some(folder.join(path.strip_prefix(folder.canonicalize().ok()?).ok()?));
    context.build.directory().and_then(through).unwrap_or_else(|| path.into())
}

/// The line for a list; nothing if that is empty.
fn list(key: &str, items: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let items = items.into_iter().map(quoted).join(", ");
    if items.is_empty() { items } else { format!("{key} = [{items}]\n") }
}

/// A string in TOML, whose notation is that of JSON apart from one control character.
fn quoted(text: impl AsRef<str>) -> String {
    serde_json::Value::from(text.as_ref()).to_string().replace('\x7f', "\\u007f")
}
