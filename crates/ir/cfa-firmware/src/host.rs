// SPDX-License-Identifier: Apache-2.0
//! What this crate needs from the pipeline in which it runs.

use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

use cfa::{
    AllocKind, Builder, EdgeId, ExprId, ExprKind, FuncId, Module, ObjectId, ObjectOp, Op,
    PointerExpr, Sites, VarId,
};
use cfa_analysis::memory::{NeedsExternalsInMemory, Survey};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::Renaming;

/// The services that this crate needs from the pass pipeline that calls it, which knows all about
/// the module that does not concern hardware.
pub trait Host {
    /// What is known about the code now. [`Host::annotate_copies`] changes the answer.
    fn software(&self) -> Software;

    /// Finds what each edge accesses. The answer is an earlier one if `module` has not grown since.
    ///
    /// # Errors
    ///
    /// If a pointer from the environment may point to a variable that is no object.
    fn survey(&mut self, module: &Module) -> Result<Rc<Survey>, NeedsExternalsInMemory>;

    /// The library models whose accesses are covered by checks at their calls. A model must be removed
    /// if the hardware can change what was checked.
    fn prechecked(&mut self) -> &mut FxHashSet<FuncId>;

    /// Expands the copy or fill on an edge exactly as a survey does. Returns the new edges.
    fn expand_copy(&mut self, module: &mut Module, at: usize) -> Range<usize>;

    /// Adds a call that no execution makes after an edge, so that the checks of the callee are listed.
    fn keep_callee(&self, module: &mut Module, at: usize, callee: FuncId);

    /// Extends `sites`, and all that the host knows about the copied functions, to the copies that
    /// `renaming` has made.
    fn annotate_copies(&mut self, module: &mut Module, sites: &mut Sites, renaming: &mut Renaming);
}

/// Facts about the code that a module does not show.
pub struct Software {
    /// The functions whose addresses are taken, by their objects.
    pub functions: FxHashMap<ObjectId, FuncId>,
    /// Whether the program calls code that is not analysed.
    pub calls_unknown_code: bool,
    /// The pointers that are passed to code that is not analysed, each with an edge of the call.
    pub escaping_pointers: Vec<(EdgeId, ExprId)>,
    /// The functions that stand for code that is not analysed.
    pub stubs: Vec<FuncId>,
    /// The objects that are declared with a section.
    pub objects_in_sections: Vec<ObjectId>,
    /// The functions that have local objects.
    pub functions_with_objects: FxHashSet<FuncId>,
    /// The code for `setjmp` and `longjmp`, if the program calls either.
    pub jumps: Option<Jumps>,
}

/// The code that stands for `setjmp` and `longjmp`.
pub struct Jumps {
    /// The calls of `longjmp`.
    pub edges: Vec<EdgeId>,
    /// The functions that call `setjmp`.
    pub targets: BTreeSet<FuncId>,
    /// The variable that is not 0 while a jump is in progress.
    pub in_progress: VarId,
    /// The edges that write the ghost numbers of function activations, which the program cannot
    /// observe.
    pub numbering: FxHashSet<usize>,
    /// The edges after which a local variable has another value if a jump lands in its function.
    pub local_writes: FxHashSet<usize>,
}

/// The edges of `original`, after its startup, whose counterparts in `survey` satisfy
/// `is_selected`, each with that counterpart. A copy or fill with a selected step is expanded, and
/// its steps are returned in its place.
///
/// One `memcpy` serves all its callers, and a pointer that is copied in bytes loses its object in
/// most analyses. So the operation stays whole in the executions in which the condition from
/// `needs_steps` does not hold. `needs_steps` is given the pointer operands of the operation.
pub(crate) fn select(
    survey: &Survey,
    original: &mut Module,
    host: &mut dyn Host,
    is_selected: impl Fn(usize) -> bool,
    needs_steps: impl Fn(&mut Builder<'_>, &[ExprId]) -> ExprId,
) -> Vec<(usize, usize)> {
    let (mut selected, initialising) = (Vec::new(), initialising_fills(original));
    for at in survey.edges() {
        let Some(steps) = survey.expansions.get(&at) else {
            selected.extend(is_selected(at).then_some((at, at)));
            continue;
        };
        if !initialising.contains(&at) && steps.clone().any(&is_selected) {
            keep_whole(original, at, &needs_steps);
            let own = host.expand_copy(original, at);
            let pairs = own.zip(steps.clone());
            selected.extend(pairs.filter(|&(_, step)| is_selected(step)));
        }
    }
    selected
}

/// The fills with which the library initialises its new objects. No other code can see such an object yet, and it may
/// be read-only, so that the stores of an expansion would fail.
fn initialising_fills(module: &Module) -> FxHashSet<usize> {
    let mut fresh = module.fresh_library_pointers();
    for edge in &module.graph.edges {
        if let Op::Alloc { var, kind: AllocKind::ReadOnly, .. } = edge.op {
            fresh.insert(var);
        }
    }
    let mut fills = FxHashSet::default();
    for (at, edge) in module.graph.edges.iter().enumerate() {
        let Some(&ObjectOp::Fill { mut to, .. }) = edge.op.as_object() else { continue };
        while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = module.exprs.get(to).kind {
            to = base;
        }
        if module.exprs.converted_var(to).is_some_and(|var| fresh.contains(&var)) {
            fills.insert(at);
        }
    }
    fills
}

/// Adds a branch that performs the copy or fill on the edge `at` as one operation, for the
/// executions in which the condition from `needs_steps` does not hold.
fn keep_whole(
    module: &mut Module,
    at: usize,
    needs_steps: impl Fn(&mut Builder<'_>, &[ExprId]) -> ExprId,
) {
    let cfa::Edge { op, dst, .. } = module.graph.edges[at].clone();
    let pointers = match op.as_object() {
        Some(&ObjectOp::Copy { to, from, .. }) => vec![to, from],
        Some(&ObjectOp::Fill { to, .. }) => vec![to],
        _ => unreachable!("only these have steps"),
    };
    Builder::before(module, at, |code| {
        let is_divided = needs_steps(code, &pointers);
        let is_whole = code.module.exprs.not(is_divided);
        code.when(is_whole, |code| {
            code.emit(op);
            code.flow_to(dst);
            code.current = code.fresh();
        });
    });
}
