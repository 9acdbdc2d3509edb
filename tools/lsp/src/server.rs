// SPDX-License-Identifier: Apache-2.0
//! The state of the server, and its reactions to the editor's messages and the verifier's events.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use lsp_server::{ErrorCode, Message, Notification, Request, Response};
use lsp_types::notification::{
    DidChangeTextDocument, DidCloseTextDocument, DidOpenTextDocument, DidSaveTextDocument,
    Notification as _, PublishDiagnostics,
};
use lsp_types::request::{HoverRequest, Request as _};
use lsp_types::{
    Hover, HoverContents, MarkupContent, MarkupKind, PublishDiagnosticsParams,
    TextDocumentIdentifier, TextDocumentPositionParams, Uri,
};
use serde::Deserialize;

use crate::client::Client;
use crate::command::{Run, RunId, Verifier};
use crate::events::Event;
use crate::results::Results;
use crate::{hover, is_source, places};

pub(crate) struct Server {
    verifier: Verifier,
    client: Client,
    /// The open files, by their canonical paths.
    documents: BTreeMap<PathBuf, Document>,
    /// The results of each verified program. The running jobs belong to the last program.
    programs: Vec<Results>,
    /// At most one job for each task.
    jobs: Vec<Job>,
    /// The files for which the editor has diagnostics.
    published: BTreeSet<PathBuf>,
}

/// A file that is open in the editor.
struct Document {
    uri: Uri,
    /// The lines on the disk; `None` if the editor has unsaved changes, to which no result applies.
    lines: Option<Vec<String>>,
}

/// What a process of the verifier computes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Task {
    Checks,
    Values,
}

/// A running process with its task.
struct Job {
    task: Task,
    run: Run,
    /// The reason that the process has given for ending early.
    failure: Option<String>,
}

impl Server {
    pub(crate) fn new(verifier: Verifier, client: Client) -> Self {
        let (documents, programs, jobs, published) = Default::default();
        Self { verifier, client, documents, programs, jobs, published }
    }

    pub(crate) fn on_message(&mut self, message: Message) {
        match message {
            Message::Request(request) => self.client.send(self.answer(request)),
            Message::Notification(notification) => self.on_notification(&notification),
            Message::Response(response) => self.client.on_response(&response),
        }
    }

    fn on_notification(&mut self, Notification { method, params }: &Notification) {
        // Of all notifications about a document, the server needs only the URI.
        let document = TextDocumentIdentifier::deserialize(&params["textDocument"]);
        let Ok(TextDocumentIdentifier { uri }) = document else { return };
        let Some(path) = places::path(&uri) else { return };
        let file = places::canonical(&path);
        match method.as_str() {
            DidChangeTextDocument::METHOD => {
                self.documents.insert(file, Document { uri, lines: None });
            }
            DidCloseTextDocument::METHOD => _ = self.documents.remove(&file),
            DidOpenTextDocument::METHOD => {
                self.documents.insert(file, Document { uri, lines: Some(places::lines(&path)) });
                if is_source(&path) { self.verify(path) } else { self.start(Task::Values) }
            }
            DidSaveTextDocument::METHOD => {
                self.invalidate(&file);
                self.documents.insert(file, Document { uri, lines: Some(places::lines(&path)) });
                if is_source(&path) {
                    self.verify(path);
                } else if let Some(latest) = self.programs.last() {
                    self.verify(latest.source.clone());
                }
            }
            _ => {}
        }
    }

    /// Discards the results that a change of a file makes obsolete.
    fn invalidate(&mut self, file: &Path) {
        for program in &mut self.programs {
            program.diagnostics.remove(file);
            // A header without code leaves no trace in the results, but may affect any program.
            if program.covers(file) || !is_source(file) {
                program.checks.clear();
                program.states.clear();
            }
        }
    }

    /// Starts to verify the program of a source file, in place of the verification under way.
    fn verify(&mut self, source: PathBuf) {
        self.cancel(Task::Values);
        self.programs.retain(|program| !self.verifier.has_files() && program.source != source);
        self.programs.push(Results { source, ..Results::default() });
        self.start(Task::Checks);
        self.start(Task::Values);
    }

    /// Starts a job for the last program, in place of the running job with the same task.
    fn start(&mut self, task: Task) {
        self.cancel(task);
        let Some(program) = self.programs.last_mut() else { return };
        let (title, options) = match task {
            Task::Checks => ("Verifying", Vec::new()),
            Task::Values => {
                program.why_no_states = Some("the analysis is still running".into());
                let paths = self.documents.values().filter_map(|it| places::path(&it.uri));
                let option =
                    |it: PathBuf| Some(format!("--states-of={}", it.file_name()?.display()));
                ("Computing values", paths.filter_map(option).collect())
            }
        };
        match self.verifier.start(&program.source, &options) {
            Ok(run) => {
                self.client.begin_progress(run.id, title);
                self.jobs.push(Job { task, run, failure: None });
            }
            Err(error) => self.fail(task, format!("cannot start the verifier: {error}")),
        }
    }

    fn cancel(&mut self, task: Task) {
        let Some(index) = self.jobs.iter().position(|job| job.task == task) else { return };
        self.client.end_progress(self.jobs.remove(index).run.id);
        if task == Task::Values {
            self.fail(task, "the analysis was cancelled; save the file to repeat it".into());
        }
    }

    /// Tells the user why a task has no result. Does nothing if the task has one.
    fn fail(&mut self, task: Task, why: String) {
        let Some(program) = self.programs.last_mut() else { return };
        match task {
            Task::Checks if !program.is_final => {
                // After an internal error, the intermediate results cannot be trusted either.
                program.set_checks(Vec::new(), &self.verifier.directory);
                self.client.show_error(&why);
                self.publish();
            }
            Task::Values if program.why_no_states.is_some() => program.why_no_states = Some(why),
            Task::Checks | Task::Values => {}
        }
    }

    /// Handles an event, unless its run was cancelled.
    pub(crate) fn on_event(&mut self, run: RunId, event: Event) {
        let job = self.jobs.iter_mut().find(|job| job.run.id == run);
        let (Some(job), Some(program)) = (job, self.programs.last_mut()) else { return };
        match event {
            Event::Progress(message) => self.client.report_progress(run, message),
            Event::Checks { .. } if program.is_final => {}
            Event::Checks { checks, is_final } => {
                program.set_checks(checks, &self.verifier.directory);
                program.is_final = is_final;
                self.publish();
            }
            Event::States(lines) => program.set_states(lines, &self.verifier.directory),
            Event::Failed(why) => job.failure = Some(why),
        }
    }

    /// Handles the end of a process, which has written `errors` to standard error.
    pub(crate) fn on_end(&mut self, id: RunId, errors: &str) {
        let Some(index) = self.jobs.iter().position(|job| job.run.id == id) else { return };
        let Job { task, run, failure } = self.jobs.remove(index);
        self.fail(task, failure.unwrap_or_else(|| run.failure(errors)));
        self.client.end_progress(id);
    }

    /// Sends the diagnostics of all programs, and clears the files that no longer have any.
    fn publish(&mut self) {
        let all = self.programs.iter().map(|program| &program.diagnostics);
        let current = all.clone().flat_map(BTreeMap::keys).cloned().collect();
        let mut files = std::mem::replace(&mut self.published, current);
        files.extend(self.published.iter().cloned());
        files.extend(self.programs.last().map(|program| places::canonical(&program.source)));
        for file in files {
            let mut diagnostics =
                Vec::from_iter(all.clone().filter_map(|it| it.get(&file)).flatten().cloned());
            // Programs that share a file may have the same finding.
            diagnostics.sort_by_cached_key(|it| (it.range.start, it.range.end, it.message.clone()));
            diagnostics.dedup();
            let of_editor = self.documents.get(&file).map(|document| document.uri.clone());
            if let Some(uri) = of_editor.or_else(|| places::uri(&file)) {
                let params = PublishDiagnosticsParams::new(uri, diagnostics, None);
                self.client.notify::<PublishDiagnostics>(params);
            }
        }
    }

    fn answer(&self, Request { id, method, params }: Request) -> Response {
        if method != HoverRequest::METHOD {
            let message = format!("'{method}' is not supported");
            return Response::new_err(id, ErrorCode::MethodNotFound as i32, message);
        }
        match serde_json::from_value(params) {
            Ok(params) => Response::new_ok(id, self.hover(&params)),
            Err(error) => Response::new_err(id, ErrorCode::InvalidParams as i32, error.to_string()),
        }
    }

    /// Answers a hover from the most recent results that cover the file.
    fn hover(&self, params: &TextDocumentPositionParams) -> Option<Hover> {
        let TextDocumentPositionParams { text_document, position } = params;
        let file = places::canonical(&places::path(&text_document.uri)?);
        let line = self.documents.get(&file)?.lines.as_ref()?.get(position.line as usize)?;
        let variable = hover::variable_at(line, places::byte_of(line, position.character as usize));
        let program = self.programs.iter().rfind(|program| program.covers(&file))?;
        let value = program.hover(&file, position.line + 1, variable)?;
        let contents = HoverContents::Markup(MarkupContent { kind: MarkupKind::PlainText, value });
        Some(Hover { contents, range: None })
    }
}
