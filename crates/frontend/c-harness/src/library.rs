// SPDX-License-Identifier: Apache-2.0
//! Generates the driver of a library: a `main` that calls its public functions in any order.
//!
//! For a library with `ring_new`, `ring_put` and `ring_free`, the driver is:
//!
//! ```c
//! int main(void) {
//!   struct ring *ring = ring_new();
//!   if (!ring) return 0;
//!   while (cpa_nondet_bool()) {
//!     char c = cpa_nondet_char();
//!     ring_put(ring, c);
//!   }
//!   ring_free(ring);
//!   return 0;
//! }
//! ```
//!
//! What the user's *answers* leave open is guessed from the source text. *Trials* then run a draft of
//! the driver, and correct the guess. No proof relies on either, since the driver is verified like any
//! other code, and [`Driver::assumptions`] states what it does. If a check fails, and a remaining guess
//! may be to blame, the user gets a [`Question`] in place of a violation.
//!
//! | Modules | Role |
//! |---|---|
//! | `interface`, `extent`, `conditions` | the public functions; the code behind them; what they assert |
//! | `effects`, `status`, `words` | what a body does; how it reports failure; what a name suggests |
//! | `documentation`, `untried` | what comments permit; the uses of the library that no driver tries |
//! | `knowledge`, `answers` | what is known beyond the source text; the contracts that state it |
//! | `execution`, `trials`, `examples` | the interface to a machine; the runs that test guesses; those of the library's tests |
//! | `handles`, `records`, `calls`, `arguments` | the types of objects; other structures; what is passed |
//! | `protocol`, `description`, `writer` | the order of calls; the same in words; the same in C |
//! | `demands` | the preconditions, to compare two versions |
//! | `questions`, `replay` | whether a guess explains a failure; one execution as a C program |

mod answers;
mod arguments;
mod calls;
mod conditions;
mod demands;
mod description;
mod documentation;
mod effects;
mod examples;
pub(crate) mod execution;
mod extent;
mod handles;
mod interface;
mod knowledge;
mod protocol;
mod questions;
mod records;
mod replay;
mod status;
mod trials;
mod untried;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use c_sema::SemanticModel;
use cfa::Span;

pub use self::answers::ANSWERS_SUFFIX;
pub use self::demands::Demands;
pub use self::documentation::Documentation;
use self::execution::{Appendix, Compiler, FailedCheck, Runner};
use self::handles::Handle;
pub use self::interface::Host;
use self::interface::Interface;
pub(crate) use self::knowledge::Answered;
use self::knowledge::Knowledge;
use self::protocol::{Library, Protocol};
use self::questions::Guesses;
pub use self::questions::{Counterexample, Question};
pub use self::replay::Event;
use self::writer::Program;
use crate::unit::Unit;
use crate::{Trees, WRITABILITY_TEST};

/// The greatest length of an array in a trial, or in an ordinary call. A failure that needs more is a question.
const USUAL_LENGTH: u32 = 65_535;

/// The start of those [assumptions](Driver::assumptions) that state the order of calls.
pub const PROTOCOL: &str = "protocol: ";

/// Which functions of a library are public.
#[derive(Clone, Copy)]
pub enum Public<'a> {
    /// The functions that are declared in the files whose names satisfy the predicate.
    DeclaredIn(&'a dyn Fn(&str) -> bool),
    /// The functions with external linkage that the units with these indices define.
    ExportedBy(&'a [usize]),
}

/// A public function that the driver does not call.
#[derive(Clone, Debug)]
pub struct LeftOut {
    /// The name of the function.
    pub function: String,
    /// A clause such as "it takes variable arguments".
    pub reason: String,
}

/// Why a library gets no driver.
#[derive(Debug)]
pub enum Refusal {
    /// None of these public functions can be called.
    NothingToCall(Vec<LeftOut>),
    /// An answer makes no sense. The text has its location, and says what to do.
    InvalidAnswer(String),
}

/// A generated driver.
pub struct Driver {
    /// The unit whose source file must precede the driver.
    pub host: Host,
    /// The code, which is to be appended to the text of that unit.
    pub appendix: Arc<Appendix>,
    /// The clauses of contracts that the driver follows.
    pub used_clauses: Vec<Span>,
    /// Phrases that tell the user the protocol and the arguments.
    pub assumptions: Vec<String>,
    /// The sizes and conditions among them.
    pub demands: Demands,
    /// The answers that would confirm all that is guessed or learnt.
    pub proposed_answers: Vec<String>,
    /// What the user must answer before a proof under this driver is a proof of the library.
    pub questions: Vec<Question>,
    /// The public functions that the driver calls.
    pub called: BTreeSet<String>,
    /// The number of lines with code of each called function, and of each function that one may call.
    pub code: BTreeMap<String, usize>,
    /// The public functions that the driver does not call.
    pub left_out: Vec<LeftOut>,
    guesses: Guesses,
}

fn with_units<T>(trees: Trees<'_>, then: impl for<'a> FnOnce(&'a [Unit<'a>]) -> T) -> T {
    // The units share one table of records, so each can look up the members of any type.
    let model = SemanticModel::of_program(trees.sources, trees.asts, trees.options);
    let units =
        trees.asts.iter().enumerate().map(|(at, ast)| Unit::new(model.unit(at, ast), trees));
    then(&Vec::from_iter(units))
}

impl Host {
    /// Chooses the unit. `None` if no function is public.
    pub fn find(trees: Trees<'_>, public: Public<'_>) -> Option<Self> {
        with_units(trees, |units| Self::among(units, public))
    }
}

impl Driver {
    /// Finds out how to call a library. The text of the `host` must end with its missing headers,
    /// `<cpa.h>` and the answers. `max_length` bounds lengths, sizes and indices.
    ///
    /// # Errors
    ///
    /// No function can be called, or an answer is invalid.
    pub fn generate(
        trees: Trees<'_>,
        public: Public<'_>,
        host: Host,
        documentation: Documentation,
        max_length: Option<u32>,
        compiler: &dyn Compiler,
    ) -> Result<Self, Refusal> {
        with_units(trees, |units| {
            let interface = &Interface::new(units, public, host.unit, documentation);
            let (answers, used_clauses) =
                answers::read(interface).map_err(Refusal::InvalidAnswer)?;
            let knowledge = learn(interface, answers, compiler);
            with_plan(interface, knowledge, max_length, false, |library, protocol, program| {
                if let Some(name) = &protocol.misplaced {
                    return Err(Refusal::InvalidAnswer(format!(
                        "the cpa_protocol with '{name}' does not start with a constructor of its object; give the calls without an object a cpa_protocol of their own"
                    )));
                }
                let left_out = [&interface.left_out[..], &protocol.left_out].concat();
                let called =
                    BTreeSet::from_iter(protocol.calls().map(|it| it.function.name.to_owned()));
                if called.is_empty() {
                    return Err(Refusal::NothingToCall(left_out));
                }
                let unanswered = questions::unanswered(library, &left_out);
                let mut proposed_answers = answers::write(protocol);
                proposed_answers
                    .extend((!unanswered.is_empty()).then(|| answers::exclusion(&unanswered)));
                Ok(Self {
                    host,
                    used_clauses,
                    assumptions: description::of(protocol, &program, max_length),
                    demands: Demands::of(protocol),
                    proposed_answers,
                    questions: questions::about_omissions(library, protocol, unanswered),
                    code: extent::of(trees, called.iter().map(String::as_str).collect()),
                    called,
                    left_out,
                    guesses: Guesses::new(protocol, program.overlaps),
                    appendix: Appendix::new(interface, program.listing).into(),
                })
            })
        })
    }

    /// The driver in the vocabulary of `<cpa.h>`, for a file.
    pub fn text(&self) -> String {
        self.appendix.text.lines().map(spelled).collect()
    }

    /// The lines of a C program without choices that does what the driver does, given the `events`
    /// of one execution.
    pub fn replay(&self, events: &[Event]) -> Vec<String> {
        replay::program(&self.appendix.listing, events)
    }

    /// What to ask if a guess may explain a `counterexample`; `None` if the library is at fault. With a
    /// `runner` of this driver, variants of the execution show what the failure depends on.
    pub fn question(
        &self,
        counterexample: &Counterexample,
        runner: Option<&mut (dyn Runner + 'static)>,
    ) -> Option<Question> {
        self.guesses.question(&self.appendix, counterexample, runner)
    }

    /// The checks that a `runner` of this driver fails only with very long arrays, with their questions.
    pub fn questions_about_long_arrays(
        &self,
        runner: &mut dyn Runner,
    ) -> Vec<(FailedCheck, Question)> {
        self.guesses.about_long_arrays(&self.appendix, runner)
    }
}

/// A `line` of a driver in the vocabulary of `<cpa.h>`, with its line break.
fn spelled(line: &str) -> String {
    if line == WRITABILITY_TEST {
        return "#ifndef __CPA_VERIFY__\n#define __CPROVER_w_ok(pointer, size) ((size) <= 1)\n#endif\n".into();
    }
    let line = line
        .replace("__VERIFIER_nondet_", "cpa_nondet_")
        .replace("__VERIFIER_assume", "cpa_assume");
    match line.strip_suffix("));").filter(|it| it.contains("cpa_assume(!!(")) {
        Some(start) => start.replacen("(!!(", "(", 1) + ");\n",
        None => line + "\n",
    }
}

/// Adds to the `given` knowledge what the runs of examples and trials show.
fn learn(interface: &Interface<'_>, mut given: Knowledge, compiler: &dyn Compiler) -> Knowledge {
    let names = Vec::from_iter(interface.functions.iter().map(|function| function.name));
    examples::learn(interface, &compiler.run_examples(&names), &mut given);
    loop {
        let learnt =
            with_plan(interface, given.clone(), None, true, |library, protocol, program| {
                trials::learn(library, protocol, program, compiler)
            });
        // The functions that have lacked a preparation have shown nothing yet.
        let is_new =
            |name: &&&str| learnt.of(name).is_preparation && !given.of(name).is_preparation;
        match names.iter().find(is_new) {
            Some(name) => given.about(name).is_preparation = true,
            None => return learnt,
        }
    }
}

/// Plans and writes a driver, without the functions whose arguments cannot be built.
fn with_plan<T>(
    interface: &Interface<'_>,
    mut knowledge: Knowledge,
    max_length: Option<u32>,
    is_trial: bool,
    then: impl for<'a> FnOnce(&Library<'a>, &Protocol<'a>, Program) -> T,
) -> T {
    loop {
        let LeftOut { function, reason } = {
            let handles = Handle::all(&interface.functions, &knowledge);
            let library =
                Library { interface, knowledge: &knowledge, handles, max_length, is_trial };
            let protocol = Protocol::plan(&library);
            match writer::write(&library, &protocol) {
                Ok(program) => return then(&library, &protocol, program),
                Err(left_out) => left_out,
            }
        };
        knowledge.about(&function).objection = Some(reason);
    }
}
