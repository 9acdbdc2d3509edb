// SPDX-License-Identifier: Apache-2.0
//! The state of the server, and its reactions to the editor's messages and the verifier's events.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use lsp_server::{ErrorCode, Message, Notification, Request, Response};
use lsp_types::notification::{
    DidChangeTextDocument, DidCloseTextDocument, DidOpenTextDocument, DidSaveTextDocument,
    Notification as _, PublishDiagnostics,
};
use lsp_types::request::{HoverRequest, Request as _, Shutdown};
use lsp_types::{
    Diagnostic, Hover, HoverContents, MarkupContent, MarkupKind, PublishDiagnosticsParams,
    TextDocumentIdentifier, TextDocumentPositionParams,
};
use plain_text::from_os;
use serde::Deserialize;

use crate::client::Client;
use crate::command::{Run, RunId, Verifier};
use crate::document::Document;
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
    is_shut_down: bool,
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
        Self { verifier, client, documents, programs, jobs, published, is_shut_down: false }
    }

    /// Whether the editor has requested `shutdown`.
    pub(crate) fn is_shut_down(&self) -> bool {
        self.is_shut_down
    }

    pub(crate) fn on_message(&mut self, message: Message) {
        match message {
            Message::Request(request) => {
                let response = self.answer(request);
                self.client.send(response);
            }
            Message::Notification(_) | Message::Response(_) if self.is_shut_down => {}
            Message::Notification(notification) => self.on_notification(&notification),
            Message::Response(response) => self.client.on_response(&response),
        }
    }

    fn on_notification(&mut self, Notification { method, params }: &Notification) {
        let document = TextDocumentIdentifier::deserialize(&params["textDocument"]);
        let Ok(TextDocumentIdentifier { uri }) = document else { return };
        let Some(path) = places::path(&uri) else { return };
        let file = places::canonical(&path);
        match method.as_str() {
            DidChangeTextDocument::METHOD => {
                let change = params["contentChanges"].as_array().and_then(|all| all.last());
                let text = change.and_then(|change| change["text"].as_str());
                if let (Some(document), Some(text)) = (self.documents.get_mut(&file), text) {
                    document.edit(text);
                }
            }
            DidCloseTextDocument::METHOD => {
                let was_saved = self.documents.remove(&file).is_none_or(|it| it.is_saved());
                if !was_saved && self.published.contains(&file) {
                    self.publish();
                }
            }
            DidOpenTextDocument::METHOD => {
                let mut document = Document::new(uri, places::lines(&file));
                if let Some(text) = params["textDocument"]["text"].as_str() {
                    document.edit(text);
                }
                let is_misplaced = !document.is_saved() && self.published.contains(&file);
                self.documents.insert(file, document);
                if is_misplaced {
                    self.publish();
                }
                if is_source(&path) { self.verify(path) } else { self.start(Task::Values) }
            }
            DidSaveTextDocument::METHOD => {
                self.invalidate(&file);
                self.reload();
                // Saving may change the text, as by a formatter.
                if !self.documents.get(&file).is_some_and(Document::is_saved) {
                    self.documents.insert(file.clone(), Document::new(uri, places::lines(&file)));
                }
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

    /// Reads the open files again, which another program may have changed.
    fn reload(&mut self) {
        let documents = self.documents.iter_mut();
        let changed = documents.filter_map(|(file, it)| it.reload(file).then(|| file.clone()));
        for file in Vec::from_iter(changed) {
            self.invalidate(&file);
        }
    }

    /// Starts to verify the program of a source file, in place of the verification under way.
    fn verify(&mut self, source: PathBuf) {
        self.cancel(Task::Values);
        self.reload();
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
                    |it: PathBuf| Some(format!("--states-of={}", from_os(it.file_name()?)));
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
            let found = all.clone().filter_map(|it| it.get(&file)).flatten().cloned();
            let mut diagnostics = Vec::from_iter(found.filter_map(|it| self.in_buffers(&file, it)));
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

    /// A diagnostic of `file` at its places in the editor; `None` if its line has been edited.
    fn in_buffers(&self, file: &Path, mut diagnostic: Diagnostic) -> Option<Diagnostic> {
        let locate = |file: &Path, range| {
            self.documents.get(file).map_or(Some(range), |it| it.locate(range))
        };
        diagnostic.range = locate(file, diagnostic.range)?;
        let related = diagnostic.related_information.into_iter().flatten().filter_map(|mut it| {
            it.location.range = locate(&places::path(&it.location.uri)?, it.location.range)?;
            Some(it)
        });
        Some(Diagnostic { related_information: Some(related.collect()), ..diagnostic })
    }

    fn answer(&mut self, Request { id, method, params }: Request) -> Response {
        if self.is_shut_down {
            let message = "the server has been shut down".into();
            return Response::new_err(id, ErrorCode::InvalidRequest as i32, message);
        }
        if method == Shutdown::METHOD {
            self.is_shut_down = true;
            self.jobs.clear();
            return Response::new_ok(id, ());
        }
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
        let line = self.documents.get(&file)?.saved_line(position.line)?;
        let variable = hover::variable_at(line, places::byte_of(line, position.character));
        let program = self.programs.iter().rfind(|program| program.covers(&file))?;
        let value = program.hover(&file, position.line + 1, variable)?;
        let contents = HoverContents::Markup(MarkupContent { kind: MarkupKind::PlainText, value });
        Some(Hover { contents, range: None })
    }
}
