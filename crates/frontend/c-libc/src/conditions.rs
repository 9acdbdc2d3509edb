// SPDX-License-Identifier: Apache-2.0
//! Models that hold only for some calls, and lines of models that only some programs need.
//!
//! A line of a model may start with a condition:
//!
//! ```c
//! IF_USED(ungetc) if (__has_pushback(stream)) return __take_pushback();
//! ```
//!
//! It is left out unless the program names one of the listed functions or variables, so that other
//! programs pay neither for it nor for the helpers that it calls. `ANY_WITHOUT_MODEL` in the list stands
//! for the functions without a model that may read or move a stream, and `ANY_FORK` for those whose
//! entries say `changes process`. `ASSIGNED_STREAM` holds if the program may assign `stdin`, `stdout` or
//! `stderr`, `ASSIGNED_OPTIND` likewise, `ENCODED_STREAM` if a mode of `fopen` may contain `ccs=`, and
//! `W_OPTION` if an option string of `getopt_long` may contain `W;`. `OWN_BUFFER` holds if the program may
//! give a stream a buffer, `ANY_EXIT_HANDLER` if code may run when the process ends, and
//! `UNMODELLED_SYNCHRONISATION` if threads may wait for each other in ways that no model shows.
//! `ANY_SLEEP` stands for the functions whose entries say `sleeps`. `UNUSUAL_MAPPING` holds unless each
//! call of `mmap` evidently asks for an ordinary mapping. `DIRECTORY_NAME` holds if a literal spells a path
//! that can only name a directory. The name of a [`Fact`] stands for its functions.

use c_sema::symbols::Symbols;
use c_spec::Fact;
use c_syntax::ast::{Ast, Expr, ExprRef, Unary};
use cfa::assertions::AssertionFunction;
use cfa::plain_name;
use rustc_hash::FxHashSet;

use crate::aliases::target_of;
use crate::format::{literal_format, literal_text};
use crate::locale::is_null;
use crate::mappings::is_ordinary_mapping;
use crate::threads::hides_synchronisation;
use crate::{modelled_functions, names};

const CONDITION: &str = "IF_USED(";

/// `TIOCGWINSZ`, as the headers of Linux spell it.
const GET_WINDOW_SIZE: &str = "0x5413";

/// Whether the model of a function covers a call with these arguments. Another call is treated like
/// that of a function without a model.
pub fn model_covers(ast: &Ast<'_>, name: &str, args: &[ExprRef]) -> bool {
    match (name, args) {
        ("ioctl", &[_, request, _]) => matches!(ast.expr(request), Expr::Number(GET_WINDOW_SIZE)),
        ("ioctl", _) => false,
        ("wait3" | "wait4", &[.., usage]) => is_null(ast, usage),
        _ => true,
    }
}

/// Whether a file may pass a string that contains `part` to one of some functions, as argument `at`.
fn may_pass(ast: &Ast<'_>, functions: &[&str], at: usize, part: &[u8]) -> bool {
    !passes_only(ast, functions, |args| {
        let text = args.get(at).and_then(|&arg| literal_format(ast, arg));
        text.is_some_and(|text| !text.windows(part.len()).any(|window| window == part))
    })
}

/// Whether a file has a literal such as `"spool/"` or `"%s/."`, or passes only dots to a function
/// that removes a directory.
fn spells_directory(ast: &Ast<'_>) -> bool {
    let mut literals = ast.exprs.iter().filter_map(|(expr, _)| literal_text(expr));
    let mut removals = ast.calls_by_name().filter(|(name, _)| matches!(*name, "rmdir" | "remove"));
    literals
        .any(|text| matches!(text[..], [.., _, b'/'] | [.., b'/', b'.'] | [.., b'/', b'.', b'.']))
        || removals.any(|(_, args)| {
            let path = args.first().and_then(|&arg| literal_format(ast, arg));
            path.is_some_and(|path| path.iter().all(|byte| b"./".contains(byte)))
        })
}

/// Whether a translation unit may pass a non-null buffer to `setvbuf`, `setbuf` or `setbuffer`.
fn lends_buffer(ast: &Ast<'_>) -> bool {
    !passes_only(ast, Fact::SetsBuffer.functions(), |args| {
        args.get(1).is_some_and(|&buffer| is_null(ast, buffer))
    })
}

/// Whether every mention of one of `functions` in a translation unit is a direct call whose
/// arguments satisfy `test`.
fn passes_only(ast: &Ast<'_>, functions: &[&str], test: impl Fn(&[ExprRef]) -> bool) -> bool {
    let is_listed = |name: &str| functions.contains(&target_of(name));
    let mentions =
        ast.exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Ident(name) if is_listed(name)));
    let passing = ast.calls_by_name().filter(|(name, args)| is_listed(name) && test(args));
    mentions.count() <= passing.count()
}

/// Whether a file assigns one of some variables, or takes its address.
pub(crate) fn assigns(ast: &Ast<'_>, variables: &[&str]) -> bool {
    ast.exprs.iter().any(|(expr, _)| match expr {
        Expr::Assign(_, target, _)
        | Expr::Update { target, .. }
        | Expr::Unary(Unary::AddrOf, target) => {
            matches!(ast.expr(*target), Expr::Ident(name) if variables.contains(name))
        }
        _ => false,
    })
}

/// Whether the library's specification entry for `function` has a `sleeps` clause.
fn sleeps(function: &str) -> bool {
    let mut clauses = c_spec::library::entry(function).into_iter().flat_map(|it| &it.clauses);
    clauses.any(|clause| matches!(clause, c_spec::Clause::Sleeps(_)))
}

/// The external names that a program uses.
pub(crate) struct Uses<'a> {
    /// The external names, and the names of the conditions that hold for the program's text, such
    /// as `W_OPTION`.
    names: FxHashSet<&'a str>,
    /// The used external names that are functions.
    functions: Vec<&'a str>,
    /// Whether one of the used functions may return in a new process.
    forks: bool,
}

impl<'a> Uses<'a> {
    /// Collects the external names that a program uses. `called` has the functions that the program
    /// needs and does not define; library functions may be missing there if their results are
    /// discarded.
    pub(crate) fn new(asts: &[Ast<'a>], symbols: &Symbols<'_>, called: &[&'a str]) -> Self {
        let mut names = FxHashSet::default();
        for (expr, _) in asts.iter().flat_map(|ast| &ast.exprs) {
            if let Expr::Ident(name) = *expr {
                names.extend([plain_name(name), target_of(name)]);
            }
        }
        names.retain(|name| !symbols.defines(name));
        let is_function = |name: &&str| called.contains(name) || names::is_function(name);
        let functions = names.iter().copied().filter(is_function).collect();
        for ast in asts {
            names.extend(assigns(ast, &["stdin", "stdout", "stderr"]).then_some("ASSIGNED_STREAM"));
            names.extend(assigns(ast, &["optind"]).then_some("ASSIGNED_OPTIND"));
            let opening = Fact::TakesStreamMode.functions();
            names.extend(may_pass(ast, opening, 1, b"ccs=").then_some("ENCODED_STREAM"));
            names.extend(may_pass(ast, &["getopt_long"], 2, b"W;").then_some("W_OPTION"));
            let mapping = Fact::CreatesMapping.functions();
            let is_ordinary = passes_only(ast, mapping, |args| is_ordinary_mapping(ast, args));
            names.extend((!is_ordinary).then_some("UNUSUAL_MAPPING"));
            names.extend(spells_directory(ast).then_some("DIRECTORY_NAME"));
            names.extend(lends_buffer(ast).then_some("OWN_BUFFER"));
            names.extend(ast.hooks.iter().any(|(_, it)| it.at_exit).then_some("ANY_EXIT_HANDLER"));
        }
        Self { names, functions, forks: called.contains(&names::MAY_BECOME_CHILD) }
    }

    /// Specialises the C text of a model to the program. A line with a condition is kept, without
    /// the condition, only if the program uses one of the names that the condition lists. Returns
    /// `None` if no line has a condition.
    pub(crate) fn specialise(&self, definition: &str) -> Option<String> {
        if !definition.contains(CONDITION) {
            return None;
        }
        let mut lines = Vec::new();
        for line in definition.lines() {
            let Some((indent, rest)) = line.split_once(CONDITION) else {
                lines.push(line.to_owned());
                continue;
            };
            let (listed, code) = rest.split_once(") ").expect("code follows a condition");
            if listed.split(' ').any(|name| self.contains(name)) {
                lines.push(format!("{indent}{code}"));
            }
        }
        Some(lines.join("\n"))
    }

    /// Whether the program uses an external name, or meets the condition of that name.
    pub(crate) fn contains(&self, name: &str) -> bool {
        match name {
            "ANY_WITHOUT_MODEL" => self.lacks_model(),
            "ANY_SLEEP" => self.functions.iter().any(|name| sleeps(name)),
            "ANY_FORK" => self.forks,
            "ANY_EXIT_HANDLER"
                if ["atexit", "on_exit"].iter().any(|it| self.names.contains(it)) =>
            {
                true
            }
            "UNMODELLED_SYNCHRONISATION" => {
                self.functions.iter().any(|name| hides_synchronisation(name))
            }
            _ => match Fact::named(name) {
                Some(fact) => fact.functions().iter().any(|function| self.names.contains(function)),
                None => self.names.contains(name),
            },
        }
    }

    fn lacks_model(&self) -> bool {
        let modelled = modelled_functions();
        self.functions.iter().any(|&name| {
            !(modelled.contains(name)
                || Fact::KeepsStreamPositions.holds_for(name)
                || Fact::NeverReturns.holds_for(name)
                || AssertionFunction::named(name).is_some()
                || name.starts_with("__VERIFIER_"))
        })
    }
}
