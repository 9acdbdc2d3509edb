// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction as C code, for loops that move pointers, write to memory or call functions.
//!
//! A loop is described by its frame, which is computed, and by an invariant, which is guessed. The
//! other verifier checks the guesses, so a wrong one costs a proof, not soundness. A contract gets only
//! guesses that have been proved on a replacement.
//!
//! | Module | Role |
//! |---|---|
//! | `code`, `functions` | the edges of skipped iterations |
//! | `obstacles`, `opaque_calls` | effects that no edge shows, and the calls that have them |
//! | `frame`, `stores` | what these edges write; the stores whose ranges are guessed |
//! | `labels`, `interference` | jumps into the loop; threads and handlers that run beside it |
//! | `guesses`, `proposals` | the invariant: guesses from the steps of the loop; candidates from `cpa-verify` |
//! | `marks` | the stores of terminators, which invariants may refer to |
//! | `names`, `conditions` | C for places and for guesses |
//! | `replacement`, `contract` | one arbitrary iteration in place of the loop; or an annotation |
//! | `callees` | the frames of called functions, for ACSL |

mod callees;
mod code;
mod conditions;
mod contract;
mod frame;
mod functions;
mod guesses;
mod interference;
mod labels;
pub(super) mod marks;
mod names;
mod obstacles;
mod opaque_calls;
pub(crate) mod proposals;
mod replacement;
mod stores;

use std::collections::BTreeSet;

use c_sema::SemanticModel;
use c_syntax::ast::Ast;
use cfa::{Fault, LoopSite, Program};
use cfa_passes::iteration::{Hints, Writes};

use self::code::Code;
use self::conditions::Conditions;
use self::frame::Frame;
use self::functions::Functions;
use self::interference::Interference;
use self::names::Names;
use self::proposals::Proposal;
use crate::builder::Builder;
use crate::context::Site;
use crate::effects::Facts;
use crate::emit::{self, Library, Template};
use crate::strategy::memory::invariant::Invariant;
use crate::strategy::memory::iteration::Iteration;

/// The language in which memory abstraction is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Dialect {
    /// C with the built-in functions of CBMC, which `cpa-verify` knows too.
    Cbmc,
    /// C with the built-in functions of SV-COMP. They cannot name the whole object of a pointer, so
    /// fewer loops qualify.
    Competition,
    /// A loop contract of CBMC. The loop stays.
    CbmcContract,
    /// A loop annotation in ACSL. The loop stays.
    Acsl,
}

/// Which guesses make up the emitted invariants.
#[derive(Clone, Debug)]
pub enum Guesses {
    /// The guesses that are rarely wrong.
    Reliable,
    /// Every guess.
    All,
    /// The given guesses.
    Only(BTreeSet<GuessId>),
    /// The given guesses, each with a check of its own, which is its [`GuessId::refutation`].
    OnTrial(BTreeSet<GuessId>),
}

/// Identifies a guess at an emitted invariant, in any [`Dialect`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct GuessId {
    site: usize,
    index: usize,
    /// Whether to keep it even if a proof here can do without. CBMC demands that compared pointers
    /// are in bounds, and its offsets wrap around sooner.
    pub is_basic: bool,
    /// Whether it comes from [`crate::Loops::with_proposals`]. Nothing then keeps its evaluation from
    /// failing a check.
    pub is_proposed: bool,
}

impl GuessId {
    /// The function that reports a wrong guess of [`Guesses::OnTrial`].
    pub const REFUTATION: &str = "la_refuted";

    /// The text of the call that is reachable if the guess is not inductive. With [`Guesses::OnTrial`],
    /// each statement that evaluates a proposed guess has this text between the guess and its `;`.
    pub fn refutation(self) -> String {
        format!("{}({},{})", Self::REFUTATION, self.site, self.index)
    }
}

/// `size_t`, without a header.
const SIZE: &str = "__typeof__(sizeof 0)";

/// For each loop of the program, the C code of its memory abstraction, or the reason why that
/// strategy does not apply. If it `tests_contracts`, a replacement has the frame of the loop's contract,
/// and checks its invariant where a contract must hold: at the entry, and after any iteration.
pub(crate) fn templates(
    facts: &Facts<'_>,
    dialect: Dialect,
    tests_contracts: bool,
    wanted: &Guesses,
    proposals: &[Vec<Proposal>],
    library: &Library,
) -> Vec<Result<Template, String>> {
    let program = facts.program;
    let cfa::CheckedModule { module, replay_graph, .. } = &*program.checked;
    let (trees, unparsed) = (syntax_trees(program), Ast::default());
    let model = semantic_model(program, &trees, &unparsed);
    let invariants = cpa_core::Invariants::new();
    let hints = Hints { arrays: program.loop_sites.arrays.clone(), ..Hints::default() };
    let mut writes = Writes::new(module, replay_graph, &hints).with_simple_bases();
    let functions = Functions::new(facts);
    let interference = Interference::of(facts, &functions);
    let template = |(index, statement): (usize, &LoopSite)| {
        if !program.is_exact {
            return Err("the program has been transformed".to_owned());
        }
        let file = statement.span.file as usize;
        let ast = trees[file].as_ref().ok_or("a function of the file cannot be parsed")?;
        labels::check(program, statement, ast)?;
        let site = Site::with_labels(facts, statement, &invariants)?;
        emit::check_text(&site)?;
        if program.options.faults.contains(&Fault::UninitializedRead) {
            return Err("initialisation is checked".to_owned());
        }
        if !ast.cleanups.is_empty() {
            return Err("the file has cleanup functions".to_owned());
        }
        let unit = model.unit(file, ast);
        let mut code = Code::of(&site, unit, &functions)?;
        // The other verifier checks the frame of a contract.
        if matches!(dialect, Dialect::Cbmc | Dialect::Competition) && !tests_contracts {
            code.exclude_opaque_calls(unit)?;
        }
        let stores = stores::checkable(&code, unit, &mut writes);
        let frame = Frame::of(&code, &stores)?;
        if let Some(interference) = &interference {
            interference.check(&mut code, &frame)?;
        }
        let names = Names::new(&site, unit, &frame, dialect);

        let builder = Builder::new(&site);
        let iteration = Iteration::of(&builder);
        let hidden = guesses::changed_unseen(&iteration, &frame);
        let invariant = Invariant::new(&builder, &iteration, &hidden);
        let conditions =
            Conditions::new(&code, &names, &invariant, library.knows_terminators(file));
        let conjuncts =
            conditions.conjuncts(index, wanted, proposals.get(index).map_or(&[], Vec::as_slice));
        match dialect {
            Dialect::Cbmc | Dialect::Competition => {
                replacement::print(&code, &stores, &conditions, &conjuncts, wanted, tests_contracts)
            }
            Dialect::CbmcContract | Dialect::Acsl => contract::print(&code, &names, &conjuncts),
        }
    };
    program.loop_sites.sites.iter().enumerate().map(template).collect()
}

/// The syntax tree of each of the user's files; `None` if the file cannot be parsed.
fn syntax_trees(program: &Program) -> Vec<Option<Ast<'_>>> {
    let sources = &program.checked.sources[..program.checked.module.library];
    sources.iter().map(|source| c_syntax::parse(&source.text).ok()).collect()
}

/// The model that resolves names and evaluates constants. The types are those of the module.
/// `unparsed` stands for each missing tree.
fn semantic_model<'a>(
    program: &'a Program,
    trees: &'a [Option<Ast<'a>>],
    unparsed: &'a Ast<'a>,
) -> SemanticModel<'a> {
    let mut model = SemanticModel::new(&program.options);
    for (ast, source) in trees.iter().zip(&program.checked.sources) {
        model.add(ast.as_ref().unwrap_or(unparsed), &source.text);
    }
    model
}
