// SPDX-License-Identifier: Apache-2.0
//! How a fresh checkout is built, so that it has a compilation database.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use plain_text::{from_os, to_os};

use crate::repetition::ExistingBuild;
use crate::rules::MAKEFILES;
use crate::settings::{is_configured, local_settings};

/// The database that Bear writes.
pub const DATABASE: &str = "compile_commands.json";
const CONFIGURE: &str = "./configure";
/// The command that records a plain Makefile, which need not have a target `clean`.
const REMAKE: &str = "bear -- make --always-make";
/// Automake compiles its test programs only for this target. They may need what the machine lacks.
const BUILD_TESTS: &str = "(bear --append -- make --keep-going check TESTS= || true)";

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum System {
    Meson,
    CMake,
    /// With or without a script `configure`.
    Make,
    /// The C files are named one by one.
    #[default]
    None,
}

/// How a project is built in a fresh checkout.
#[derive(Default)]
pub struct Build {
    pub(crate) system: System,
    /// The shell commands.
    pub commands: Vec<String>,
    /// The Debian packages that the commands need.
    pub packages: Vec<&'static str>,
    /// The compilation database or its directory, if there is one.
    pub database: Option<PathBuf>,
    /// Whether the user has built the project, and has named its database.
    is_done: bool,
    /// The untracked files with the user's settings, which a full build might make again from a template.
    pub local_settings: Vec<PathBuf>,
}

pub(crate) fn exists(name: &str) -> bool {
    Path::new(name).is_file()
}

/// `build`, unless that holds something other than a build.
fn free_directory() -> PathBuf {
    let is_free = |path: &PathBuf| {
        let is_empty = path.read_dir().is_ok_and(|mut entries| entries.next().is_none());
        let is_build = path.join("CMakeCache.txt").is_file() || path.join("meson-info").is_dir();
        !path.is_symlink() && (!path.exists() || is_empty) || is_build
    };
    let others = (2..).map(|number| format!("build-{number}").into());
    std::iter::once("build".into()).chain(others).find(is_free).expect("there is no end of names")
}

/// Whether a project for CMake has no tests there, but in a Makefile of its own, and has no build in a `directory` yet.
fn is_tested_only_by_make(directory: &Path) -> bool {
    let text = |name: &str| file_io::read_text(name.as_ref()).unwrap_or_default();
    let has_rule = |line: &str| {
        line.split_once(':').is_some_and(|(it, _)| ["check", "test"].contains(&it.trim_end()))
    };
    !text("CMakeLists.txt").to_lowercase().contains("test")
        && ![".".as_ref(), directory].iter().any(|it| it.join("CMakeCache.txt").exists())
        && MAKEFILES.into_iter().any(|name| text(name).lines().any(has_rule))
        && subprocess::output(Command::new("bear").arg("--version").stdin(Stdio::null())).is_ok()
}

/// Whether Automake has test programs in the working directory, or in a folder of it.
fn has_check_programs() -> bool {
    let folders = Path::new(".").read_dir().into_iter().flatten().flatten().map(|it| it.path());
    let mut files = folders.chain([".".into()]).map(|it| it.join("Makefile.am"));
    files.any(|file| file_io::read_text(&file).is_ok_and(|it| it.contains("check_PROGRAMS")))
}

impl Build {
    /// The build of the project in the working directory. `database` is the one that the user has named.
    pub fn find(database: Option<&Path>) -> Self {
        let named = database.filter(|it| it.is_dir() && *it != Path::new("."));
        let directory: &Path = &named.map_or_else(free_directory, Path::to_owned);
        let build = shlex::try_quote(&from_os(directory)).unwrap_or_default().into_owned();
        let completed = |command: &str, folder: &Path| {
            let existing = || ExistingBuild::of(&folder.join(DATABASE));
            let parts = command.split(" SWITCHES").map(|it| it.replace("BUILD", &build));
            Vec::from_iter(parts).join(&existing().map(|it| it.switches()).unwrap_or_default())
        };
        let new = |system, commands: &[&str], packages: &[&'static str], own: &Path| Self {
            system,
            commands: commands.iter().map(|it| completed(it, own)).collect(),
            packages: packages.into(),
            database: Some(database.unwrap_or(own).into()),
            // Bear would overwrite the user's database.
            is_done: database.is_some() || system == System::Make && exists(DATABASE),
            local_settings: Vec::new(),
        };
        let here = Path::new(".");
        let recorded_make = ["./configure SWITCHES", "make clean", "bear -- make"];
        // A project with both descriptions is built with CMake, unless the build directory is one of Meson.
        let prefers_cmake = exists("CMakeLists.txt") && !directory.join("meson-info").is_dir();
        if exists("meson.build") && !prefers_cmake {
            let commands = [
                "(test -f BUILD/build.ninja || meson setup BUILD SWITCHES)",
                "meson compile -C BUILD",
            ];
            new(System::Meson, &commands, &["meson"], directory)
        } else if exists("CMakeLists.txt")
            && (database.is_some() || !is_tested_only_by_make(directory))
        {
            let commands = [
                "cmake -S . -B BUILD -DCMAKE_EXPORT_COMPILE_COMMANDS=ON SWITCHES",
                "cmake --build BUILD",
            ];
            new(System::CMake, &commands, &["cmake"], directory)
        } else if exists("configure.ac") || exists("configure.in") {
            let mut commands =
                [&["(test -f configure || autoreconf --install)"], &recorded_make[..]].concat();
            commands.extend(has_check_programs().then_some(BUILD_TESTS));
            new(System::Make, &commands, &["autoconf", "automake", "libtool", "bear"], here)
        } else if exists("configure") {
            new(System::Make, &recorded_make, &["bear"], here)
        } else if MAKEFILES.into_iter().any(exists) {
            Self {
                local_settings: local_settings(),
                ..new(System::Make, &[REMAKE], &["bear"], here)
            }
        } else {
            Self { database: database.map(Into::into), ..Self::default() }
        }
    }

    /// The folder of the compilation database, if there is one.
    pub fn directory(&self) -> Option<&Path> {
        let database = self.database.as_ref()?;
        let folder = if database.is_dir() { database } else { database.parent()? };
        Some(if folder.as_os_str().is_empty() { Path::new(".") } else { folder })
    }

    /// The commands for the user's own work tree, in which they keep the local settings.
    pub fn local_commands(&self) -> Vec<String> {
        let option =
            |file: &PathBuf| Some(format!(" -o {}", shlex::try_quote(&from_os(file)).ok()?));
        let kept = String::from_iter(self.local_settings.iter().filter_map(option));
        self.commands
            .iter()
            .map(|it| if it == REMAKE { format!("{it}{kept}") } else { it.clone() })
            .collect()
    }

    /// Those of them that are still to be run.
    pub fn pending_commands(&self) -> Vec<String> {
        let mut commands = if self.is_done { Vec::new() } else { self.local_commands() };
        commands.retain(|command| !command.starts_with(CONFIGURE) || !is_configured());
        commands
    }
}

/// A shell that runs a `command` of a build, without input.
pub fn shell(command: &str) -> Command {
    let mut shell = Command::new("sh");
    // Outside the terminal's process group, a prompt for a password would stop for ever.
    shell.arg("-c").arg(to_os(format!("trap '' TTIN TTOU; {command}"))).stdin(Stdio::null());
    // Bear would send the messages between its own processes to a proxy.
    if command.contains("bear ") {
        shell.env_remove("http_proxy").env_remove("https_proxy");
    }
    shell
}
