// SPDX-License-Identifier: Apache-2.0
//! `--vary`: turns a unit test into a harness for one of the functions that it calls.
//!
//! Before each call such as `parse(&query, "a%20b")`, an execution may instead make the call with some
//! bytes of the text changed, and then end. So the function runs in the state that the test has set up,
//! and the test's assertions about the original text are not applied to another one. The text keeps its
//! length, which another argument may state. It may also be that of a variable ([`named_texts`]).

mod named_texts;

use c_syntax::{Token, tokenize};
use itertools::Itertools;

use self::named_texts::{NamedText, Storage};

/// Replaces a byte of `TEXT` by each non-zero input, as far as `LITERAL` goes. A run starts with zeros, and
/// thus with the text of the test.
const CHANGES: &str = "for (unsigned __cpa_at = 0; __cpa_at + 1 < sizeof LITERAL; __cpa_at++) \
    { char __VERIFIER_nondet_char(void); char __cpa_change = __VERIFIER_nondet_char(); \
    if (__cpa_change) TEXT[__cpa_at] = __cpa_change; }";
/// What precedes a call. `CALL` is its varied copy. An `exit` after it would report its result as a leak.
const VARIED_CALL: &str = "(__extension__ ({ _Bool __VERIFIER_nondet_bool(void); \
    void __VERIFIER_assume(int); if (__VERIFIER_nondet_bool()) { CALL; __VERIFIER_assume(0); } }), ";

/// The preprocessed `text` with each call of `function` varied; `None` if no call passes a text.
pub(super) fn vary_calls(text: &str, function: &str) -> Option<String> {
    let mut tokens = tokenize(text);
    tokens.retain(|token| token.directive().is_none());
    let mut insertions = Vec::new();
    for (position, [before, name, open]) in tokens.array_windows().enumerate() {
        if (name.text, open.text) == (function, "(")
            && !matches!(before.text, "." | "->")
            && let Some((call, end)) = varied_call(&tokens, position + 1)
        {
            let varied = VARIED_CALL.replace("CALL", &call);
            insertions.extend([(name.start, varied), (end, ")".into())]);
        }
    }
    let mut result = text.to_owned();
    for (offset, insertion) in insertions.iter().sorted().rev() {
        result.insert_str(*offset, insertion);
    }
    (!insertions.is_empty()).then_some(result)
}

/// The statements that make the call at the token `callee` with varied texts, and the offset after the call.
/// `None` if no argument is a text, or a cast of one.
fn varied_call(tokens: &[Token<'_>], callee: usize) -> Option<(String, usize)> {
    let (arguments, close) = arguments(tokens, callee + 1)?;
    if tokens.get(close + 1).is_some_and(|next| next.text == "{" || is_word(next.text)) {
        // It is a definition.
        return None;
    }
    let mut words = Vec::from_iter(tokens[callee..=close].iter().map(|it| it.text.to_owned()));
    let (mut preparation, mut varied_names) = (String::new(), Vec::new());
    for argument in arguments {
        let Some(operand) = operand_of_casts(tokens, argument) else { continue };
        let (name, copy) = (tokens[operand.start].text, format!("__cpa_text{}", operand.start));
        if is_string(name) {
            let literal = spell(&tokens[operand.clone()]);
            preparation +=
                &format!("static char {copy}[] = {literal}; {}", changes(&copy, &literal));
            words[operand.start - callee..operand.end - callee].fill(String::new());
            words[operand.start - callee] = copy;
        } else if !varied_names.contains(&name)
            && let Some(NamedText { literal, storage }) =
                named_texts::find(tokens, operand.start, tokens[callee].text)
        {
            varied_names.push(name);
            let literal = spell(&tokens[literal]);
            let (size, replacement) = match storage {
                Storage::WritableArray => {
                    preparation += &changes(name, &literal);
                    continue;
                }
                Storage::ConstantArray => (name, format!("(*(__typeof__({name}) *){copy})")),
                Storage::Literal => (&*literal, format!("((__typeof__({name})){copy})")),
            };
            preparation += &format!(
                "static char {copy}[sizeof {size}]; for (unsigned __cpa_at = 0; __cpa_at < sizeof {copy}; \
                 __cpa_at++) {copy}[__cpa_at] = ((const char *){name})[__cpa_at]; {}",
                changes(&copy, &literal)
            );
            for at in (callee..close).filter(|&at| is_mention(tokens, at, name)) {
                words[at - callee].clone_from(&replacement);
            }
        }
    }
    (!preparation.is_empty()).then(|| (preparation + &words.join(" "), tokens[close].start + 1))
}

fn changes(text: &str, literal: &str) -> String {
    let (before, after) = CHANGES.split_once("LITERAL").expect("it has this word");
    [before, literal, &after.replace("TEXT", text)].concat()
}

/// Some consecutive tokens, by their positions.
type Positions = std::ops::Range<usize>;

/// The arguments in the parentheses at `open`, and the position of the closing one.
fn arguments(tokens: &[Token<'_>], open: usize) -> Option<(Vec<Positions>, usize)> {
    let (mut arguments, mut start, mut depth) = (Vec::new(), open + 1, 0);
    for (position, token) in tokens.iter().enumerate().skip(start) {
        match token.text {
            "," | ")" if depth == 0 => {
                arguments.push(start..position);
                if token.text == ")" {
                    return Some((arguments, position));
                }
                start = position + 1;
            }
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
    }
    None
}

/// The word or the string literals within the casts and parentheses of an `argument`, if it has nothing else.
fn operand_of_casts(tokens: &[Token<'_>], argument: Positions) -> Option<Positions> {
    let end = argument.clone().rfind(|&at| tokens[at].text != ")")? + 1;
    let strings = (argument.start..end).rev().take_while(|&at| is_string(tokens[at].text)).count();
    let start = end - strings.max(usize::from(is_word(tokens[end - 1].text)));
    let mut before = tokens[argument.start..start].iter().rev().map(|token| token.text);
    let is_alone = before.find(|&text| text != "(").is_none_or(|text| text == ")");
    (start < end && is_alone).then_some(start..end)
}

/// Whether the token `at` is the ordinary identifier `name`.
fn is_mention(tokens: &[Token<'_>], at: usize, name: &str) -> bool {
    tokens[at].text == name && (at == 0 || !matches!(tokens[at - 1].text, "." | "->"))
}

fn is_string(token: &str) -> bool {
    token.starts_with('"')
}

fn is_word(token: &str) -> bool {
    token.starts_with(|first: char| first.is_alphabetic() || first == '_')
}

fn spell(tokens: &[Token<'_>]) -> String {
    tokens.iter().map(|token| token.text).join(" ")
}
