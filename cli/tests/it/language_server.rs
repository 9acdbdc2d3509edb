// SPDX-License-Identifier: Apache-2.0
//! The language server, as seen by a client that speaks the protocol directly.

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde_json::{Value, json};

use crate::folder::Folder;

struct Editor {
    server: Child,
    output: BufReader<ChildStdout>,
}

impl Editor {
    fn start(folder: &Folder) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--lsp", "--cores=1", "--timelimit=60s"]).current_dir(&**folder);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut server = command.spawn().unwrap();
        let mut editor = Self { output: BufReader::new(server.stdout.take().unwrap()), server };
        editor.send(json!({"id": 0, "method": "initialize", "params": {"capabilities": {}}}));
        editor.receive();
        editor.send(json!({"method": "initialized", "params": {}}));
        editor
    }

    fn send(&mut self, mut message: Value) {
        message["jsonrpc"] = "2.0".into();
        let (text, input) = (message.to_string(), self.server.stdin.as_mut().unwrap());
        write!(input, "Content-Length: {}\r\n\r\n{text}", text.len()).unwrap();
    }

    fn receive(&mut self) -> Value {
        let mut header = String::new();
        while !header.ends_with("\r\n\r\n") {
            assert_ne!(self.output.read_line(&mut header).unwrap(), 0);
        }
        let mut body = vec![0; header.split_whitespace().nth(1).unwrap().parse().unwrap()];
        self.output.read_exact(&mut body).unwrap();
        serde_json::from_slice(&body).unwrap()
    }

    fn exit(&mut self) -> Option<i32> {
        self.send(json!({"method": "exit"}));
        self.server.wait().unwrap().code()
    }
}

/// The line and the text of the violation in a file that has the bytes `saved` on the disk, and the
/// text `buffer` in the editor. The name of the file is in Latin-1.
fn violation(saved: &[u8], buffer: &str) -> (usize, String) {
    let folder = Folder::new();
    let name = plain_text::to_path(plain_text::decode(b"m\xfcller.c"));
    std::fs::write(folder.join(name), saved).unwrap();
    let (mut editor, uri) =
        (Editor::start(&folder), format!("file://{}/m%FCller.c", folder.display()));
    let document = json!({"uri": uri, "languageId": "c", "version": 1, "text": buffer});
    editor.send(json!({"method": "textDocument/didOpen", "params": {"textDocument": document}}));
    let range = loop {
        let message = editor.receive();
        assert_eq!(message["params"]["uri"], uri, "{message}");
        if let Some(diagnostic) = message["params"]["diagnostics"].get(0) {
            break diagnostic["range"].clone();
        }
    };
    editor.exit();
    let number = |end: &str, key: &str| range[end][key].as_u64().unwrap() as usize;
    let line = Vec::from_iter(buffer.lines().nth(number("start", "line")).unwrap().encode_utf16());
    let units = &line[number("start", "character")..number("end", "character")];
    (number("start", "line"), String::from_utf16(units).unwrap())
}

#[test]
fn ranges_are_those_of_the_buffer() {
    let text = "int input(void), t[4]; int main(void) { /* süß */ return t[input() /* ä */]; }\n";
    let operation = "t[input() /* ä */]".to_owned();
    let latin_1 = Vec::from_iter(text.chars().map(|c| c as u8));
    assert_eq!(violation(&latin_1, text), (0, operation.clone()));
    let wide = text.replace('ü', "😀");
    assert_eq!(violation(format!("\u{feff}{wide}").as_bytes(), &wide), (0, operation.clone()));
    assert_eq!(violation(text.as_bytes(), &format!("// Unsaved\n\n{text}")), (2, operation));
}

#[test]
fn exit_needs_shutdown_after_which_requests_are_invalid() {
    let folder = Folder::new();
    assert_eq!(Editor::start(&folder).exit(), Some(1));
    let mut editor = Editor::start(&folder);
    editor.send(json!({"id": 1, "method": "shutdown"}));
    editor.send(json!({"id": 2, "method": "textDocument/hover", "params": {}}));
    assert_eq!(editor.exit(), Some(0));
    assert_eq!(editor.receive(), json!({"jsonrpc": "2.0", "id": 1, "result": null}));
    assert_eq!(editor.receive()["error"]["code"], -32600);
}
