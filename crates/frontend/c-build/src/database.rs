// SPDX-License-Identifier: Apache-2.0
//! JSON compilation databases (<https://clang.llvm.org/docs/JSONCompilationDatabase.html>).

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use file_io::shown;
use plain_text::{decode, from_os, one_line, to_path};
use serde::{Deserialize, Deserializer};

use crate::command_line::{Invocation, malformed};
use crate::paths::{canonical, resolve};
use crate::precompiled::{self, Header};
use crate::{Compiler, Unit, flags, read};

pub(crate) const REGENERATE: &str =
    "generate the database anew (CMake: -DCMAKE_EXPORT_COMPILE_COMMANDS=ON; make: bear -- make)";

#[derive(Deserialize)]
struct Entry {
    #[serde(deserialize_with = "lossless_path")]
    directory: PathBuf,
    #[serde(deserialize_with = "lossless_path")]
    file: PathBuf,
    command: Option<String>,
    arguments: Option<Vec<String>>,
}

fn lossless_path<'de, D: Deserializer<'de>>(deserializer: D) -> Result<PathBuf, D::Error> {
    String::deserialize(deserializer).map(to_path)
}

/// JSON `text` in which the escapes `\udc80` to `\udcff`, which Python writes for the bytes of a
/// path that are not UTF-8, are replaced by the lossless text of those bytes.
fn without_lone_surrogates(text: &str) -> String {
    let (mut result, mut rest, mut follows_high) = (String::new(), text, false);
    while let Some(at) = rest.find('\\') {
        let digits = rest[at..].strip_prefix("\\u").and_then(|it| it.get(..4));
        let unit = digits.and_then(|it| u16::from_str_radix(it, 16).ok());
        let end = at + if rest[at..].starts_with("\\\\") { 2 } else { unit.map_or(1, |_| 6) };
        match unit.map(u16::to_be_bytes) {
            Some([0xdc, byte @ 0x80..=0xff]) if at > 0 || !follows_high => {
                result.extend([&rest[..at], &decode(&[byte])]);
            }
            _ => result += &rest[..end],
        }
        (follows_high, rest) = (matches!(unit, Some(0xd800..0xdc00)), &rest[end..]);
    }
    result + rest
}

/// One entry of a compilation database, with its options interpreted.
#[derive(Clone)]
pub(crate) struct Command {
    pub(crate) unit: Unit,
    /// Whether the file is compiled as C, rather than as C++ or assembly.
    pub(crate) is_c: bool,
    /// If the file is one of a unity build, the source files that it stands for.
    pub(crate) parts: Vec<PathBuf>,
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

    /// The name of the build target, or of the file.
    pub(crate) fn name(&self) -> String {
        let name = from_os(self.0.file_name().unwrap_or_default());
        name.strip_suffix(".dir").or(name.strip_suffix(".p")).unwrap_or(&name).into()
    }
}

/// The commands of the database in a file, in their order and without repetitions. The flags that
/// are `ignored` are dropped.
pub(crate) fn commands(path: &Path, ignored: &[String]) -> Result<Vec<Command>, String> {
    let name = shown(path);
    let text = read(path).map_err(|error| format!("{error}; {REGENERATE}"))?;
    let text = without_lone_surrogates(&text);
    let mut entries: Vec<Entry> =
        serde_json::from_str(&text).map_err(|error| format!("{name}: {error}; {REGENERATE}"))?;
    for entry in &mut entries {
        entry.directory = canonical(path).with_file_name("").join(&entry.directory);
        entry.file = entry.directory.join(&entry.file);
    }
    let mut headers = Vec::new();
    entries.retain(|entry| {
        let (arguments, directory) = match entry.invocation(&[]) {
            Ok(call) => (call.arguments, call.directory),
            Err(_) => (Vec::new(), entry.directory.clone()),
        };
        let header = Header::built_by(&arguments, &directory, &entry.file);
        // Some recorders also list the call of clang's front end by its driver.
        let is_unit = header.is_none() && arguments.first().is_none_or(|first| first != "-cc1");
        headers.extend(header);
        is_unit
    });
    let mut commands = Vec::<Command>::new();
    let mut by_file = HashMap::<PathBuf, Vec<usize>>::new();
    for entry in &entries {
        let mut command = entry.interpret(&headers, ignored);
        let file = shown(&command.unit.path);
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
    /// The command that compiles the file at `path` in a `directory`, without any option.
    pub(crate) fn plain(path: &Path, directory: PathBuf) -> Self {
        Self {
            unit: Unit { path: resolve(path), compiler: Compiler::default(), directory },
            is_c: path.extension().is_some_and(|ending| ending == "c" || ending == "i"),
            parts: Vec::new(),
            products: BTreeSet::new(),
            assumptions: BTreeSet::new(),
            refusal: None,
        }
    }

    fn compiles_like(&self, other: &Self) -> bool {
        self.unit.compiler == other.unit.compiler
            && self.is_c == other.is_c
            && self.assumptions == other.assumptions
            && self.refusal == other.refusal
    }
}

impl Entry {
    fn invocation(&self, ignored: &[String]) -> Result<Invocation, String> {
        let words = self.arguments.clone().or_else(|| shlex::split(self.command.as_ref()?));
        Invocation::of(words.ok_or_else(malformed)?, &self.directory, ignored)
    }

    fn interpret(&self, headers: &[Header], ignored: &[String]) -> Command {
        let mut command = Command::plain(&self.file, self.directory.clone());
        let Invocation { executable, arguments, directory } = match self.invocation(ignored) {
            Ok(call) => call,
            Err(error) => return Command { refusal: Some(error), ..command },
        };
        let mut arguments = precompiled::with_sources(&arguments, &directory, headers);
        let last_value = |option| precompiled::values_of(option, &arguments).last();
        command.is_c = match last_value("-x") {
            Some("none") | None => command.is_c && !executable.ends_with("++"),
            Some(language) => language == "c",
        };
        let output = last_value("-o").map(to_path);
        command.products.extend(output.and_then(|output| Product::of(&output, &directory)));
        for flag in arguments.extract_if(.., |flag| ignored.contains(flag)) {
            command.assumptions.insert(format!("the program behaves the same without {flag}"));
        }
        command.assumptions.extend(flags::about_optimisation(&arguments));
        // The other flags still tell what the file defines, and so whether it is needed.
        let compiler = &mut command.unit.compiler;
        while let Err(flag) = flags::interpret(compiler, &arguments, &directory) {
            let shown = one_line(&flag);
            command.refusal.get_or_insert(format!(
                "{shown} is not supported and may change the meaning of the program; if it does \
                 not, pass --ignore-flag={shown}"
            ));
            let Some(position) = arguments.iter().position(|word| *word == flag) else { break };
            arguments.remove(position);
            *compiler = Compiler::default();
        }
        compiler.executable = Some(executable);
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lone_surrogate_stands_for_a_byte() {
        let text = without_lone_surrogates(r#""m\udcfc \ud83d\udca9 \\udcfc \u00fc""#);
        let name: String = serde_json::from_str(&text).unwrap();
        assert_eq!(plain_text::encode(&name), b"m\xfc \xf0\x9f\x92\xa9 \\udcfc \xc3\xbc");
    }
}
