// SPDX-License-Identifier: Apache-2.0
//! Functions as targets: their bodies name the targets by calls such as `__CPROVER_object_upto(p, n);`.
//!
//! Each use gets a copy of the function, in which such a call stores its range in variables of its own.
//! So a function must have no loop and no recursion. It runs in an empty frame, so it may write nothing.

use c_syntax::ClauseKind;
use c_syntax::ast::ExprRef;
use cfa::Options;
use itertools::Itertools;

use crate::changes::UnitChanges;
use crate::code::marker;
use crate::definitions::Definition;
use crate::frames::{self, Extent};
use crate::unit::Unit;

/// The maximum depth of nested calls that are expanded for a call in an `assigns` or `frees`
/// clause.
const MAX_DEPTH: usize = 8;

/// The code that is generated for a call in a frame clause, as in `assigns(parts_of(p))`. Copies of
/// the called functions store each target that they name in static variables.
#[derive(Default)]
pub(crate) struct Expansion {
    /// The C definitions of the variables for the targets and of the copied functions, for file
    /// scope.
    definitions: String,
    /// The statement that sets the variables.
    call: String,
    /// The name of the variable for the start of each target. The variable for the size has the
    /// same name, with `_size` appended.
    starts: Vec<String>,
}

impl Expansion {
    /// Expands `target`, an element of a function's frame clause of this `kind`. `None` unless
    /// `target` calls a `void` function that names targets and has no loops, recursion or static
    /// variables.
    pub(crate) fn of(unit: &Unit<'_>, target: ExprRef, kind: ClauseKind) -> Option<Self> {
        let mut expansion = Self::default();
        expansion.call = expansion.copy(unit, target, kind, &[])?;
        Some(expansion)
    }

    /// Defines a copy of the function that `call` calls, in which naming a target stores the
    /// target, and returns the text of a call of the copy. `callers` are the enclosing calls.
    /// `None` if the function cannot be expanded.
    fn copy(
        &mut self,
        unit: &Unit<'_>,
        call: ExprRef,
        kind: ClauseKind,
        callers: &[ExprRef],
    ) -> Option<String> {
        let (callee, arguments) = unit.call(call)?;
        let function = Definition::named(unit, callee)?;
        let is_recursive =
            callers.iter().any(|&caller| unit.call(caller).is_some_and(|call| call.0 == callee));
        if is_recursive
            || function.body.may_repeat()
            || !function.returns_void()
            || callers.len() == MAX_DEPTH
            || !names_targets(unit, callee, MAX_DEPTH)
            || function.body.declares_static()
        {
            return None;
        }
        let start = |call| unit.ast.expr_range(call).0;
        let path = [callers, &[call]].concat();
        let name = format!("__cpa_targets_{}", path.iter().map(|&call| start(call)).join("_"));
        let mut replacements = Vec::new();
        for inner in function.body.exprs() {
            let Some((callee, _)) = unit.call(inner) else { continue };
            let template = match frames::extent(unit, inner, kind) {
                Some(extent) => self.store(format!("{name}_at{}", start(inner)), extent),
                None if names_targets(unit, callee, MAX_DEPTH) => {
                    self.copy(unit, inner, kind, &path)?
                }
                None => continue,
            };
            replacements.push((unit.ast.expr_range(inner), template));
        }
        let body = function.copy(replacements);
        self.definitions += &format!("static void {name}({}) {body}", function.declarations);
        Some(format!("{name}({})", arguments.iter().map(|&one| unit.quote(one)).join(", ")))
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

    /// The targets that the copied functions may name, each with a C condition that holds if the
    /// call has actually named that target.
    pub(crate) fn extents(&self, kind: ClauseKind) -> impl Iterator<Item = (Extent, String)> {
        self.starts.iter().map(move |start| {
            let extent = match kind {
                ClauseKind::Frees => Extent::Freed(start.clone()),
                _ => Extent::Bytes { start: start.clone(), size: format!("{start}_size") },
            };
            (extent, start.clone())
        })
    }
}

/// Whether `function` names a target of a frame, directly or within `depth` levels of calls.
fn names_targets(unit: &Unit<'_>, function: &str, depth: usize) -> bool {
    let (Some(function), 1..) = (Definition::named(unit, function), depth) else { return false };
    function.body.exprs().any(|at| {
        let is_target = |kind| frames::extent(unit, at, kind).is_some();
        unit.call(at).is_some_and(|(callee, _)| {
            is_target(ClauseKind::Assigns)
                || is_target(ClauseKind::Frees)
                || names_targets(unit, callee, depth - 1)
        })
    })
}

/// Adds to `changes` the generated definitions for each call of a user's function in the frame
/// clauses of the unit's function contracts, and registers their variables in `options`.
pub(crate) fn define(unit: &Unit<'_>, changes: &mut UnitChanges, options: &mut Options) {
    for (clause, operand) in frames::listed(&unit.ast.clauses) {
        if !clause.is_in_function
            && frames::extent(unit, operand.value, clause.kind).is_none()
            && let Some(expansion) = Expansion::of(unit, operand.value, clause.kind)
        {
            changes.definitions += &marker(unit.ast.expr_range(operand.value));
            changes.definitions += &expansion.definitions;
            options.has_frames = true;
            for start in expansion.starts {
                options.contract_state.extend([format!("{start}_size"), start]);
            }
        }
    }
}
