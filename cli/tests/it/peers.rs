// SPDX-License-Identifier: Apache-2.0
//! Violations that need clients, a terminal, root or another program, and their real runs.

use std::process::Command;

use serde_json::Value;

use crate::folder::Folder;

const HEADERS: [&str; 5] = ["netinet/in.h", "stdio.h", "string.h", "termios.h", "unistd.h"];

/// Finds and confirms the overrun of `table` in the `body` of `main`, from a sample with some `input`.
/// Returns the folder, the result of the sample, and the commands of the reproducer.
fn find(body: &str, input: &str) -> (Folder, Value, String) {
    let includes = HEADERS.map(|it| format!("#include <{it}>\n")).concat();
    let folder = Folder::with_program(&format!(
        "{includes}char table[3], text[16]; int count;\nint main(void) {{\n{body}\n}}\n"
    ));
    folder.file("in", input);
    let options =
        ["--json", "--steplimit", "600M", "--stop-on-fail", "--confirm", "--reproducers", "found"];
    let result: Value =
        serde_json::from_slice(&folder.run(&options, &["--sample", "p < in"]).stdout).unwrap();
    let check = result["checks"].as_array().unwrap().iter().find(|it| it["status"] == "violated");
    let check = check.unwrap_or_else(|| panic!("{result}"));
    let mut obstacles = vec!["lacks Landlock", "private network"];
    // A chroot may have no pseudo-terminals.
    if std::fs::File::open("/dev/ptmx").is_err() {
        obstacles.push("cannot open a terminal");
    }
    let is_unavailable = obstacles.iter().any(|it| check["confirmation"].to_string().contains(it));
    assert!(check["confirmed"] == true || is_unavailable, "{check}");
    (
        folder,
        result["runs"]["samples"][0].clone(),
        check["counterexample"]["reproducer"]["commands"].to_string(),
    )
}

#[test]
fn a_daemon_gets_a_sequence_of_datagrams() {
    let (folder, sample, commands) = find(
        r#"struct sockaddr_in own = {AF_INET, htons(24601), {htonl(INADDR_LOOPBACK)}};
        int server = socket(AF_INET, SOCK_DGRAM, 0);
        if (bind(server, (void *)&own, sizeof own) || fork() || daemon(0, 0)) return 0;
        while (recv(server, text, 15, 0) == 3) if (!strcmp(text, "add")) table[count++] = 1;"#,
        "add",
    );
    assert_eq!(sample["ending"], "has finished, and waits for the next client or key");
    assert!(
        commands.contains("/dev/udp/127.0.0.1/24601") && commands.matches(">&3").count() == 4,
        "{commands}"
    );
    let script = "cc -no-pie -fsanitize=address p.c -o p && found/*/run.sh p";
    let output = Command::new("bash").args(["-c", script]).current_dir(&*folder).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("global-buffer-overflow"),
        "{output:?}"
    );
}

#[test]
fn a_server_of_root_forks_for_its_client() {
    let (_, _, commands) = find(
        r#"struct sockaddr_in own = {AF_INET, htons(79)};
        int server = socket(AF_INET, SOCK_STREAM, 0), client;
        if (bind(server, (void *)&own, sizeof own) || listen(server, 1) || setuid(1)) return 1;
        while ((client = accept(server, 0, 0)) >= 0 && fork()) close(client);
        if (read(client, text, 15) > 0 && !strncmp(text, "name ", 5)) strcpy(table, text + 5);"#,
        "name abc",
    );
    assert!(
        commands.contains("# as root") && commands.contains("/dev/tcp/127.0.0.1/79"),
        "{commands}"
    );
}

#[test]
fn each_line_of_a_sample_may_be_a_message() {
    let (_, sample, commands) = find(
        r#"struct sockaddr_in own = {AF_INET, htons(24603), {htonl(INADDR_LOOPBACK)}};
        int server = socket(AF_INET, SOCK_STREAM, 0), client;
        if (bind(server, (void *)&own, sizeof own) || listen(server, 1)) return 1;
        if ((client = accept(server, 0, 0)) < 0) return 1;
        while (memset(text, 0, sizeof text), read(client, text, 15) > 0) {
          if (count && !strncmp(text, "name ", 5)) strcpy(table, strtok(text + 4, "\n"));
          count |= !strncmp(text, "login\n", 6);
          write(client, "ok\n", 3);
        }"#,
        "login\nname a\n",
    );
    assert_ne!(sample["ending"], "fails a check");
    assert!(commands.matches(">&3").count() == 2, "{commands}");
}

#[test]
fn keys_are_typed_on_a_terminal() {
    let (_, sample, commands) = find(
        r#"struct termios modes;
        if (tcgetattr(0, &modes)) return 1;
        modes.c_lflag &= ~ICANON;
        tcsetattr(0, TCSAFLUSH, &modes);
        while (read(0, text, 9) == 1 && *text == 'j') table[count++] = 1;"#,
        "jjjjjq",
    );
    assert_eq!(sample["ending"], "fails a check");
    assert!(commands.contains("type jjjj\""), "{commands}");
}

#[test]
fn a_server_and_another_program_supply_input() {
    let (_, _, commands) = find(
        r#"struct sockaddr_in other = {AF_INET, htons(24602), {htonl(INADDR_LOOPBACK)}};
        int server = socket(AF_INET, SOCK_STREAM, 0);
        if (connect(server, (void *)&other, sizeof other) || read(server, text, 15) != 2) return 1;
        FILE *output = popen("hostname", "r");
        if (output && fgets(text, sizeof text, output)) strcpy(table, text);"#,
        "ok",
    );
    assert!(
        commands.contains("listens at 127.0.0.1:24602")
            && commands.contains("if hostname only prints"),
        "{commands}"
    );
}
