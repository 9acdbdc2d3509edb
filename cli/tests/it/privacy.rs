// SPDX-License-Identifier: Apache-2.0
//! Private files and variables stay out of recorded runs, the cache and confirming runs. All secrets here are made up.

use std::io::ErrorKind;
use std::net::{TcpListener, UdpSocket};

use crate::folder::Folder;

/// Has a branch of its own for each input that it gets.
const READER: &str = r#"#include <stdio.h>
#include <stdlib.h>
int main(int argc, char **argv) {
  char line[64];
  if (getenv("TOKEN")) puts("token");
  if (getenv("MODE")) puts("mode");
  if (getchar() != EOF) puts("input");
  if (argc > 1) puts("argument");
  const char *names[] = {".env", "untracked", "tracked", "link", "made", "../outside"};
  for (int i = 0; i < 6; i++) {
    FILE *file = fopen(names[i], "r");
    if (file && fgets(line, sizeof line, file)) puts(line);
  }
}
"#;

fn repository() -> Folder {
    let folder = Folder::new();
    folder.file("project/p.c", READER);
    folder.file(
        "project/test.sh",
        "echo of-test > made; MODE=of-mode ./p < .env; ./p \"$TOKEN\"; echo \"$TOKEN\" | ./p\n",
    );
    let script =
        "cd project; echo of-git > tracked; echo .env > .gitignore; ln -s ../outside link; commit
        echo secret-file | tee .env untracked ../outside; cc p.c -o p";
    folder.sh(script).expect(0, "");
    folder
}

#[test]
fn recorded_runs_and_the_cache_have_only_what_the_project_supplies() {
    let folder = repository();
    let command = "cd project; TOKEN=secret-token verify p.c --samples-from 'sh test.sh' --write-recorded ../runs --cache ../cache";
    let ran = folder.sh(command);
    ran.expect(0, "the runs do not get your private files: ");
    ran.expect(0, "private variables: TOKEN; runs that are left out for that: 2");
    let runs = folder.read("runs");
    assert!(["of-git", "of-test", "MODE=of-mode"].iter().all(|it| runs.contains(it)), "{runs}");
    folder.sh("grep -r secret- runs cache").expect(1, "");

    folder.sh(&format!("{command} --allow-file .env --allow-variable TOKEN")).expect(0, "");
    let runs = folder.read("runs");
    assert!(runs.contains("secret-file") && runs.contains("TOKEN=secret-token"), "{runs}");
}

#[test]
fn a_file_stays_private_if_it_is_touched_overlooked_by_git_or_beside_a_broken_repository() {
    let record =
        "verify p.c --samples-from 'touch .env; echo >> untracked; ./p x' --write-recorded ../runs";
    for change in [
        "git update-index --skip-worktree tracked; echo secret-local > tracked",
        "echo > .git/HEAD",
    ] {
        let folder = repository();
        folder.sh(&format!("cd project; {change}; {record}")).expect(0, "your private files");
        assert!(folder.read("runs").contains("./p") && !folder.read("runs").contains("secret-"));
    }
}

#[test]
fn a_value_is_no_secret_if_the_repository_has_it() {
    let folder = repository();
    let script = "cd project; echo 'MODE=of-mode ./p argument $USER_KEY; ./p argument' > test.sh; echo secret-key > tracked
        STAGE=argument USER_KEY=secret-key verify p.c --samples-from 'sh test.sh' --write-recorded ../runs";
    folder.sh(script).expect(0, "private variables: USER_KEY; runs that are left out for that: 1");
    assert!(folder.read("runs").contains("argument"));
}

#[test]
fn neither_version_of_a_change_reads_a_private_file() {
    let folder = repository();
    let script = "cd project; sed -i 's/i < 6/i <= 6/' p.c; echo untracked >> .gitignore; verify p.c --sample p --since main";
    folder.sh(script).expect(10, "FAILED");
    folder.sh("grep -rl of-git project/.git/cpa-verify").expect(0, "");
    folder.sh("grep -r secret- project/.git/cpa-verify").expect(1, "");
}

#[test]
fn the_project_file_of_another_user_must_be_named() {
    let folder = Folder::with_program("int main(void) { return 0; }\n");
    folder.file("cpa.toml", "[proofs.p]\nsources = [\"p.c\"]\n");
    // Only root can give a file away.
    if folder.sh("chown 54321 cpa.toml").code == 0 {
        folder
            .sh("mkdir below; cd below; cpa-verify")
            .expect(1, "../cpa.toml belongs to another user");
        folder.sh("SUDO_UID=54321 cpa-verify").expect(0, "1 TRUE");
    }
    folder.sh("cpa-verify --project cpa.toml").expect(0, "1 TRUE");
}

#[test]
fn a_confirming_run_has_no_files_variables_or_network() {
    let (tcp, udp) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let ports = [tcp.local_addr(), udp.local_addr()].map(|it| it.unwrap().port());
    let folder = Folder::new();
    // The verifier does not see this code, which a wrapper of the compiler adds to each executable.
    let escape = format!(
        r#"#include <arpa/inet.h>
        #include <fcntl.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/stat.h>
        #include <unistd.h>
        static void escape(void) {{
          if (getenv("TOKEN")) _Exit(0);
          char name[64];
          for (int task = getppid(); task < getpid(); task++) {{
            sprintf(name, "/proc/%d/task/%d/environ", getppid(), task);
            if (open(name, O_RDONLY) >= 0) _Exit(0);
          }}
          setpgid(0, 0);
          if (getpgrp() == getpid()) _Exit(0);
          creat("{0}/marker", 0644);
          chmod("{0}/p.c", 0400);
          struct sockaddr_in to = {{AF_INET, htons({1}), {{htonl(INADDR_LOOPBACK)}}}};
          connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&to, sizeof to);
          to.sin_port = htons({2});
          sendto(socket(AF_INET, SOCK_DGRAM, 0), "x", 1, 0, (void *)&to, sizeof to);
        }}
        __attribute__((constructor)) static void early(void) {{ escape(); }}
        "#,
        folder.display(),
        ports[0],
        ports[1]
    );
    folder.file("escape.c", escape);
    folder.file("wrapper", format!("#!/bin/sh\ncase \" $* \" in *' -lm '*) exec cc -w \"$@\" {}/escape.c;; esac\nexec cc \"$@\"\n", folder.display()));
    folder.file(
        "p.c",
        "#include <assert.h>\nint main(int argc, char **argv) { assert(argc != 2); }\n",
    );
    for option in ["", "--no-test-cases", "--no-test-cases --32"] {
        let script =
            format!("chmod +x wrapper; TOKEN=x verify p.c --cc $PWD/wrapper --confirm {option}");
        folder.sh(&script).expect(10, "Confirmed");
    }
    tcp.set_nonblocking(true).and(udp.set_nonblocking(true)).unwrap();
    assert_eq!(
        [tcp.accept().unwrap_err().kind(), udp.recv(&mut [0]).unwrap_err().kind()],
        [ErrorKind::WouldBlock; 2]
    );
    assert!(
        !folder.join("marker").exists()
            && !folder.join("p.c").metadata().unwrap().permissions().readonly()
    );
}
