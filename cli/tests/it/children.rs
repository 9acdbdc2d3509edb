// SPDX-License-Identifier: Apache-2.0
//! Child processes obey the limits, end with the verifier, and do not pass if they are killed.

use std::io::{BufRead, BufReader, Read};
use std::process::Stdio;

use crate::folder::Folder;
use crate::user_files::GOOD;

/// A folder whose compiler `./cc` runs `script` if it is to preprocess `p.c`.
fn with_compiler(script: &str) -> Folder {
    let folder = Folder::with_program(GOOD);
    folder.file(
        "cc",
        format!("#!/bin/sh\ncase \" $* \" in *' p.c '*) {script};; esac\nexec cc \"$@\"\n"),
    );
    folder.sh("chmod +x cc; mkfifo pipe").expect(0, "");
    folder
}

#[test]
fn the_limits_hold_in_the_preprocessor() {
    let folder = with_compiler("(while :; do :; done)");
    folder
        .sh("cpa-verify p.c --cc ./cc --timelimit 300ms --exit-code-verdict")
        .expect(20, "the time limit was reached");
    folder.file("known", "");
    folder
        .sh("cpa-verify p.c --cc ./cc --timelimit 300ms --baseline known")
        .expect(30, "INCOMPLETE");
    folder.file("cpa.toml", "[proofs.p]\nsources = [\"p.c\"]\narguments = [\"--cc=./cc\"]\n");
    folder
        .sh("cpa-verify p.c --cc ./cc --timelimit 300ms --write-baseline known")
        .expect(30, "UNKNOWN");
    assert_eq!(folder.read("known"), "");
    folder.sh("cpa-verify --timelimit 300ms").expect(20, "UNKNOWN");
    folder.file("p.c", "#include \"/dev/zero\"\n");
    folder
        .sh("ulimit -v 8000000; cpa-verify p.c --memlimit 150MB")
        .expect(0, "the memory limit was reached");
}

#[test]
fn grandchildren_end_with_the_verifier() {
    let folder = with_compiler("sleep 1000 > pipe & echo started > pipe; wait");
    for arguments in ["p.c --cc ./cc", "p.c --samples-from './cc p.c'", "--project cpa.toml"] {
        folder.file("cpa.toml", "[proofs.p]\nsources = [\"p.c\"]\narguments = [\"--cc=./cc\"]\n");
        let mut verifier = folder
            .shell(&format!("exec cpa-verify {arguments}"))
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let mut pipe = BufReader::new(std::fs::File::open(folder.join("pipe")).unwrap());
        while pipe.read_line(&mut String::new()).unwrap() == 0 {}
        verifier.kill().and_then(|()| verifier.wait()).unwrap();
        // The pipe stays open for as long as `sleep` lives.
        assert_eq!(pipe.read(&mut [0]).unwrap(), 0);
    }
}

#[test]
fn a_proof_that_was_killed_is_an_error() {
    for signal in ["TERM", "KILL"] {
        let folder = with_compiler(&format!("kill -{signal} $PPID"));
        folder.file("cpa.toml", "[proofs.p]\nsources = [\"p.c\"]\narguments = [\"--cc=./cc\"]\n");
        folder.sh("cpa-verify").expect(2, "the verifier was killed");
    }
    let folder = with_compiler("grep -q old-version /proc/$PPID/cmdline && kill $PPID");
    folder
        .sh("commit; sed -i s/2/3/ p.c; verify p.c --cc $PWD/cc --since main")
        .expect(1, "its verification was killed");
}
