// SPDX-License-Identifier: Apache-2.0
//! Solves for the inputs that fail a check or take a branch along the path of a test case.
//!
//! One run is followed symbolically in the bytes of its input. At each open check, a SAT solver is asked
//! for bytes that stay on the path and fail the check, as in ZESTI (Marinescu and Cadar, 2012). At each
//! branch whose other side no run has covered, it is asked for bytes that take that side, as in SAGE
//! (Godefroid, Levin and Molnar, 2008).
//!
//! A length that only bounds a loop fails no check on the same path. So the *fields* of the input, the
//! groups of bytes on which a branch depends, are also set to extreme values without the solver (Ganesh, Leek
//! and Rinard, BuzzFuzz, 2009, section 3).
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
//! let (is_open, is_covered) = (Box::new(|_| true), Box::new(|_| true));
//! let targets = Targets { is_open, is_covered, preferred: Default::default() };
//! let candidates = Explorer::default().explore(&mut process, &case, 1_000, targets);
//! assert!(candidates.into_iter().any(|it| process.run(&it.apply(&case).into(), 1_000) == Ending::Failed));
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
use std::iter::repeat;
use std::rc::Rc;

use cfa::Span;
use cfa_vm::Counter;
use concrete_libc::Process;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::Solver;
use steps::{Cost, Deadline, Steps};
use test_case::{Part, TestCase};

use crate::path::{Aim, Change};
use crate::shadow::Shadow;

/// An instruction of a test case in the concrete world, or as much work of its library.
pub const INSTRUCTION_COST: Cost = Cost::new(2);

/// The factor by which concolic execution of an instruction is slower than concrete execution.
const SLOWDOWN: u64 = 15;
/// The most work of the solver for one path.
const SOLVING_STEPS: Steps = Steps::mega(60);
/// How often the solver tries to fail one check or to enter one block, over all paths.
const MAX_ATTEMPTS: u32 = 6;
/// For how many input fields (groups of bytes on which a branch depends) extreme values are tried,
/// per branch and over all paths.
const MAX_FIELDS_PER_BRANCH: u32 = 3;
/// The number of queries after which the solver is replaced, since the cost of a query grows with
/// all variables in the solver.
const QUERIES_PER_SOLVER: usize = 40;

/// Predicates that tell which checks and blocks are worth a solver query.
pub struct Targets {
    /// Whether an operation has an open check.
    pub is_open: Box<dyn Fn(Span) -> bool>,
    /// Whether some run has entered a block.
    pub is_covered: Box<dyn Fn(Counter) -> bool>,
    /// The targets that are tried first.
    pub preferred: Preferred,
}

/// The targets that matter most, such as those of a change.
#[derive(Default)]
pub struct Preferred {
    /// The operations whose checks are to fail.
    pub operations: FxHashSet<Span>,
    /// The blocks that are to be entered.
    pub blocks: FxHashSet<Counter>,
}

impl Preferred {
    fn contains(&self, aim: Aim) -> bool {
        match aim {
            Aim::Fail(operation) => self.operations.contains(&operation),
            Aim::Enter(block) => self.blocks.contains(&block),
            Aim::Match { .. } => false,
        }
    }
}

/// New values for a few bytes of a test case.
pub struct Candidate {
    changes: Vec<(Part, Change)>,
    /// Whether one more byte of a string matches. The changed test case is then worth exploring even
    /// if it covers nothing new.
    pub extends_match: bool,
}

impl Candidate {
    /// The part of each changed byte.
    pub fn parts(&self) -> impl Iterator<Item = &Part> {
        self.changes.iter().map(|(part, _)| part)
    }

    /// A copy of the explored test case with the new values.
    pub fn apply(&self, case: &TestCase) -> TestCase {
        let mut changed = case.clone();
        for changes in self.changes.chunk_by(|(one, _), (other, _)| one == other) {
            let part = &changes[0].0;
            let Some(mut bytes) = changed.part(part).map(|bytes| bytes.to_vec()) else { continue };
            for &(_, Change { offset, byte, .. }) in changes {
                if (changed.fixed_prefix(part)..bytes.len()).contains(&offset) {
                    bytes[offset] = byte;
                }
            }
            changed = changed.with_part(part, &bytes);
        }
        changed
    }
}

/// The concolic executor: follows the runs of test cases, and solves for inputs that fail a check
/// or enter a new block. Attempts are counted across runs, to limit repeated queries.
#[derive(Default)]
pub struct Explorer {
    attempts: FxHashMap<Aim, u32>,
    /// For each branch, the number of input fields for which extreme values have been tried.
    tried_fields: FxHashMap<Counter, u32>,
    /// The number of queries so far.
    pub queries: u64,
}

impl Explorer {
    /// Runs `case` concolically for at most `max_work` instructions. Returns changes of its bytes
    /// that may fail an open check or enter an uncovered block, as `targets` defines them.
    pub fn explore(
        &mut self,
        process: &mut Process,
        case: &Rc<TestCase>,
        max_work: u64,
        mut targets: Targets,
    ) -> Vec<Candidate> {
        let preferred = std::mem::take(&mut targets.preferred);
        let shadow = Rc::new(RefCell::new(Shadow::new(targets)));
        process.run_with(shadow.clone(), case, max_work);
        steps::charge(INSTRUCTION_COST, (process.work().min(max_work) * SLOWDOWN) as usize);

        let mut path = std::mem::take(&mut shadow.borrow_mut().path);
        let mut goals = std::mem::take(&mut path.goals);
        let attempts = |aim| self.attempts.get(&aim).copied().unwrap_or(0);
        let is_match = |aim| matches!(aim, Aim::Match { .. });
        goals.retain(|it| attempts(it.aim) < if is_match(it.aim) { 1 } else { MAX_ATTEMPTS });
        goals.sort_by_key(|goal| {
            (!preferred.contains(goal.aim), is_match(goal.aim), attempts(goal.aim))
        });

        let (deadline, mut candidates) = (Deadline::after(SOLVING_STEPS), Vec::new());
        for batch in goals.chunks(QUERIES_PER_SOLVER).take_while(|_| !deadline.is_over()) {
            let mut solver = Solver::default();
            for goal in batch.iter().take_while(|_| !deadline.is_over()) {
                *self.attempts.entry(goal.aim).or_default() += 1;
                self.queries += 1;
                candidates.extend(path.solve(&mut solver, goal).map(|it| (it, is_match(goal.aim))));
            }
        }
        // A slow program gets to run only the first candidates, and large values fail the most checks.
        let (mut all_ones, mut others) = (Vec::new(), Vec::new());
        for field in &path.fields {
            let tried = self.tried_fields.entry(field.branch).or_default();
            if *tried < MAX_FIELDS_PER_BRANCH {
                *tried += 1;
                all_ones.push(path.all_ones(field));
                others.extend(path.other_extremes(field));
            }
        }
        let [all_ones, others] = [all_ones, others].map(|it| it.into_iter().zip(repeat(false)));
        let candidates = all_ones.interleave(candidates).chain(others);

        let parts = &process.observations().inputs;
        let with_part = |change: Change| (parts[change.input.index()].clone(), change);
        let candidate = |(changes, extends_match): (Vec<Change>, bool)| Candidate {
            changes: changes.into_iter().map(with_part).collect(),
            extends_match,
        };
        candidates.filter(|(changes, _)| !changes.is_empty()).map(candidate).collect()
    }
}
