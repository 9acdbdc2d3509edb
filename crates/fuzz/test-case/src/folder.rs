// SPDX-License-Identifier: Apache-2.0
//! Writes a test case as real files.

use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Component, Path};
use std::time::{Duration, SystemTime};

use crate::commands::{Assignments, word};
use crate::{EntryKind, PLAYER_BUILDS, PLAYER_FILE, TestCase};

/// The name of the file with standard input, in the folder of a test case.
pub const INPUT_FILE: &str = "input";
/// The name of the working directory in the folder of a test case.
pub const WORKING_DIRECTORY: &str = "files";
/// The name of the program that makes the calls of a scenario.
const REPRODUCER: &str = "reproducer.c";
/// The name of the script that runs a program on a saved test case.
const SCRIPT: &str = "run.sh";

impl TestCase {
    /// Writes the input, and those of the earlier calls of a fuzz target, into a folder.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write_inputs(&self, folder: &Path) -> io::Result<()> {
        let last = folder.join(INPUT_FILE);
        for (number, input) in (1..).zip(&self.earlier_inputs) {
            fs::write(crate::earlier_input_file(&last, number), &**input)?;
        }
        fs::write(last, &*self.input)
    }

    /// Writes standard input, the working directory and a script `run.sh` into a folder, which must not
    /// have a working directory yet.
    ///
    /// # Errors
    /// If a file cannot be written, or would lie outside the working directory.
    pub fn write_to(&self, folder: &Path) -> io::Result<()> {
        let directory = folder.join(WORKING_DIRECTORY);
        fs::create_dir_all(folder)?;
        fs::create_dir(&directory)?;
        self.write_inputs(folder)?;
        File::open(folder.join(INPUT_FILE))?.set_modified(time(self.input_modified))?;
        fs::write(folder.join(SCRIPT), self.script())?;
        fs::set_permissions(folder.join(SCRIPT), Permissions::from_mode(0o755))?;
        if let Some(source) = self.program() {
            fs::write(folder.join(REPRODUCER), plain_text::encode(&source))?;
        }
        if let Some(source) = self.player() {
            fs::write(folder.join(PLAYER_FILE), source)?;
        }
        for (name, entry) in self.files.iter() {
            let relative = Path::new(OsStr::from_bytes(name));
            let is_directory = |parent: &Path| {
                let entry = self.files.get(parent.as_os_str().as_bytes());
                parent.as_os_str().is_empty()
                    || entry.is_some_and(|it| it.kind == EntryKind::Directory)
            };
            if !relative.components().all(|it| matches!(it, Component::Normal(_)))
                || !relative.parent().is_some_and(is_directory)
            {
                return Err(io::Error::other(format!(
                    "{relative:?} is outside the working directory"
                )));
            }
            let path = directory.join(relative);
            match entry.kind {
                EntryKind::Directory => fs::create_dir(&path)?,
                EntryKind::Link => symlink(OsStr::from_bytes(&entry.contents), &path)?,
                EntryKind::File => {
                    let Some(bytes) = entry.bytes() else { continue };
                    let mut file = File::create_new(&path)?;
                    io::Write::write_all(&mut file, bytes)?;
                    file.set_modified(time(entry.modified))?;
                    file.set_permissions(Permissions::from_mode(entry.permissions))?;
                }
            }
        }
        File::open(directory)?.set_modified(time(self.directory_modified))
    }

    fn script(&self) -> String {
        let Assignments { words, needs_env } = Assignments::of(&self.environment);
        let variables = String::from_iter(words.into_iter().map(|it| it + " "));
        let arguments = String::from_iter(self.arguments.iter().skip(1).map(|it| word(it) + " "));
        let name = self.arguments.first().map_or("program".into(), |name| word(name));
        let launcher =
            if needs_env { format!("exec env {variables}") } else { variables + "exec " };
        // `env` cannot give the program another name.
        let naming = if needs_env { String::new() } else { format!("-a {name} ") };
        let (mut builds, mut start) = (String::new(), naming + "\"$program\"");
        if self.acts.is_some() {
            builds = format!(
                "# {PLAYER_FILE} starts the program, and plays its clients, its user and other programs.\n"
            );
            builds.extend(PLAYER_BUILDS.map(|it| format!("(cd .. && ${{CC:-cc}} {it}) || exit\n")));
            start = format!("../peers \"$program\" {name}");
        }
        format!(
            "#!/usr/bin/env bash\n\
             # Runs a build of the program on this test case: {SCRIPT} PROGRAM\n\
             # Nothing confines the program. Read the last line first: it acts on each path that it is given.\n\
             program=$(realpath \"${{1:?name the program}}\") || exit\n\
             # The program may change its files, so it runs in a copy.\n\
             copy=$(mktemp -d) || exit\n\
             trap 'rm -rf \"$copy\"' EXIT\n\
             cp -a \"$(dirname \"$0\")/.\" \"$copy\" && cd \"$copy/{WORKING_DIRECTORY}\" || exit\n\
             {builds}\
             # It gets no variables but those of the test case, of the sanitizers and of the dynamic linker.\n\
             for name in $(compgen -e); do\n  \
             case $name in *SAN_* | LD_*) ;; *) export -n \"$name\" ;; esac\n\
             done\n\
             ({launcher}{start} {arguments}< ../{INPUT_FILE})\n",
        )
    }
}

fn time(seconds_since_1970: i64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(seconds_since_1970.max(0) as u64)
}
