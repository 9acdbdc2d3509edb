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
//! | `diagnostics`, `hover` | the presentation of results |
//! | `client` | messages to the editor, including progress |
//! | `places` | URIs and positions |

mod client;
mod command;
mod diagnostics;
pub mod events;
mod hover;
mod places;
mod results;
mod server;

use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};
use std::thread;

use lsp_server::{Connection, Message};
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
    /// The editor has left, or has broken the protocol.
    Exit(Result<(), String>),
}

/// Serves an editor on the standard streams until the editor leaves. Each process of the `verifier`
/// gets `arguments`.
///
/// # Errors
/// A message if the editor breaks the protocol.
pub fn serve(verifier: &Path, arguments: Vec<String>) -> Result<(), String> {
    let (connection, _threads) = Connection::stdio();
    let connection = Arc::new(connection);
    let params = connection.initialize(serde_json::json!(capabilities()));
    let params = initialize_params(params.map_err(|it| it.to_string())?)?;
    let (queue, inputs) = mpsc::channel();
    let directory = root(&params).or_else(|| std::env::current_dir().ok()).unwrap_or_default();
    let verifier =
        Verifier { path: verifier.into(), arguments, directory, queue: queue.clone(), runs: 0 };
    let mut server = Server::new(verifier, Client::new(connection.clone(), &params.capabilities));
    thread::spawn(move || _ = queue.send(Input::Exit(forward(&connection, &queue))));
    for input in inputs {
        match input {
            Input::Message(message) => server.on_message(message),
            Input::Event(run, event) => server.on_event(run, event),
            Input::Ended(run, errors) => server.on_end(run, &errors),
            Input::Exit(result) => return result,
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
        // The server only needs to learn that there is a change.
        change: Some(TextDocumentSyncKind::INCREMENTAL),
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

/// Puts the messages of the editor into the queue, until the editor shuts the server down.
fn forward(connection: &Connection, queue: &mpsc::Sender<Input>) -> Result<(), String> {
    for message in &connection.receiver {
        if let Message::Request(request) = &message
            && connection.handle_shutdown(request).map_err(|error| error.to_string())?
        {
            break;
        }
        queue.send(Input::Message(message)).map_err(|error| error.to_string())?;
    }
    Ok(())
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
