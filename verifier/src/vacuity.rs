// SPDX-License-Identifier: Apache-2.0
//! Vacuity detection: assumptions that no execution satisfies make every later check hold.

use std::sync::Arc;

use cfa::Program;
use cpa_core::{CancelToken, Check, CheckId, CheckKind, Reason, Verdict};

use crate::{Error, Until, Verifier};

impl Verifier {
    /// Whether the program makes assumptions and has an end, which it provably never reaches within
    /// its unwinding bounds. False also if the limits do not suffice to decide that.
    ///
    /// # Errors
    /// As for [`Verifier::verify`].
    pub fn is_vacuous(&self, program: &Arc<Program>, cancel: &CancelToken) -> Result<bool, Error> {
        let calls = |name: &'static str| {
            program.calls.iter().filter(move |call| &*call.0 == name).map(|call| call.1)
        };
        let main = program.func(program.main);
        let exit =
            main.body.map(|body| body.exit).filter(|&exit| !program.node(exit).entering.is_empty());
        // A program without an end must at least get to its loops.
        let heads = program
            .loops
            .heads
            .iter()
            .copied()
            .rfind(|&head| program.node(head).func == program.main);
        if calls("__VERIFIER_assume").next().is_none() {
            return Ok(false);
        }
        let targets = exit.or(heads).into_iter().chain(calls("exit")).collect();
        let end = Check {
            id: CheckId(0),
            kind: CheckKind::Call("exit".into()),
            span: main.span,
            targets,
            tests: Vec::new(),
        };
        let config =
            crate::Config { time_cpu: self.config.time_cpu, ..crate::Config::preset("bmc-sat")? };
        let verifier = Self {
            config,
            until: Until::FirstViolation,
            invariants: false,
            observer: Arc::new(()),
            ..self.clone()
        };
        let outcome = verifier.verify(program, &[end], cancel)?.outcome;
        Ok(matches!(outcome.verdict(), Verdict::True | Verdict::Unknown(Reason::Bounded(_))))
    }
}
