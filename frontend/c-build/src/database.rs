// SPDX-License-Identifier: Apache-2.0
//! JSON compilation databases (<https://clang.llvm.org/docs/JSONCompilationDatabase.html>).

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use serde::Deserialize;

use crate::paths::{canonical, resolve};
use crate::precompiled::{self, Header};
use crate::{Compiler, Unit, flags, read};

pub(crate) const REGENERATE: &str =
    "generate the database anew (CMake: -DCMAKE_EXPORT_COMPILE_COMMANDS=ON; make: bear -- make)";
const LAUNCHERS: [&str; 4] = ["ccache", "sccache", "distcc", "icecc"];

#[derive(Deserialize)]
struct Entry {
    directory: PathBuf,
    file: PathBuf,
    command: Option<String>,
    arguments: Option<Vec<String>>,
}

/// One entry of a compilation database, with its options interpreted.
#[derive(Clone)]
pub(crate) struct Command {
    pub(crate) unit: Unit,
    /// Whether the file is compiled as C, rather than as C++ or assembly.
    pub(crate) is_c: bool,
    /// The programs and libraries for which it is compiled, as far as the database tells.
    pub(crate) products: BTreeSet<Product>,
    /// The texts of the assumptions that are reported for a program that contains the unit.
    pub(crate) assumptions: BTreeSet<String>,
    /// The error for a program that contains the unit, if the command is not supported.
    pub(crate) refusal: Option<String>,
}

/// A program or library, identified by its file or by the directory of its object files.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Product(PathBuf);

impl Product {
    /// What the output of a command belongs to. CMake writes `NAME.dir/a.c.o`, and Meson
    /// `NAME.p/a.c.o`. A command such as `cc -o NAME a.c b.c` writes the product itself.
    fn of(output: &Path, directory: &Path) -> Option<Self> {
        let has_ending = |path: &Path, endings: &[&str]| {
            path.extension().is_some_and(|own| endings.iter().any(|ending| own == *ending))
        };
        if output == Path::new("/dev/null") {
            return None;
        }
        let product = if output.extension().is_none() || has_ending(output, &["so", "exe", "elf"]) {
            output
        } else {
            output.ancestors().find(|folder| has_ending(folder, &["dir", "p"]))?
        };
        Some(Self(directory.join(product)))
    }
}

/// The commands of the database in a file, in their order and without repetitions. The flags that
/// are `ignored` are dropped.
pub(crate) fn commands(path: &Path, ignored: &[String]) -> Result<Vec<Command>, String> {
    let name = path.display();
    let text = read(path).map_err(|error| format!("{error}; {REGENERATE}"))?;
    let mut entries: Vec<Entry> =
        serde_json::from_str(&text).map_err(|error| format!("{name}: {error}; {REGENERATE}"))?;
    for entry in &mut entries {
        entry.directory = canonical(path).with_file_name("").join(&entry.directory);
        entry.file = entry.directory.join(&entry.file);
    }
    let mut headers = Vec::new();
    entries.retain(|entry| {
        let (_, arguments) = entry.command().unwrap_or_default();
        let header = Header::built_by(&arguments, &entry.directory, &entry.file);
        // Some recorders also list the call of clang's front end by its driver.
        let is_unit = header.is_none() && arguments.first().is_none_or(|first| first != "-cc1");
        headers.extend(header);
        is_unit
    });
    let mut commands = Vec::<Command>::new();
    let mut by_file = HashMap::<PathBuf, Vec<usize>>::new();
    for entry in &entries {
        let mut command = entry.interpret(&headers, ignored);
        let file = command.unit.path.display();
        command.refusal = command.refusal.map(|error| format!("{name}: {file}: {error}"));
        let earlier = by_file.entry(command.unit.path.clone()).or_default();
        match earlier.iter().find(|&&index| commands[index].compiles_like(&command)) {
            Some(&index) => commands[index].products.append(&mut command.products),
            None => {
                earlier.push(commands.len());
                commands.push(command);
            }
        }
    }
    Ok(commands)
}

impl Command {
    fn compiles_like(&self, other: &Self) -> bool {
        self.unit.compiler == other.unit.compiler
            && self.is_c == other.is_c
            && self.assumptions == other.assumptions
            && self.refusal == other.refusal
    }
}

impl Entry {
    /// The entry's command as (compiler, arguments), without launchers such as `ccache` and with
    /// `@file` arguments expanded.
    fn command(&self) -> Result<(String, Vec<String>), String> {
        let malformed = || format!("the command is missing or malformed; {REGENERATE}");
        let words = self.arguments.clone().or_else(|| shlex::split(self.command.as_ref()?));
        let is_launcher =
            |word: &String| LAUNCHERS.iter().any(|name| Path::new(word).ends_with(name));
        let mut words = words.into_iter().flatten().skip_while(is_launcher);
        let executable = words.next().ok_or_else(malformed)?;
        let mut arguments = Vec::new();
        for word in words {
            match word.strip_prefix('@') {
                Some(file) => arguments.extend(
                    shlex::split(&read(&self.directory.join(file))?).ok_or_else(malformed)?,
                ),
                None => arguments.push(word),
            }
        }
        Ok((executable, arguments))
    }

    fn interpret(&self, headers: &[Header], ignored: &[String]) -> Command {
        let (path, directory) = (resolve(&self.file), self.directory.clone());
        let mut command = Command {
            unit: Unit { path, compiler: Compiler::default(), directory },
            is_c: self.file.extension().is_some_and(|ending| ending == "c" || ending == "i"),
            products: BTreeSet::new(),
            assumptions: BTreeSet::new(),
            refusal: None,
        };
        let (executable, arguments) = match self.command() {
            Ok(words) => words,
            Err(error) => return Command { refusal: Some(error), ..command },
        };
        let mut arguments = precompiled::with_sources(&arguments, &self.directory, headers);
        let last_value = |option| precompiled::values_of(option, &arguments).last();
        command.is_c = match last_value("-x") {
            Some("none") | None => command.is_c && !executable.ends_with("++"),
            Some(language) => language == "c",
        };
        let output = last_value("-o").map(Path::new);
        command.products.extend(output.and_then(|output| Product::of(output, &self.directory)));
        for flag in arguments.extract_if(.., |flag| ignored.contains(flag)) {
            command.assumptions.insert(format!("the program behaves the same without {flag}"));
        }
        command.assumptions.extend(flags::about_optimisation(&arguments));
        // The other flags still tell what the file defines, and so whether it is needed.
        let compiler = &mut command.unit.compiler;
        while let Err(flag) = flags::interpret(compiler, &arguments, &self.directory) {
            command.refusal.get_or_insert(format!(
                "{flag} is not supported and may change the meaning of the program; if it does \
                 not, pass --ignore-flag={flag}"
            ));
            let Some(position) = arguments.iter().position(|word| *word == flag) else { break };
            arguments.remove(position);
            *compiler = Compiler::default();
        }
        compiler.executable = Some(match executable.contains('/') {
            true => self.directory.join(executable).display().to_string(),
            false => executable,
        });
        command
    }
}
