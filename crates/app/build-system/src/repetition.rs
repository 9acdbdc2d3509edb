// SPDX-License-Identifier: Apache-2.0
//! The commands that repeat an existing build in a fresh checkout, with the options that its user has chosen.

use std::path::{Path, PathBuf};

use plain_text::{from_os, to_path};

use crate::rules::MAKEFILES;

/// The build that has written a compilation database. Its paths are absolute.
pub struct ExistingBuild {
    system: System,
    database: PathBuf,
    /// The folder of the build, and that of its description.
    folder: PathBuf,
    source: PathBuf,
}

enum System {
    /// With the text of the cache.
    CMake(String),
    Meson,
    /// With the arguments of `configure`, as words of a shell.
    Configure(String),
    Make,
}

fn read(path: PathBuf) -> Option<String> {
    file_io::read_text(&path).ok()
}

/// The rest of the first line of `text` that starts with `prefix`.
fn value<'t>(text: &'t str, prefix: &str) -> Option<&'t str> {
    text.lines().find_map(|line| line.strip_prefix(prefix))
}

/// The value of a variable that the shell script `text` sets in a line of its own.
fn variable(text: &str, name: &str) -> Option<String> {
    shlex::split(value(text, &format!("{name}="))?)?.pop()
}

fn quoted(word: impl AsRef<Path>) -> String {
    shlex::try_quote(&from_os(word.as_ref())).unwrap_or_default().into_owned()
}

/// Whether a `line` of CMake's cache may be a choice of the user. CMake does not record that, so it is any value but
/// one that the `edits` of the description have made the default.
fn is_setting(line: &str, edits: &str) -> bool {
    let Some(((name, kind), value)) =
        line.split_once('=').and_then(|(key, value)| Some((key.split_once(':')?, value)))
    else {
        return false;
    };
    let words = Vec::from_iter(
        edits.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|it| !it.is_empty()),
    );
    let declares = |pair: &[&str]| {
        pair[1] == name && ["set", "option"].iter().any(|it| pair[0].to_lowercase().ends_with(it))
    };
    let is_default = words.windows(2).any(declares)
        && (kind == "BOOL"
            || edits.lines().any(|line| line.starts_with('+') && line.contains(value)));
    !line.starts_with(['/', '#'])
        && (kind == "UNINITIALIZED"
            || ["BOOL", "STRING", "PATH", "FILEPATH"].contains(&kind) && !is_default)
}

/// What a `word` means, if it says yes or no.
fn truth(word: &str) -> Option<bool> {
    let is_among = |words: &str| words.split(' ').any(|it| it.eq_ignore_ascii_case(word));
    let is_yes = is_among("1 enabled on true y yes");
    (is_yes || is_among("0 disabled false n no off")).then_some(is_yes)
}

/// The option for a `line` of CMake's cache, if it is a switch whose default in the `description` is another.
fn cmake_switch(line: &str, description: &str) -> Option<String> {
    let (key, value) = line.split_once('=')?;
    let (name, kind) = key.split_once(':')?;
    let default = || {
        let calls =
            description.split("option(").skip(1).chain(description.split("OPTION(").skip(1));
        let call = calls.into_iter().find(|it| it.split_whitespace().next() == Some(name))?;
        let last = call.splitn(3, '"').nth(2)?.split(')').next()?.trim();
        Some(if last.is_empty() { Some(false) } else { truth(last) })
    };
    let is_chosen = kind == "UNINITIALIZED" || kind == "BOOL" && default()? != truth(value);
    (is_chosen && truth(value).is_some() && !name.starts_with("CMAKE_"))
        .then(|| format!("-D{name}={value}"))
}

impl ExistingBuild {
    /// The build in the folder of a `database`, if it is of a known system.
    pub fn of(database: &Path) -> Option<Self> {
        let folder = database.parent()?;
        let (system, source) = if let Some(cache) = read(folder.join("CMakeCache.txt")) {
            let source = to_path(value(&cache, "CMAKE_HOME_DIRECTORY:INTERNAL=")?);
            (System::CMake(cache), source)
        } else if let Some(text) = read(folder.join("meson-info/meson-info.json")) {
            let info: serde_json::Value = serde_json::from_str(&text).ok()?;
            (System::Meson, to_path(info["directories"]["source"].as_str()?))
        } else if let Some(status) = read(folder.join("config.status")) {
            let arguments = variable(&status, "ac_cs_config").unwrap_or_default();
            (System::Configure(arguments), folder.join(to_path(variable(&status, "srcdir")?)))
        } else if !MAKEFILES.iter().any(|name| folder.join(name).is_file()) {
            return None;
        } else if folder.join("configure").is_file() {
            (System::Configure(String::new()), folder.into())
        } else {
            (System::Make, folder.into())
        };
        let source = source.canonicalize().ok()?;
        Some(Self { system, database: database.into(), folder: folder.into(), source })
    }

    /// The folders in which its command runs.
    pub fn folders(&self) -> [&Path; 2] {
        [&self.folder, &self.source]
    }

    /// Whether it is a plain Makefile, which may rely on untracked settings.
    pub fn is_plain(&self) -> bool {
        matches!(self.system, System::Make)
    }

    /// Whether a `file` is named like a description for this system. A project may have those of several.
    pub fn is_described_by(&self, file: &Path) -> bool {
        let name = from_os(file.file_name().unwrap_or_default());
        let ends = |endings: &[&str]| endings.iter().any(|ending| name.ends_with(ending));
        match self.system {
            System::CMake(_) => ends(&["CMakeLists.txt", ".cmake"]),
            System::Meson => ends(&["meson.build", "meson_options.txt", "meson.options"]),
            System::Configure(_) | System::Make => {
                ends(&MAKEFILES) || ends(&[".mk", ".mak", ".am", ".ac", "configure", "Makefile.in"])
            }
        }
    }

    fn meson_options(&self) -> Vec<(String, String)> {
        let text = read(self.folder.join("meson-private/cmd_line.txt")).unwrap_or_default();
        let lines = text.lines().skip_while(|&line| line != "[options]").skip(1);
        let pairs = lines
            .take_while(|line| !line.starts_with('['))
            .filter_map(|line| line.split_once(" = "));
        pairs.map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// The options by which its user has switched something on or off, each after a blank. Other values may be private.
    pub(crate) fn switches(&self) -> String {
        let words = match &self.system {
            System::CMake(cache) => {
                let description = read(self.source.join("CMakeLists.txt")).unwrap_or_default();
                cache.lines().filter_map(|line| cmake_switch(line, &description)).collect()
            }
            System::Meson => {
                let options =
                    self.meson_options().into_iter().filter(|(_, value)| truth(value).is_some());
                options.map(|(name, value)| format!("-D{name}={value}")).collect()
            }
            System::Configure(arguments) => {
                let is_switch = |word: &String| {
                    ["--enable-", "--disable-", "--with-", "--without-"]
                        .iter()
                        .any(|it| word.starts_with(it))
                        && word.split_once('=').is_none_or(|(_, value)| truth(value).is_some())
                };
                shlex::split(arguments).into_iter().flatten().filter(is_switch).collect()
            }
            System::Make => Vec::new(),
        };
        words.iter().map(|word| format!(" {}", quoted(word))).collect()
    }

    /// The shell command that repeats the build. `edits` is the diff of its description.
    pub fn command(&self, edits: &str) -> String {
        let [database, folder, source] = [&self.database, &self.folder, &self.source].map(quoted);
        let make = format!("bear --output {database} -- make");
        match &self.system {
            System::CMake(cache) => {
                let generator =
                    quoted(value(cache, "CMAKE_GENERATOR:INTERNAL=").unwrap_or("Unix Makefiles"));
                let settings = cache.lines().filter(|line| is_setting(line, edits));
                let options = String::from_iter(
                    settings.map(|line| format!(" {}", quoted(format!("-D{line}")))),
                );
                format!(
                    "cmake -S {source} -B {folder} -G {generator}{options} -DCMAKE_EXPORT_COMPILE_COMMANDS=ON && \
                     cmake --build {folder}"
                )
            }
            System::Meson => {
                let options = self.meson_options().into_iter();
                let options = options
                    .map(|(name, value)| format!(" {}", quoted(format!("-D{name}={value}"))));
                format!(
                    "meson setup {folder} {source}{} && meson compile -C {folder}",
                    String::from_iter(options)
                )
            }
            System::Configure(arguments) => format!(
                "cd {source} && (test -f configure || autoreconf --install) && mkdir -p {folder} && cd {folder} && \
                 {} {arguments} && {make}",
                if self.folder == self.source {
                    "./configure".into()
                } else {
                    quoted(self.source.join("configure"))
                }
            ),
            System::Make => format!("cd {folder} && {make}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(file: &str, text: &str, edits: &str) -> String {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(file), text).unwrap();
        ExistingBuild::of(&folder.path().join("db.json")).unwrap().command(edits)
    }

    #[test]
    fn cmake_gets_the_settings_that_the_change_does_not_touch() {
        let cache = "//a:BOOL=b\nFAST:BOOL=ON\nSLOTS:STRING=4\nCMAKE_HOME_DIRECTORY:INTERNAL=/\n";
        let command =
            command("CMakeCache.txt", cache, "+set(SLOTS 4 CACHE STRING \"\")\n+if(FAST)");
        assert!(command.contains("'Unix Makefiles' '-DFAST:BOOL=ON' -DCMAKE_EXPORT"), "{command}");
    }

    #[test]
    fn only_the_chosen_switches_are_written_down() {
        let description =
            "option(TESTS \"Test (all)\" OFF)\noption(FAST \"Be fast\" ON)\noption(DOCS \"Docs\")";
        let lines = "TESTS:BOOL=ON FAST:BOOL=ON DOCS:BOOL=OFF OWN:UNINITIALIZED=1 KEY:UNINITIALIZED=secret FOUND:BOOL=ON";
        let switches =
            Vec::from_iter(lines.split(' ').filter_map(|it| cmake_switch(it, description)));
        assert_eq!(switches, ["-DTESTS=ON", "-DOWN=1"]);
    }

    #[test]
    fn configure_gets_its_arguments_again() {
        let status = "ac_cs_config=\"--enable-x 'CFLAGS=-O0 -g'\"\nsrcdir='.'\n";
        let command = command("config.status", status, "");
        assert!(command.contains("./configure --enable-x 'CFLAGS=-O0 -g' && bear"), "{command}");
    }
}
