// SPDX-License-Identifier: Apache-2.0
//! Functions as targets: their bodies name the targets by calls such as `__CPROVER_object_upto(p, n);`.
//!
//! Each use gets a copy of the function, in which such a call stores its range in variables of its own.
//! So a function must have no loop and no recursion. It runs in an empty frame, so it may write nothing.

use c_syntax::tokens::Token;

use crate::clauses::Kind;
use crate::frames::{self, Extent};
use crate::tokens::{self, Tokens};
use crate::unit::Unit;

/// The most nested calls.
const MAX_DEPTH: usize = 8;

/// The copies for one use of a function.
#[derive(Default)]
pub(crate) struct Expansion {
    /// Variables and functions at file scope.
    definitions: String,
    /// The statement that sets the variables.
    call: String,
    /// The start of each target. Its size has the same name, with `_size` appended.
    starts: Vec<String>,
}

impl Expansion {
    /// The expansion of a target in a function contract; `None` unless it calls a suitable function.
    pub(crate) fn of<'t>(unit: &Unit<'t>, target: &Tokens<'t>, kind: Kind) -> Option<Self> {
        let mut expansion = Self::default();
        expansion.call = expansion.copy(unit, target, kind, &[])?;
        Some(expansion)
    }

    /// Copies the callee, and returns a call of the copy. `callers` are the enclosing calls.
    fn copy<'t>(
        &mut self,
        unit: &Unit<'t>,
        call: &Tokens<'t>,
        kind: Kind,
        callers: &[Token<'t>],
    ) -> Option<String> {
        let function = unit.definition(tokens::as_call(call)?.0)?;
        let is_recursive = callers.iter().any(|caller| caller.text == function.name);
        if is_recursive
            || !function.returns_void
            || callers.len() == MAX_DEPTH
            || !names_targets(unit, function.name, MAX_DEPTH)
            || function.mentions(&["for", "while", "goto", "static"])
        {
            return None;
        }
        let path = [callers, &call[..1]].concat();
        let name = String::from_iter(path.iter().map(|call| format!("_{}", call.start)));
        let (name, mut is_complete) = (format!("__cpa_targets{name}"), true);
        let body = function.rewritten(unit, |at| {
            let inner = function.call_at(at)?;
            let text = match frames::extent(inner, kind) {
                Some(extent) => Some(self.store(format!("{name}_at{at}"), extent)),
                None if names_targets(unit, inner[0].text, MAX_DEPTH) => {
                    self.copy(unit, inner, kind, &path)
                }
                None => return None,
            };
            is_complete &= text.is_some();
            Some((inner.len(), text?))
        });
        let params = tokens::text(function.declarations);
        self.definitions += &format!("static void {name}({params}) {body}");
        is_complete.then(|| name + &tokens::text(&call[1..]))
    }

    /// Declares the variables of a target, and returns the expression that sets them.
    fn store(&mut self, start: String, extent: Extent) -> String {
        self.definitions += &format!("static char *{start}; static __CPROVER_size_t {start}_size;");
        let (_, address, size) = extent.parts();
        let text = format!("(void)({start} = (char *)({address}), {start}_size = {size})");
        self.starts.push(start);
        text
    }

    /// The statements that evaluate the targets if a condition holds.
    pub(crate) fn evaluation(&self, condition: &str) -> String {
        let resets = String::from_iter(self.starts.iter().map(|start| format!("{start} = 0;")));
        format!(
            "{resets} if ({condition}) {{ __cpa_frame_push(); {}; __cpa_frame_pop(); }}",
            self.call
        )
    }

    /// The targets, each with the condition that it was named.
    pub(crate) fn extents(&self, kind: Kind) -> impl Iterator<Item = (Extent, String)> {
        self.starts.iter().map(move |start| {
            let extent = match kind {
                Kind::Frees => Extent::Freed(start.clone()),
                _ => Extent::Bytes { start: start.clone(), size: format!("{start}_size") },
            };
            (extent, start.clone())
        })
    }
}

/// Whether a function names a target, or calls one that does within so many levels.
fn names_targets(unit: &Unit<'_>, function: &str, depth: usize) -> bool {
    let Some(function) = unit.definition(function).filter(|_| depth > 0) else { return false };
    (0..function.body.len()).filter_map(|at| function.call_at(at)).any(|call| {
        [Kind::Assigns, Kind::Frees].into_iter().any(|kind| frames::extent(call, kind).is_some())
            || names_targets(unit, call[0].text, depth - 1)
    })
}

/// Appends the copies that the function contracts of a unit need. Returns the names of their variables.
pub(crate) fn define(unit: &mut Unit<'_>) -> Vec<String> {
    let groups = unit.groups.iter().filter(|group| !group.is_in_function);
    let items = groups.filter_map(|group| frames::items(group).ok()).flatten();
    let items = items.filter(|item| frames::extent(item.tokens, item.kind).is_none());
    let expansions = items.filter_map(|item| Expansion::of(unit, item.tokens, item.kind));
    let (mut definitions, mut variables) = (String::new(), Vec::new());
    for expansion in expansions {
        definitions += &expansion.definitions;
        for start in expansion.starts {
            variables.extend([format!("{start}_size"), start]);
        }
    }
    if !definitions.is_empty() {
        unit.appendix.extend(["\n", &definitions]);
        unit.has_frames = true;
    }
    variables
}
