// SPDX-License-Identifier: Apache-2.0
//! The results of coverage goals, which ask whether a condition can hold at a place.

use cfa::Span;
use cpa_core::{Outcome, Verdict};

use crate::counterexample;
use crate::source::{Excerpt, SourceMap};

/// A call of `cpa_cover` or `__CPROVER_cover`.
#[derive(Clone, Debug)]
pub struct Goal {
    /// The call.
    pub source: Excerpt,
    /// Whether the condition of the goal can hold.
    pub status: GoalStatus,
}

/// The result of a coverage goal.
#[derive(Clone, Debug)]
pub enum GoalStatus {
    /// The condition holds in a replayed execution with these inputs.
    Satisfied(Vec<String>),
    /// The condition holds in no execution.
    Unsatisfiable,
    /// Undecided, for this reason.
    Open(String),
}

impl GoalStatus {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Satisfied(_) => "satisfied",
            Self::Unsatisfiable => "unsatisfiable",
            Self::Open(_) => "open",
        }
    }
}

impl Goal {
    /// Builds the result of the coverage goal at `span`. `outcome` is that of the claim that the
    /// goal is never satisfied, so a counterexample means that it is satisfied.
    pub fn new(
        program: &cfa::Program,
        sources: &SourceMap<'_>,
        span: Span,
        outcome: &Outcome,
    ) -> Self {
        let status = match outcome.verdict() {
            Verdict::False(run) => {
                GoalStatus::Satisfied(counterexample::inputs(program, sources, run))
            }
            Verdict::True => GoalStatus::Unsatisfiable,
            Verdict::Unknown(reason) => GoalStatus::Open(reason.to_string()),
        };
        Self { source: sources.excerpt(span), status }
    }

    /// The place and the result in one line.
    pub fn headline(&self) -> String {
        let Self { source, status } = self;
        let text = format!("{}: `{}` is {}", source.location, source.text(), status.name());
        match status {
            GoalStatus::Open(reason) => format!("{text}: {reason}"),
            GoalStatus::Satisfied(_) | GoalStatus::Unsatisfiable => text,
        }
    }

    /// The output lines for a satisfied goal, with at most `limit` inputs. Other goals are reported
    /// as warnings.
    pub(crate) fn lines(&self, limit: usize) -> Vec<String> {
        let GoalStatus::Satisfied(inputs) = &self.status else { return Vec::new() };
        let mut lines = vec![format!("Cover: {}", self.headline())];
        lines.extend(inputs.iter().take(limit).map(|input| format!("  {input}")));
        if inputs.len() > limit {
            lines.push(format!("  and {} more inputs", inputs.len() - limit));
        }
        lines
    }
}
