// SPDX-License-Identifier: Apache-2.0
//! The *floor*: a cheap analysis of the whole program that precedes all passes.
//!
//! A pass over the whole program proves nothing unless it ends. The floor always ends, and the passes
//! only add to its proofs. They skip the code that it has found to be dead, and start from its values.

use std::collections::BTreeSet;

use cfa::{EdgeId, Fault, FuncId, NodeId};
use cpa_core::domain::{Cause, Estimates, Known};
use cpa_core::{Cx, Stop};
use rustc_hash::FxHashMap;

use crate::blocks::Functions;
use crate::findings::{Findings, Log, Obligation, Raised};

/// An analysis of a module that needs neither the iterator nor a domain.
pub trait Floor: Send + Sync {
    /// Analyses the `functions`.
    ///
    /// # Errors
    /// If the budget of `cx` is exhausted, or the analysis does not cover the program.
    fn survey(&self, cx: &Cx, functions: &Functions) -> Result<Survey, Stop>;

    /// Whether the analysis raises an alarm wherever `fault` may occur.
    fn decides(&self, fault: Fault) -> bool;
}

/// An edge, with the user's call if the edge lies in a library model.
type Operation = (EdgeId, Option<EdgeId>);

/// Where executions may get, what they read and where they may fail, according to a [`Floor`].
#[derive(Default)]
pub struct Survey {
    /// Bounds of the values that executions read.
    pub estimates: Estimates,
    log: Log,
    alarms: FxHashMap<Operation, Vec<(Fault, Cause)>>,
}

impl Survey {
    /// Notes that an execution may reach the block that starts at `node`, and pass so many `edges`.
    pub fn reach(&mut self, node: NodeId, edges: usize) {
        self.log.reach(node, edges);
    }

    /// Notes that the effect of a call of the library model `func`, in which no check can fail, has
    /// been computed without its body.
    pub fn replace(&mut self, func: FuncId) {
        self.log.replaced.insert(func);
    }

    /// Notes that the `faults` may occur at `edge`. If that lies in a library model, `call` is the
    /// call in the user's code.
    pub fn raise(&mut self, edge: EdgeId, call: Option<EdgeId>, faults: &[Fault], cause: Cause) {
        let known = self.alarms.entry((edge, call)).or_default();
        for &fault in faults {
            match known.iter_mut().find(|alarm| alarm.0 == fault) {
                Some(alarm) => alarm.1 = alarm.1.max(cause),
                None => known.push((fault, cause)),
            }
        }
    }

    /// The edges with an alarm. That of a library model is listed as the call in the user's code.
    pub fn alarms(&self) -> BTreeSet<EdgeId> {
        self.alarms.keys().map(|&(edge, call)| call.unwrap_or(edge)).collect()
    }

    /// Adds the proofs of this survey by `floor` to `findings`.
    pub(crate) fn add_to(
        mut self,
        findings: &mut Findings,
        functions: &Functions,
        floor: &dyn Floor,
    ) {
        for ((edge, call), alarms) in self.alarms {
            let call = call.map(|call| functions.cfg.edge(call).span);
            for (fault, cause) in alarms {
                let raised = Raised { cause, known: Known::Nothing, store: None };
                self.log.raise(Obligation { edge, fault, call }, raised);
            }
        }
        findings.add(functions, |fault| floor.decides(fault), &self.log);
    }
}
