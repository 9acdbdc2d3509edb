// SPDX-License-Identifier: Apache-2.0
//! The temporary folder of a test.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A folder that is removed when it is dropped.
pub(crate) struct Folder(tempfile::TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// A folder with the file `p.c`.
    pub(crate) fn with_program(text: &str) -> Self {
        let folder = Self::new();
        folder.file("p.c", text);
        folder
    }

    /// Writes a file, and returns its path.
    pub(crate) fn file(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        std::fs::create_dir_all(self.join(name).parent().unwrap()).unwrap();
        std::fs::write(self.join(name), text).unwrap();
        self.join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.join(name)).unwrap()
    }

    /// Runs `cpa-verify` on `p.c`, with one core and the arguments of both lists.
    pub(crate) fn run(&self, common: &[&str], arguments: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--cores", "1"]).args(common).args(arguments).arg("p.c");
        command.current_dir(&self.0).output().unwrap()
    }
}

/// What a script has printed on both streams, and its exit code.
#[derive(Debug, PartialEq)]
pub(crate) struct Ran {
    pub(crate) code: i32,
    pub(crate) text: String,
}

impl Ran {
    #[track_caller]
    pub(crate) fn expect(&self, code: i32, part: &str) {
        assert!(
            self.code == code && self.text.contains(part),
            "exit code {}:\n{}",
            self.code,
            self.text
        );
    }
}

impl Folder {
    /// A shell in the folder. `verify` is `cpa-verify` with one core and a step limit, and `commit`
    /// commits all files to the branch `main`.
    pub(crate) fn shell(&self, script: &str) -> Command {
        const FUNCTIONS: &str = r#"exec 2>&1
            verify() { cpa-verify --cores 1 --steplimit 2G "$@"; }
            commit() { git init -q -b main 2>/dev/null; git add -A; git -c user.name=A -c user.email=a@example.org commit -qm A; }"#;
        let tools = Path::new(env!("CARGO_BIN_EXE_cpa-verify")).parent().unwrap();
        let mut shell = Command::new("sh");
        shell.arg("-c").arg(format!("{FUNCTIONS}\n{script}")).current_dir(&self.0);
        shell.env("PATH", format!("{}:{}", tools.display(), std::env::var("PATH").unwrap()));
        // Bear would send the messages between its own processes to a proxy.
        shell
            .env_remove("http_proxy")
            .env_remove("https_proxy")
            .env("GIT_CONFIG_GLOBAL", "/dev/null");
        shell
    }

    /// Runs a script in a [shell](Self::shell).
    pub(crate) fn sh(&self, script: &str) -> Ran {
        let output = self.shell(script).output().unwrap();
        Ran {
            code: output.status.code().unwrap(),
            text: String::from_utf8_lossy(&output.stdout).into(),
        }
    }
}

impl std::ops::Deref for Folder {
    type Target = Path;

    fn deref(&self) -> &Path {
        self.0.path()
    }
}
