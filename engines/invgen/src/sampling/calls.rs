// SPDX-License-Identifier: Apache-2.0
//! Samples the inputs and outputs of recursive functions.

use std::collections::{BTreeMap, BTreeSet};

use cfa::Program;
use cfa::ids::{FuncId, NodeId};
use cfa_interp::Interpreter;
use cpa_core::{Cx, Stop};

use crate::sampling::Sampler;
use crate::signature::{Formal, Signature};

/// The number of executions.
const RUNS: u32 = 240;
/// The maximum number of steps per execution.
const STEPS: u32 = 3_000;
/// The maximum number of samples per function, in total and per execution.
const KEPT: usize = 400;
const KEPT_PER_RUN: usize = 40;
/// The memory limit of an execution, in bytes.
const MAX_BYTES: usize = 1 << 20;

/// One call, as values of the formals in its [`Signature`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Activation {
    /// The values on entry.
    pub before: Vec<i128>,
    /// The values on return; `None` if the execution ended first.
    pub after: Option<Vec<i128>>,
}

/// The sampled calls of each function.
pub type Activations = BTreeMap<FuncId, Vec<Activation>>;

/// Samples the calls of all functions in `signatures`.
///
/// # Errors
/// If the budget runs out.
pub fn sample_calls(
    cx: &Cx,
    program: &Program,
    targets: &BTreeSet<NodeId>,
    signatures: &BTreeMap<FuncId, Signature>,
) -> Result<Activations, Stop> {
    let mut found: Activations = signatures.keys().map(|&func| (func, Vec::new())).collect();
    let mut ends: BTreeMap<NodeId, (FuncId, bool)> = BTreeMap::new();
    for &func in signatures.keys() {
        let body = program.func(func).body.expect("recursive functions have bodies");
        ends.extend([(body.exit, (func, false)), (body.entry, (func, true))]);
    }
    let pauses = ends.keys().copied().collect();
    let Some(mut sampler) = Sampler::new(program, targets, &pauses, MAX_BYTES) else {
        return Ok(found);
    };
    for _ in 0..RUNS {
        let observe = |machine: &Interpreter, formals: &[Formal]| -> Vec<i128> {
            formals
                .iter()
                .map(|formal| machine.variable(program, formal.var).unwrap_or(0))
                .collect()
        };
        let mut open: Vec<(FuncId, Vec<i128>)> = Vec::new();
        let mut kept: BTreeMap<FuncId, usize> = BTreeMap::new();
        let mut keep = |func: FuncId, activation: Activation| {
            let (list, kept) = (found.entry(func).or_default(), kept.entry(func).or_default());
            if *kept < KEPT_PER_RUN && list.len() < KEPT && !list.contains(&activation) {
                *kept += 1;
                list.push(activation);
            }
        };
        sampler.run(cx, STEPS, 0, |machine, node| {
            let Some(&(func, enters)) = ends.get(&node) else { return };
            if enters {
                open.push((func, observe(machine, &signatures[&func].before)));
            } else if let Some((_, before)) = open.pop().filter(|call| call.0 == func) {
                let after = Some(observe(machine, &signatures[&func].after));
                keep(func, Activation { before, after });
            }
        })?;
        // Unfinished calls, outermost first: those differ most from the completed ones.
        for (func, before) in open {
            keep(func, Activation { before, after: None });
        }
    }
    Ok(found)
}
