// SPDX-License-Identifier: Apache-2.0
//! Recognises the build system of a project, and makes it write a compilation database.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use baseline::repository::{modified_files, tracked_files, untracked_files};
use file_io::console::say;
use plain_text::{decode, from_os, to_os};
use project::Interruption;
use session::Failure;

/// The exit status with which a shell says that a command does not exist.
const NOT_FOUND: i32 = 127;

/// The database that Bear writes.
const DATABASE: &str = "compile_commands.json";
const CONFIGURE: &str = "./configure";
/// The command that records a plain Makefile, which need not have a target `clean`.
const REMAKE: &str = "bear -- make --always-make";
/// The files that a script `configure` writes, or rewrites.
const CONFIGURED: [&str; 6] =
    ["config.status", "config.mk", "config.mak", "config.h", "Makefile", "GNUmakefile"];

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum System {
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
pub(super) struct Build {
    system: System,
    /// The shell commands.
    pub(super) commands: Vec<String>,
    /// The Debian packages that the commands need.
    pub(super) packages: Vec<&'static str>,
    /// The compilation database or its directory, if there is one.
    pub(super) database: Option<PathBuf>,
    /// Whether the user has built the project, and has named its database.
    is_done: bool,
    /// The untracked files with the user's settings, which a full build might make again from a template.
    pub(super) local_settings: Vec<PathBuf>,
}

fn exists(name: &str) -> bool {
    Path::new(name).is_file()
}

/// Whether the user has run `configure`, perhaps with options.
fn is_configured() -> bool {
    let modified = modified_files(Path::new(".")).unwrap_or_default();
    let is_as_committed = |name: &str| {
        tracked_files(name).is_ok_and(|it| !it.is_empty()) && !modified.iter().any(|it| it == name)
    };
    CONFIGURED.into_iter().any(|name| exists(name) && !is_as_committed(name))
}

/// Whether the name of a `file` suggests settings, as `config.h` and `.env` do.
fn has_settings(file: &Path) -> bool {
    let name = from_os(file.file_name().unwrap_or_default()).to_lowercase();
    let (stem, ending) = name.rsplit_once('.').unwrap_or((&name, ""));
    let is_named = name.starts_with(".env")
        || ["cfg", "conf", "config", "env", "ini", "local", "mak", "mk"].contains(&ending)
        || !["a", "d", "o", "so"].contains(&ending)
            && ["conf", "local", "settings"].iter().any(|it| stem.contains(it));
    is_named
        && file
            .symlink_metadata()
            .is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 == 0)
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

impl Build {
    /// The build of the project in the working directory. `database` is the one that the user has named.
    pub(super) fn find(database: Option<&Path>) -> Self {
        let named = database.filter(|it| it.is_dir() && *it != Path::new("."));
        let directory: &Path = &named.map_or_else(free_directory, Path::to_owned);
        let build = shlex::try_quote(&from_os(directory)).unwrap_or_default().into_owned();
        let new = |system, commands: &[&str], packages: &[&'static str], own: &Path| Self {
            system,
            commands: commands.iter().map(|it| it.replace("BUILD", &build)).collect(),
            packages: packages.into(),
            database: Some(database.unwrap_or(own).into()),
            // Bear would overwrite the user's database.
            is_done: database.is_some() || system == System::Make && exists(DATABASE),
            local_settings: Vec::new(),
        };
        let here = Path::new(".");
        let recorded_make = [CONFIGURE, "make clean", "bear -- make"];
        // A project with both descriptions is built with CMake, unless the build directory is one of Meson.
        let prefers_cmake = exists("CMakeLists.txt") && !directory.join("meson-info").is_dir();
        if exists("meson.build") && !prefers_cmake {
            let commands =
                ["(test -f BUILD/build.ninja || meson setup BUILD)", "meson compile -C BUILD"];
            new(System::Meson, &commands, &["meson"], directory)
        } else if exists("CMakeLists.txt") {
            let commands =
                ["cmake -S . -B BUILD -DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "cmake --build BUILD"];
            new(System::CMake, &commands, &["cmake"], directory)
        } else if exists("configure.ac") || exists("configure.in") {
            let commands =
                [&["(test -f configure || autoreconf --install)"], &recorded_make[..]].concat();
            new(System::Make, &commands, &["autoconf", "automake", "libtool", "bear"], here)
        } else if exists("configure") {
            new(System::Make, &recorded_make, &["bear"], here)
        } else if ["GNUmakefile", "makefile", "Makefile"].into_iter().any(exists) {
            let mut local_settings = untracked_files().unwrap_or_default();
            local_settings.retain(|file| has_settings(file));
            Self { local_settings, ..new(System::Make, &[REMAKE], &["bear"], here) }
        } else {
            Self { database: database.map(Into::into), ..Self::default() }
        }
    }

    /// The commands for the user's own work tree, in which they keep the local settings.
    pub(super) fn local_commands(&self) -> Vec<String> {
        let option =
            |file: &PathBuf| Some(format!(" -o {}", shlex::try_quote(&from_os(file)).ok()?));
        let kept = String::from_iter(self.local_settings.iter().filter_map(option));
        self.commands
            .iter()
            .map(|it| if it == REMAKE { format!("{it}{kept}") } else { it.clone() })
            .collect()
    }

    /// Runs the commands, unless the user has built the project.
    pub(super) fn run(&self, interruption: &Interruption) -> Result<(), Failure> {
        let keeps_configuration = is_configured();
        for command in
            self.local_commands().iter().filter(|_| !self.is_done && interruption.signal() == 0)
        {
            if command == CONFIGURE && keeps_configuration {
                continue;
            }
            say(&format!("==> {command}"));
            let mut shell = Command::new("sh");
            // Outside the terminal's process group, a prompt for a password would stop for ever.
            shell
                .arg("-c")
                .arg(to_os(format!("trap '' TTIN TTOU; {command}")))
                .stdin(Stdio::null());
            // Bear would send the messages between its own processes to a proxy.
            if command.starts_with("bear ") {
                shell.env_remove("http_proxy").env_remove("https_proxy");
            }
            let output = subprocess::output(&mut shell)
                .map_err(|error| format!("cannot run a shell: {error}"))?;
            if output.status.success() {
                continue;
            }
            say((decode(&output.stdout) + &decode(&output.stderr)).trim_end());
            if command.starts_with("bear ") {
                // It lacks files, and the next attempt would take it for the user's.
                let _ = std::fs::remove_file(DATABASE);
            }
            let remedy = if output.status.code() == Some(NOT_FOUND) {
                format!(
                    "install these packages, or name a compilation database with -p: {}",
                    self.packages.join(" ")
                )
            } else {
                "build the project yourself, and name its compilation database with -p".into()
            };
            return Err(format!("`{command}` has failed ({}); {remedy}", output.status).into());
        }
        Ok(())
    }

    /// The shell command that runs the tests of the built project, if it has one.
    pub(super) fn test_command(&self) -> Option<String> {
        let database = self.database.as_ref()?;
        let directory = if database.is_dir() { database } else { database.parent()? };
        let directory = shlex::try_quote(&from_os(directory)).ok()?.into_owned();
        let has_target = |target: &&str| {
            let mut make = Command::new("make");
            make.args(["--dry-run", target]).stdin(Stdio::null());
            // A directory named `test` is a target for which nothing is done.
            subprocess::output(make.env("LC_ALL", "C"))
                .is_ok_and(|it| it.status.success() && !it.stdout.starts_with(b"make: "))
        };
        match self.system {
            System::Meson => Some(format!("meson test -C {directory}")),
            System::CMake => Some(format!("ctest --test-dir {directory}")),
            System::Make => {
                ["check", "test"].into_iter().find(has_target).map(|it| format!("make {it}"))
            }
            System::None => None,
        }
    }
}
