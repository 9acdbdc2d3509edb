// SPDX-License-Identifier: Apache-2.0
//! Sends messages to the editor, and shows the progress of runs (`window/workDoneProgress`).

use std::collections::BTreeMap;

use lsp_server::{Connection, Message, Response};
use lsp_types::notification::{Notification, Progress, ShowMessage};
use lsp_types::request::{Request, WorkDoneProgressCreate};
use lsp_types::{
    ClientCapabilities, MessageType, ProgressParams, ProgressParamsValue, ProgressToken,
    ShowMessageParams, WorkDoneProgress, WorkDoneProgressBegin, WorkDoneProgressCreateParams,
    WorkDoneProgressEnd, WorkDoneProgressReport,
};

use crate::command::RunId;

pub(crate) struct Client {
    connection: Connection,
    supports_progress: bool,
    /// The indicators by the numbers of their runs, which also serve as tokens and request ids.
    indicators: BTreeMap<i32, Indicator>,
}

/// The state of a progress indicator in the editor.
enum Indicator {
    /// The editor has not accepted the token yet, so the notifications have to wait.
    Requested(Vec<WorkDoneProgress>),
    Shown,
}

impl Client {
    pub(crate) fn new(connection: Connection, capabilities: &ClientCapabilities) -> Self {
        let progress = capabilities.window.as_ref().and_then(|window| window.work_done_progress);
        Self { connection, supports_progress: progress == Some(true), indicators: BTreeMap::new() }
    }

    pub(crate) fn send(&self, message: impl Into<Message>) {
        // If the editor has left, the main loop is about to end.
        let _ = self.connection.sender.send(message.into());
    }

    pub(crate) fn notify<N: Notification>(&self, params: N::Params) {
        self.send(lsp_server::Notification::new(N::METHOD.into(), params));
    }

    pub(crate) fn show_error(&self, error: &str) {
        let message = format!("cpa-verify: {}", plain_text::readable(error));
        self.notify::<ShowMessage>(ShowMessageParams { typ: MessageType::ERROR, message });
    }

    /// Asks the editor for a progress indicator, if the editor supports progress.
    pub(crate) fn begin_progress(&mut self, RunId(id): RunId, title: &str) {
        if !self.supports_progress {
            return;
        }
        let params = WorkDoneProgressCreateParams { token: ProgressToken::Number(id) };
        self.send(lsp_server::Request::new(
            id.into(),
            WorkDoneProgressCreate::METHOD.into(),
            params,
        ));
        let begin = WorkDoneProgressBegin { title: title.into(), ..Default::default() };
        self.indicators.insert(id, Indicator::Requested(vec![WorkDoneProgress::Begin(begin)]));
    }

    pub(crate) fn report_progress(&mut self, RunId(id): RunId, message: String) {
        let report = WorkDoneProgressReport { message: Some(message), ..Default::default() };
        self.update(id, WorkDoneProgress::Report(report));
    }

    pub(crate) fn end_progress(&mut self, RunId(id): RunId) {
        self.update(id, WorkDoneProgress::End(WorkDoneProgressEnd::default()));
    }

    /// Handles the editor's answer to the request for an indicator.
    pub(crate) fn on_response(&mut self, response: &Response) {
        let mut ids = self.indicators.keys().copied();
        let Some(id) = ids.find(|&id| response.id == id.into()) else { return };
        if let Some(Indicator::Requested(waiting)) = self.indicators.remove(&id)
            && response.response_result.is_ok()
        {
            self.indicators.insert(id, Indicator::Shown);
            waiting.into_iter().for_each(|progress| self.update(id, progress));
        }
    }

    fn update(&mut self, id: i32, progress: WorkDoneProgress) {
        match self.indicators.get_mut(&id) {
            None => {}
            Some(Indicator::Requested(waiting)) => waiting.push(progress),
            Some(Indicator::Shown) => {
                if let WorkDoneProgress::End(_) = progress {
                    self.indicators.remove(&id);
                }
                let value = ProgressParamsValue::WorkDone(progress);
                self.notify::<Progress>(ProgressParams { token: ProgressToken::Number(id), value });
            }
        }
    }
}
