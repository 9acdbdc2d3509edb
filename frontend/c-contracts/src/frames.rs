// SPDX-License-Identifier: Apache-2.0
//! Frame conditions: what a function or loop may write and free.

use c_syntax::error::ParseError;

use crate::clauses::{Group, Kind, error};
use crate::target_functions::Expansion;
use crate::termination::bounded;
use crate::tokens::{self, Tokens};
use crate::unit::Unit;

/// Something that may be written.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Extent {
    /// A local variable around a loop, whose address need not be taken.
    Local(String),
    Lvalue(String),
    Bytes {
        start: String,
        size: String,
    },
    /// The object of a pointer may be freed.
    Freed(String),
}

impl Extent {
    /// The type at its address, that address, and its size.
    pub(crate) fn parts(&self) -> (String, String, String) {
        match self {
            Self::Local(it) | Self::Lvalue(it) => {
                (format!("__typeof__({it})"), format!("&({it})"), format!("__cpa_size({it})"))
            }
            Self::Bytes { start, size } => {
                ("char".into(), format!("(char *)({start})"), size.clone())
            }
            Self::Freed(pointer) => ("void".into(), pointer.clone(), "0".into()),
        }
    }

    /// The whole object of a pointer.
    fn object(pointer: &str) -> Self {
        Self::Bytes {
            start: format!("(char *)({pointer}) - __CPROVER_POINTER_OFFSET({pointer})"),
            size: format!("__CPROVER_OBJECT_SIZE({pointer})"),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) extent: Extent,
    /// The condition under which it belongs to the frame.
    condition: String,
    /// The statements that precede its evaluation.
    preparation: String,
    /// Where it is written in the source.
    offset: usize,
}

/// An element of a clause `assigns` or `frees`.
pub(crate) struct Item<'g, 't> {
    pub(crate) kind: Kind,
    condition: String,
    pub(crate) tokens: &'g Tokens<'t>,
}

pub(crate) fn items<'g, 't>(group: &'g Group<'t>) -> Result<Vec<Item<'g, 't>>, ParseError> {
    let mut items = Vec::new();
    for clause in group.of(Kind::Assigns).chain(group.of(Kind::Frees)) {
        for list in tokens::split(clause.operand(), ";") {
            let colon = tokens::find(list, ":").filter(|_| tokens::find(list, "?").is_none());
            let condition = colon.map_or("1".into(), |colon| tokens::text(&list[..colon]));
            for item in tokens::split(&list[colon.map_or(0, |colon| colon + 1)..], ",") {
                let tokens = tokens::bare(item);
                if tokens.is_empty() {
                    return Err(error(&clause.tokens[0], "an empty target", "remove its comma"));
                }
                items.push(Item { kind: clause.kind, condition: condition.clone(), tokens });
            }
        }
    }
    Ok(items)
}

/// The targets of the clauses `assigns` and `frees`.
pub(crate) fn targets<'t>(unit: &Unit<'t>, group: &Group<'t>) -> Result<Vec<Target>, ParseError> {
    let mut targets = Vec::new();
    for Item { kind, condition, tokens } in items(group)? {
        let offset = tokens[0].start;
        let target =
            |extent, condition, preparation| Target { extent, condition, preparation, offset };
        if let Some(extent) = extent(tokens, kind) {
            targets.push(target(extent, condition, String::new()));
        } else if !group.is_in_function
            && let Some(expansion) = Expansion::of(unit, tokens, kind)
        {
            let mut evaluation = expansion.evaluation(&condition);
            for (extent, is_named) in expansion.extents(kind) {
                targets.push(target(extent, is_named, std::mem::take(&mut evaluation)));
            }
        } else {
            let remedy = "write an lvalue without calls, or use __CPROVER_object_whole, _from or _upto; \
                in a function contract, a void function of this file without loops may call those";
            return Err(error(
                &tokens[0],
                format!("the target '{}'", tokens::text(tokens)),
                remedy,
            ));
        }
    }
    Ok(targets)
}

pub(crate) fn extent(tokens: &Tokens<'_>, kind: Kind) -> Option<Extent> {
    if let Some((name, arguments)) = tokens::as_call(tokens) {
        let texts = Vec::from_iter(arguments.iter().map(|it| tokens::text(it)));
        return match (name.strip_prefix("__CPROVER_")?, &texts[..], kind) {
            ("freeable", [pointer], Kind::Frees) => Some(Extent::Freed(pointer.clone())),
            (_, _, Kind::Frees) => None,
            ("typed_target", [_], _) => extent(tokens::bare(arguments[0]), kind),
            ("object_whole", [pointer], _) => Some(Extent::object(pointer)),
            ("object_from", [pointer], _) => Some(Extent::Bytes {
                start: pointer.clone(),
                size: format!(
                    "__CPROVER_OBJECT_SIZE({pointer}) - __CPROVER_POINTER_OFFSET({pointer})"
                ),
            }),
            ("object_upto", [start, size], _) | ("assignable", [start, size, _], _) => {
                Some(Extent::Bytes { start: start.clone(), size: size.clone() })
            }
            _ => None,
        };
    }
    let has_call = tokens.windows(2).any(|pair| {
        let is_operator = ["sizeof", "__typeof__", "typeof"].contains(&pair[0].text);
        tokens::is_identifier(&pair[0])
            && !is_operator
            && pair[1].text == "("
            && !is_type_name(pair[0].text)
    });
    match kind {
        _ if has_call => None,
        Kind::Frees => Some(Extent::Freed(tokens::text(tokens))),
        _ => is_lvalue(tokens).then(|| Extent::Lvalue(tokens::text(tokens))),
    }
}

/// Whether a word before a parenthesis is evidently no function, as in `(int (*)[4])`.
fn is_type_name(word: &str) -> bool {
    word.ends_with("_t")
        || ["char", "short", "int", "long", "unsigned", "float", "double"].contains(&word)
}

/// Whether the outermost operator is a dereference, a subscript or a selection, if there is one.
fn is_lvalue(tokens: &Tokens<'_>) -> bool {
    let stars = tokens.iter().take_while(|token| token.text == "*").count();
    let rest = &tokens[stars..];
    let is_postfix =
        |at: usize| tokens::is_identifier(&rest[at]) || [".", "->"].contains(&rest[at].text);
    let is_cast = rest.first().is_some_and(|first| first.text == "(")
        && tokens::closing(rest, 0)
            .and_then(|close| rest.get(close + 1))
            .is_some_and(|next| ![".", "->", "["].contains(&next.text));
    if stars > 0 {
        return tokens::outermost(rest)
            .all(|at| is_postfix(at) || rest[at].text == "&" && (at == 0 || is_cast));
    }
    !rest.is_empty() && !is_cast && tokens::outermost(rest).all(is_postfix)
}

/// The targets of one contract, as code. They are evaluated once, before any is written.
pub(crate) struct Frame<'u, 't> {
    pub(crate) unit: &'u Unit<'t>,
    /// Makes the generated names unique.
    pub(crate) number: usize,
    pub(crate) targets: &'u [Target],
}

impl Frame<'_, '_> {
    /// Joins the code for each target, given the names of its address and size.
    fn each(&self, code: impl Fn(&Target, [&str; 2]) -> String) -> String {
        let one = |(at, target): (usize, &Target)| {
            let names = ["start", "size"].map(|part| format!("__cpa_{part}{}_{at}", self.number));
            self.unit.marker(target.offset) + &code(target, [&names[0], &names[1]])
        };
        self.targets.iter().enumerate().map(one).collect()
    }

    /// Declares the address and the size of each target. The address is null if its condition is false.
    pub(crate) fn evaluate(&self) -> String {
        let statements =
            self.each(|Target { extent, condition, preparation, .. }, [start, size]| {
                if matches!(extent, Extent::Local(_)) {
                    return String::new();
                }
                let (ty, address, bytes) = extent.parts();
                format!(
                    "{preparation} {ty} *{start} = 0; __CPROVER_size_t {size} = 0; \
                 if ({condition}) {{ {start} = {address}; {size} = {bytes}; \
                 __CPROVER_assert(!{start} || __CPROVER_w_ok({start}, {size}), \"\"); }}"
                )
            });
        bounded(self.unit, statements)
    }

    /// Starts to check all writes against the targets of a function.
    pub(crate) fn open(&self) -> String {
        let permits = self.each(|target, [start, size]| match target.extent {
            Extent::Freed(_) => format!("__cpa_frame_may_free({start});"),
            _ => format!("__cpa_frame_may_write({start}, {size});"),
        });
        permits + "__cpa_frame_push();"
    }

    /// Gives the targets of a function any values, and may free those that can be.
    pub(crate) fn havoc(&self) -> String {
        "__cpa_havoc_implicit();".to_owned() + &self.each(|target, [start, size]| match &target.extent {
            Extent::Local(_) | Extent::Lvalue(_) => format!("if ({start}) __cpa_havoc(*{start});"),
            Extent::Bytes { .. } => format!("if ({start}) __cpa_havoc_bytes({start}, {size});"),
            Extent::Freed(_) => format!(
                "{{ _Bool __cpa_frees; __cpa_havoc(__cpa_frees); if (__cpa_frees) __builtin_free({start}); }}"
            ),
        })
    }

    /// Lists the targets of a loop, which frees nothing.
    pub(crate) fn loop_targets(&self) -> String {
        self.each(|target, [start, size]| match &target.extent {
            Extent::Local(name) => format!("__cpa_loop_assigns({name});"),
            Extent::Lvalue(_) => format!("__cpa_loop_assigns(*{start});"),
            Extent::Bytes { .. } | Extent::Freed(_) => {
                format!("__cpa_loop_assigns({start}, {size});")
            }
        })
    }
}
