// SPDX-License-Identifier: Apache-2.0
//! Shows the verifier's findings in an editor whenever a file is saved.
//!
//! `cpa-verify --lsp`: a language server (Language Server Protocol 3.17).
//!
//! When a file is opened or saved, the server starts two processes of the verifier. One decides the
//! checks, and the other computes the values of variables in the open files. Both send [`events`]
//! while they run. The server stores the results, publishes diagnostics, and answers hovers from
//! the stored results.
//!
//! ```no_run
//! lsp::serve("cpa-verify".as_ref(), vec!["-p".into(), "build".into()]).unwrap();
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `server` | the reactions to messages and events |
//! | `command`, [`events`] | the processes of the verifier, and their output |
//! | `results` | the stored results of a program |
//! | `document` | an open file, and its unsaved changes |
//! | `diagnostics`, `hover` | the presentation of results |
//! | `client` | messages to the editor, including progress |
//! | `places` | URIs and positions |

mod client;
mod command;
mod diagnostics;
mod document;
pub mod events;
mod hover;
mod places;
mod results;
mod server;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;

use lsp_server::{Connection, Message};
use lsp_types::notification::{Exit, Notification};
use lsp_types::{
    InitializeParams, ServerCapabilities, TextDocumentSyncKind, TextDocumentSyncOptions,
};

use crate::client::Client;
use crate::command::{RunId, Verifier};
use crate::events::Event;
use crate::server::Server;

/// An item in the queue of the main loop.
enum Input {
    /// A message from the editor.
    Message(Message),
    /// An event from a process of the verifier.
    Event(RunId, Event),
    /// A process has closed its output. The text is what the process wrote to standard error.
    Ended(RunId, String),
    /// The editor has closed the input of the server.
    Closed,
}

/// Serves an editor on the standard streams until the editor leaves. Each process of the `verifier`
/// gets `arguments`, which are lossless text.
///
/// # Errors
/// A message if the editor breaks the protocol, as by `exit` without `shutdown`.
pub fn serve(verifier: &Path, arguments: Vec<String>) -> Result<(), String> {
    let (connection, threads) = Connection::stdio();
    let params = connection.initialize(serde_json::json!(capabilities()));
    let params = initialize_params(params.map_err(|it| it.to_string())?)?;
    let (queue, inputs) = mpsc::channel();
    let directory = root(&params).or_else(|| std::env::current_dir().ok()).unwrap_or_default();
    let verifier =
        Verifier { path: verifier.into(), arguments, directory, queue: queue.clone(), runs: 0 };
    let messages = connection.receiver.clone();
    let server = Server::new(verifier, Client::new(connection, &params.capabilities));
    thread::spawn(move || {
        let mut inputs = messages.into_iter().map(Input::Message).chain([Input::Closed]);
        _ = inputs.try_for_each(|input| queue.send(input).ok());
    });
    let ended = react(server, &inputs);
    // The last responses may not have been written yet.
    match threads.join() {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(format!("cannot communicate with the editor: {error}"))
        }
        _ => ended,
    }
}

/// The main loop, which runs until the editor leaves.
fn react(mut server: Server, inputs: &mpsc::Receiver<Input>) -> Result<(), String> {
    for input in inputs {
        match input {
            Input::Message(Message::Notification(it)) if it.method == Exit::METHOD => {
                let message = "the editor has sent 'exit' without 'shutdown'";
                return if server.is_shut_down() { Ok(()) } else { Err(message.into()) };
            }
            Input::Message(message) => server.on_message(message),
            Input::Event(run, event) => server.on_event(run, event),
            Input::Ended(run, errors) => server.on_end(run, &errors),
            Input::Closed => break,
        }
    }
    Ok(())
}

/// Parses the request `initialize`, without the capabilities that the server never reads. An editor
/// may announce values of its own there, such as kinds of folding range, which `lsp-types` rejects.
fn initialize_params(mut params: serde_json::Value) -> Result<InitializeParams, String> {
    if let Some(serde_json::Value::Object(capabilities)) = params.get_mut("capabilities") {
        capabilities.retain(|name, _| name == "window");
    }
    serde_json::from_value(params)
        .map_err(|error| format!("the request 'initialize' is malformed: {error}"))
}

fn capabilities() -> ServerCapabilities {
    let sync = TextDocumentSyncOptions {
        open_close: Some(true),
        change: Some(TextDocumentSyncKind::FULL),
        save: Some(true.into()),
        ..Default::default()
    };
    ServerCapabilities {
        text_document_sync: Some(sync.into()),
        hover_provider: Some(true.into()),
        ..Default::default()
    }
}

/// The root directory of the workspace.
#[expect(deprecated, reason = "editors without workspace folders send only `rootUri`")]
fn root(params: &InitializeParams) -> Option<PathBuf> {
    let folder = params.workspace_folders.iter().flatten().next().map(|folder| &folder.uri);
    places::path(params.root_uri.as_ref().or(folder)?)
}

/// Whether a file is a translation unit, as opposed to a header.
fn is_source(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "c" || extension == "i")
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_editor_may_have_its_own_kinds_of_folding_range() {
        let params = super::initialize_params(serde_json::json!({"capabilities": {
            "textDocument": {"foldingRange": {"foldingRangeKind": {"valueSet": ["proof"]}}},
            "window": {"workDoneProgress": true},
        }}));
        assert_eq!(params.unwrap().capabilities.window.unwrap().work_done_progress, Some(true));
    }
}
