// SPDX-License-Identifier: Apache-2.0
//! The clauses of contracts in a text, and the rules that they must follow.

use c_syntax::error::ParseError;
use c_syntax::tokens::Token;

use crate::tokens::{self, Tokens};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Requires,
    Ensures,
    Assigns,
    Frees,
    Invariant,
    Decreases,
}

const KEYWORDS: [(&str, Kind); 6] = [
    ("__CPROVER_requires", Kind::Requires),
    ("__CPROVER_ensures", Kind::Ensures),
    ("__CPROVER_assigns", Kind::Assigns),
    ("__CPROVER_frees", Kind::Frees),
    ("__CPROVER_loop_invariant", Kind::Invariant),
    ("__CPROVER_decreases", Kind::Decreases),
];

pub(crate) const RESULT: &str = "__CPROVER_return_value";
pub(crate) const OBEYS: &str = "__CPROVER_obeys_contract";
pub(crate) const OLD: &str = "__CPROVER_old";
pub(crate) const LOOP_ENTRY: &str = "__CPROVER_loop_entry";

/// The names that only one kind of clause may use, and how that is called.
const RESTRICTED: [(&str, Kind, &str); 4] = [
    ("__CPROVER_was_freed", Kind::Ensures, "a postcondition"),
    (RESULT, Kind::Ensures, "a postcondition"),
    (OLD, Kind::Ensures, "a postcondition"),
    (LOOP_ENTRY, Kind::Invariant, "a loop invariant"),
];

/// The predicates, with their numbers of arguments.
const ARITIES: [(&str, usize); 8] = [
    (OBEYS, 2),
    (OLD, 1),
    (LOOP_ENTRY, 1),
    ("__CPROVER_is_fresh", 2),
    ("__CPROVER_pointer_equals", 2),
    ("__CPROVER_pointer_in_range_dfcc", 3),
    ("__CPROVER_is_freeable", 1),
    ("__CPROVER_was_freed", 1),
];

pub(crate) const ASSIGNMENTS: [&str; 13] =
    ["=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<=", ">>=", "++", "--"];

#[derive(Clone, Debug)]
pub(crate) struct Clause<'t> {
    pub(crate) kind: Kind,
    /// From its keyword to its closing parenthesis.
    pub(crate) tokens: Vec<Token<'t>>,
}

impl<'t> Clause<'t> {
    pub(crate) fn operand(&self) -> &Tokens<'t> {
        &self.tokens[2..self.tokens.len() - 1]
    }
}

/// The clauses of one function or loop.
#[derive(Clone, Debug)]
pub(crate) struct Group<'t> {
    /// Empty only for a function without a contract.
    pub(crate) clauses: Vec<Clause<'t>>,
    pub(crate) is_in_function: bool,
}

impl<'t> Group<'t> {
    pub(crate) fn start(&self) -> usize {
        self.clauses[0].tokens[0].start
    }

    /// The contracts that function pointers are said to obey.
    pub(crate) fn obeyed(&self) -> impl Iterator<Item = &'t str> {
        self.clauses.iter().map(Clause::operand).flat_map(|operand| {
            (0..operand.len()).filter(|&at| operand[at].text == OBEYS).filter_map(|at| {
                let (_, arguments) =
                    tokens::as_call(&operand[at..=tokens::closing(operand, at + 1)?])?;
                contract_name(arguments[1])
            })
        })
    }

    pub(crate) fn of(&self, kind: Kind) -> impl Iterator<Item = &Clause<'t>> {
        self.clauses.iter().filter(move |clause| clause.kind == kind)
    }
}

pub(crate) fn error(
    token: &Token<'_>,
    construct: impl Into<String>,
    remedy: &'static str,
) -> ParseError {
    ParseError::new(token.start as u32, construct.into(), remedy)
}

pub(crate) fn may_occur(text: &str) -> bool {
    text.contains("__CPROVER_") && KEYWORDS.iter().any(|(keyword, _)| text.contains(keyword))
}

/// The groups of a text, in its order.
pub(crate) fn find(text: &str) -> Result<Vec<Group<'_>>, ParseError> {
    let tokens = if may_occur(text) { tokens::tokenize(text) } else { Vec::new() };
    let (mut groups, mut brackets) = (Vec::<Group<'_>>::new(), Vec::new());
    let (mut at, mut end_of_last) = (0, None);
    while let Some(token) = tokens.get(at) {
        let Some(&(_, kind)) = KEYWORDS.iter().find(|(keyword, _)| *keyword == token.text) else {
            match tokens::nesting(token) {
                1 => brackets.push(token.text),
                -1 => _ = brackets.pop(),
                _ => {}
            }
            at += 1;
            continue;
        };
        let is_opened = tokens.get(at + 1).is_some_and(|next| next.text == "(");
        let Some(close) = is_opened.then(|| tokens::closing(&tokens, at + 1)).flatten() else {
            return Err(error(
                token,
                format!("{} without its operand", token.text),
                "put that in parentheses",
            ));
        };
        if end_of_last != Some(at) {
            groups.push(Group { clauses: Vec::new(), is_in_function: brackets.contains(&"{") });
        }
        let group = groups.last_mut().expect("there is one");
        let clause = Clause { kind, tokens: tokens[at..=close].to_vec() };
        if brackets.last().is_some_and(|&bracket| bracket != "{") {
            return Err(error(token, "a contract within a declarator", "attach it to a function"));
        }
        validate(&clause, group)?;
        group.clauses.push(clause);
        at = close + 1;
        end_of_last = Some(at);
    }
    Ok(groups)
}

/// Checks a clause that is to be added to a group.
fn validate(clause: &Clause<'_>, group: &Group<'_>) -> Result<(), ParseError> {
    let (keyword, operand) = (&clause.tokens[0], clause.operand());
    let is_for_loop = matches!(clause.kind, Kind::Invariant | Kind::Decreases);
    if clause.kind != Kind::Assigns && is_for_loop != group.is_in_function {
        let remedy = if is_for_loop {
            "put it before the body of a loop"
        } else {
            "put it after the parameters of a function at file scope"
        };
        return Err(error(keyword, format!("{} in this place", keyword.text), remedy));
    }
    if clause.kind == Kind::Decreases && group.of(Kind::Decreases).next().is_some() {
        return Err(error(
            keyword,
            "a second __CPROVER_decreases",
            "list all terms in one, separated by commas",
        ));
    }
    if !matches!(clause.kind, Kind::Assigns | Kind::Frees)
        && (operand.is_empty() || tokens::find(operand, ";").is_some())
    {
        return Err(error(
            keyword,
            format!("{} without an expression", keyword.text),
            "give it one",
        ));
    }
    for (at, token) in operand.iter().enumerate() {
        if ASSIGNMENTS.contains(&token.text) && !is_in_block(operand, at) {
            return Err(error(token, "a side effect in a contract", "remove it"));
        }
        if let Some((name, _, place)) =
            RESTRICTED.iter().find(|it| it.0 == token.text && it.1 != clause.kind)
        {
            return Err(error(token, format!("{name} outside of {place}"), "remove it"));
        }
        if let Some((name, count)) = ARITIES.iter().find(|it| it.0 == token.text) {
            let close = operand.get(at + 1).and_then(|_| tokens::closing(operand, at + 1));
            let call = close.and_then(|close| tokens::as_call(&operand[at..=close]));
            let Some((_, arguments)) = call.filter(|(_, arguments)| arguments.len() == *count)
            else {
                return Err(error(
                    token,
                    format!("{name} without exactly {count} arguments"),
                    "correct the call",
                ));
            };
            if *name == OBEYS && contract_name(arguments[1]).is_none() {
                return Err(error(
                    token,
                    format!("{name} without a contract"),
                    "name a function that has one",
                ));
            }
        }
    }
    Ok(())
}

/// The function that the second argument of `obeys_contract` names.
pub(crate) fn contract_name<'t>(argument: &Tokens<'t>) -> Option<&'t str> {
    match tokens::bare(argument) {
        [name] | [Token { text: "&", .. }, name] if tokens::is_identifier(name) => Some(name.text),
        _ => None,
    }
}

/// Whether a token lies in a statement expression, which may have variables of its own.
fn is_in_block(tokens: &Tokens<'_>, at: usize) -> bool {
    let opens = (1..at).filter(|&it| tokens[it].text == "{" && tokens[it - 1].text == "(");
    opens.into_iter().any(|open| tokens::closing(tokens, open) > Some(at))
}

/// The text with blanks for the clauses.
pub(crate) fn removed(text: &str, groups: &[Group<'_>]) -> String {
    let mut text = text.to_owned();
    for token in groups.iter().flat_map(|group| &group.clauses).flat_map(|clause| &clause.tokens) {
        text.replace_range(token.start..tokens::end(token), &" ".repeat(token.text.len()));
    }
    text
}
