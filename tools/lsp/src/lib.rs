// SPDX-License-Identifier: Apache-2.0
//! Shows the verifier's findings in an editor whenever a file is saved.
//!
//! `cpa-verify --lsp`: a language server (Language Server Protocol 3.17).
//!
//! It verifies a file when that is opened or saved, and shows the findings as diagnostics. A hover shows
//! what is known of a variable. Each is a process of the verifier, which this crate knows only by its
//! command line.
//!
//! ```no_run
//! lsp::serve("cpa-verify".as_ref(), vec!["-p".into(), "build".into()]).unwrap();
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `command` | the processes of the verifier |
//! | `diagnostics`, `hover` | what their output means for the editor |
//! | `places` | URIs and positions |

mod command;
mod diagnostics;
mod hover;
mod places;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use lsp_server::{Connection, ErrorCode, Message, Notification, Request, Response};
use serde_json::{Value, json};

use crate::command::{Run, Verifier};

/// `TextDocumentSyncKind.Incremental`. The server only needs to learn that there is a change.
const INCREMENTAL_SYNC: u8 = 2;
/// `MessageType.Error`.
const ERROR_MESSAGE: u8 = 1;

/// Sends a message to the client.
type Sender = Arc<dyn Fn(Message) + Send + Sync>;

struct Server {
    verifier: Verifier,
    send: Sender,
    /// The files that differ from what is on the disk.
    unsaved: BTreeSet<PathBuf>,
    /// The source file of the latest verification, and that verification.
    latest: Option<(PathBuf, Arc<Run>)>,
    /// The latest question about a variable.
    hover: Option<Arc<Run>>,
    /// For each verified file, the diagnostics of its program by the URIs of their files.
    published: Arc<Mutex<BTreeMap<PathBuf, diagnostics::ByUri>>>,
}

/// Serves the client on the standard streams until it leaves. Each run of the `verifier` gets `arguments`.
///
/// # Errors
/// A message if the client breaks the protocol.
pub fn serve(verifier: &Path, arguments: Vec<String>) -> Result<(), String> {
    let (connection, _threads) = Connection::stdio();
    let sync = json!({"openClose": true, "change": INCREMENTAL_SYNC, "save": true});
    let client = connection.initialize(json!({"textDocumentSync": sync, "hoverProvider": true}));
    let client = client.map_err(|error| error.to_string())?;
    let root = places::path(&client["rootUri"]).or_else(|| std::env::current_dir().ok());
    let sender = connection.sender.clone();
    let mut server = Server {
        verifier: Verifier {
            path: verifier.into(),
            arguments,
            directory: root.unwrap_or_default(),
        },
        // If the client has left, the loop below ends.
        send: Arc::new(move |message| drop(sender.send(message))),
        unsaved: BTreeSet::new(),
        latest: None,
        hover: None,
        published: Arc::default(),
    };
    for message in &connection.receiver {
        match message {
            Message::Request(request) => {
                if connection.handle_shutdown(&request).map_err(|error| error.to_string())? {
                    break;
                }
                server.answer(request);
            }
            Message::Notification(notification) => server.note(&notification),
            Message::Response(_) => {}
        }
    }
    Ok(())
}

impl Server {
    fn note(&mut self, Notification { method, params }: &Notification) {
        let Some(file) = places::path(&params["textDocument"]["uri"]) else { return };
        match method.as_str() {
            "textDocument/didChange" => _ = self.unsaved.insert(file),
            "textDocument/didClose" => _ = self.unsaved.remove(&file),
            "textDocument/didOpen" if is_source(&file) => self.verify(file),
            "textDocument/didSave" => {
                self.unsaved.remove(&file);
                if let Some(source) = self.source_for(file) {
                    self.verify(source);
                }
            }
            _ => {}
        }
    }

    /// The file itself, or for a header the source that was verified last.
    fn source_for(&self, file: PathBuf) -> Option<PathBuf> {
        if is_source(&file) { Some(file) } else { Some(self.latest.as_ref()?.0.clone()) }
    }

    /// Starts to verify the program of a source file, in place of the verification under way.
    fn verify(&mut self, source: PathBuf) {
        let run = Arc::new(self.verifier.start(&source, &["--sarif"]));
        if let Some((_, earlier)) = self.latest.replace((source.clone(), Arc::clone(&run))) {
            earlier.cancel();
        }
        let (send, published) = (Arc::clone(&self.send), Arc::clone(&self.published));
        let (directory, program) =
            (self.verifier.directory.clone(), self.verifier.program(&source));
        thread::spawn(move || {
            let notify =
                |method: &str, params| send(Notification::new(method.into(), params).into());
            let found = match run.output() {
                None => return,
                Some(Ok(log)) => diagnostics::of_log(&log, &directory),
                Some(Err(error)) => {
                    let message = format!("cpa-verify: {error}");
                    notify(
                        "window/showMessage",
                        json!({"type": ERROR_MESSAGE, "message": message}),
                    );
                    diagnostics::ByUri::new()
                }
            };
            let mut published = published.lock().unwrap_or_else(PoisonError::into_inner);
            let mut changed = BTreeSet::from_iter(found.keys().cloned());
            changed.insert(places::uri(&source));
            changed.extend(published.insert(program, found).unwrap_or_default().into_keys());
            for uri in changed {
                let mut own: Vec<&Value> = Vec::new();
                for diagnostic in published.values().filter_map(|all| all.get(&uri)).flatten() {
                    // Two files may belong to one program.
                    if !own.contains(&diagnostic) {
                        own.push(diagnostic);
                    }
                }
                notify("textDocument/publishDiagnostics", json!({"uri": uri, "diagnostics": own}));
            }
        });
    }

    fn answer(&mut self, Request { id, method, params }: Request) {
        let send = Arc::clone(&self.send);
        if method != "textDocument/hover" {
            let message = format!("'{method}' is not supported");
            return send(Response::new_err(id, ErrorCode::MethodNotFound as i32, message).into());
        }
        let Some((variable, run)) = self.ask(&params) else {
            return send(Response::new_ok(id, Value::Null).into());
        };
        if let Some(earlier) = self.hover.replace(Arc::clone(&run)) {
            earlier.cancel();
        }
        thread::spawn(move || {
            let states = run.output().and_then(Result::ok);
            let text = states.map(|states| hover::describe(&variable, &states));
            let hover = text.map(|text| json!({"contents": {"kind": "plaintext", "value": text}}));
            send(Response::new_ok(id, hover).into());
        });
    }

    /// The variable at the position of a hover, and a run that prints the states at its line.
    fn ask(&self, params: &Value) -> Option<(String, Arc<Run>)> {
        let file = places::path(&params["textDocument"]["uri"])?;
        if self.unsaved.contains(&file) {
            return None;
        }
        let number = params["position"]["line"].as_u64()? as usize;
        let line = places::line(&file, number)?;
        let byte = places::byte_of(&line, params["position"]["character"].as_u64()? as usize);
        let variable = hover::variable_at(&line, byte)?.to_owned();
        let name = file.strip_prefix(&self.verifier.directory).unwrap_or(&file);
        let place = format!("--state-at={}:{}", name.display(), number + 1);
        Some((variable, Arc::new(self.verifier.start(&self.source_for(file)?, &[&place]))))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let verification = self.latest.iter().map(|(_, run)| run);
        verification.chain(&self.hover).for_each(|run| run.cancel());
    }
}

fn is_source(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "c" || extension == "i")
}
