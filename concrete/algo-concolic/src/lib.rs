// SPDX-License-Identifier: Apache-2.0
//! Solves for the inputs that fail a check or take a branch along the path of a test case.
//!
//! One run is followed symbolically in the bytes of its input. At each open check, a SAT solver is asked
//! for bytes that stay on the path and fail the check, as in ZESTI (Marinescu and Cadar, 2012). At each
//! branch whose other side no run has covered, it is asked for bytes that take that side, as in SAGE
//! (Godefroid, Levin and Molnar, 2008).
//!
//! The answers are only candidates, which the caller runs. So the analysis may be imprecise, as QSYM is (Yun
//! et al., 2018, section 3): it takes the results of most library functions as constants, and a value that
//! depends on many bytes too. The latter repairs checksums, since the stored sum then has to equal a constant.
//!
//! ```
//! use std::rc::Rc;
//!
//! use algo_concolic::{Explorer, Targets};
//! use concrete_libc::{Ending, Process};
//! use test_case::TestCase;
//!
//! let text = "int getchar(void);
//!     int main(void) { int first = getchar(); return 1000 / (first * 3 + getchar() - 500); }";
//! let executable = cfa_c::load_executable(text, concrete_libc::provides)?;
//! let code = cfa_vm::Code::new(executable.into(), &|_, _| false);
//! let mut process = Process::new(code.into(), Default::default()).unwrap();
//! let case = Rc::new(TestCase { input: b"ab"[..].into(), ..TestCase::default() });
//!
//! let targets = Targets { is_open: Box::new(|_| true), is_covered: Box::new(|_| true) };
//! let candidates = Explorer::default().explore(&mut process, &case, targets);
//! assert!(candidates.into_iter().any(|case| process.run(&case.into(), 1_000) == Ending::Failed));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `path` | symbolic values, the path condition, and the goals along it |
//! | `shadow` | follows the instructions of a run |

mod path;
mod shadow;

use std::cell::RefCell;
use std::rc::Rc;

use cfa::Span;
use cfa_vm::Counter;
use concrete_libc::Process;
use rustc_hash::FxHashMap;
use sat_circuit::Solver;
use steps::{Cost, Deadline, Steps};
use test_case::TestCase;

use crate::path::Aim;
use crate::shadow::Shadow;

/// The most instructions of a run that are followed, and how much slower than others they are.
const MAX_WORK: u64 = 1_000_000;
const SLOWDOWN: u64 = 15;
/// The most work of the solver for one path.
const SOLVING_STEPS: Steps = Steps::mega(60);
/// How often one aim is tried, on all paths together.
const MAX_ATTEMPTS: u32 = 6;
/// The queries after which a solver is replaced, since each pays for all its variables.
const QUERIES_PER_SOLVER: usize = 40;

/// What is worth a query.
pub struct Targets {
    /// Whether an operation has an open check.
    pub is_open: Box<dyn Fn(Span) -> bool>,
    /// Whether some run has entered a block.
    pub is_covered: Box<dyn Fn(Counter) -> bool>,
}

/// Explores the neighbourhood of paths, and remembers what it has tried.
#[derive(Default)]
pub struct Explorer {
    attempts: FxHashMap<Aim, u32>,
    /// The number of queries so far.
    pub queries: u64,
}

impl Explorer {
    /// Test cases that differ from `case` in a few bytes, and that probably reach a target.
    pub fn explore(
        &mut self,
        process: &mut Process,
        case: &Rc<TestCase>,
        targets: Targets,
    ) -> Vec<TestCase> {
        let shadow = Rc::new(RefCell::new(Shadow::new(targets)));
        process.trace(Some(shadow.clone()));
        process.run(case, MAX_WORK);
        process.trace(None);
        steps::charge(
            Cost::CONCRETE_INSTRUCTION,
            (process.work().min(MAX_WORK) * SLOWDOWN) as usize,
        );

        let mut path = std::mem::take(&mut shadow.borrow_mut().path);
        let mut goals = std::mem::take(&mut path.goals);
        let attempts = |aim| self.attempts.get(&aim).copied().unwrap_or(0);
        goals.retain(|goal| attempts(goal.aim) < MAX_ATTEMPTS);
        goals.sort_by_key(|goal| attempts(goal.aim));

        let (deadline, mut candidates) = (Deadline::after(SOLVING_STEPS), Vec::new());
        for batch in goals.chunks(QUERIES_PER_SOLVER).take_while(|_| !deadline.is_over()) {
            let mut solver = Solver::default();
            for goal in batch.iter().take_while(|_| !deadline.is_over()) {
                *self.attempts.entry(goal.aim).or_default() += 1;
                self.queries += 1;
                let Some(changes) = path.solve(&mut solver, goal) else { continue };
                let mut candidate = TestCase::clone(case);
                for (input, offset, byte) in changes {
                    let part = &process.observations().inputs[input.index()];
                    let mut bytes = candidate.part(part).map_or(Vec::new(), |bytes| bytes.to_vec());
                    if offset >= candidate.fixed_prefix(part) && offset < bytes.len() {
                        bytes[offset] = byte;
                        candidate = candidate.with_part(part, &bytes);
                    }
                }
                candidates.push(candidate);
            }
        }
        candidates
    }
}
