// SPDX-License-Identifier: Apache-2.0
//! Calls of `munmap` that get a variable or an object on the stack.
//!
//! No analysis ends the lifetime of such an object early, and the call also removes whatever else lies
//! on its pages. POSIX defines the call only for mappings, so it fails a precondition, at which the
//! execution ends. Linux permits it, so the failure is never confirmed. If preconditions are not
//! checked, the call is unsupported, and nothing that follows it is proved.

use cfa::{
    Builder, Check, Construct, ExprId, Fault, Module, ObjectId, Op, Operands, Options, Query,
};
use cfa_analysis::memory::Tag;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

/// Inserts a failing check or an unsupported construct before the calls of `munmap`, on the paths where
/// they get a variable or an object on the stack. The `dynamic_locals` are no longer declared objects.
pub(crate) fn refuse_variables(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
    surveys: &mut Surveys,
    dynamic_locals: &[ObjectId],
) -> Result<(), NeedsExternalsInMemory> {
    let calls = calls_of_munmap(module);
    if calls.is_empty() {
        return Ok(());
    }
    let survey = surveys.of_pointers(module, annotations, options)?;
    let provenance = survey.provenance();
    for (at, pointer) in calls {
        // The survey may lack a call that is unreachable.
        let surveyed = survey.module.graph.edges.get(at).map(|edge| &edge.op);
        let Some(Op::Call { args, .. }) = surveyed else { continue };
        let targets = provenance.value(&survey.module, args[0]);
        let objects = Vec::from_iter(targets.objects().map(|index| &provenance.objects[index]));
        let (dynamic, declared): (Vec<_>, Vec<_>) = objects
            .iter()
            .filter_map(|object| object.declared)
            .partition(|object| dynamic_locals.contains(object));
        let may_be_on_stack =
            !dynamic.is_empty() || objects.iter().any(|object| object.tag == Tag::Stack);
        if declared.is_empty() && !may_be_on_stack {
            continue;
        }
        Builder::before(module, at, |code| {
            // A mapping has no dynamic size.
            let dynamic_size = code.query(Query::DynamicSize, pointer);
            if may_be_on_stack {
                code.when(dynamic_size, |code| refuse(code, options));
            }
            // A test for each object would make the module quadratic where a pointer may point anywhere.
            if !declared.is_empty() {
                let has_object = code.query(Query::SameObject { other: pointer }, pointer);
                let is_unknown = code.query(Query::IsUnknown, pointer);
                let exprs = &mut code.module.exprs;
                let is_other = exprs.or(dynamic_size, is_unknown);
                let is_no_other = exprs.not(is_other);
                let is_variable = exprs.and(has_object, is_no_other);
                code.when(is_variable, |code| refuse(code, options));
            }
        });
    }
    Ok(())
}

/// The edges that call the model of `munmap`, each with its pointer.
fn calls_of_munmap(module: &Module) -> Vec<(usize, ExprId)> {
    let mut found = Vec::new();
    for (at, edge) in module.graph.edges.iter().enumerate() {
        if let Op::Call { callee, args, .. } = &edge.op
            && module.model_name(*callee) == Some("munmap")
        {
            found.push((at, args[0]));
        }
    }
    found
}

fn refuse(code: &mut Builder<'_>, options: &Options) {
    let (fault, what) = (Fault::Precondition, "'munmap' of an object that 'mmap' has not returned");
    if !options.faults.contains(&fault) {
        return code.emit(Op::Unsupported { construct: Construct::from(what).interfering() });
    }
    let (cond, span) = (code.module.exprs.truth_const(true), code.span);
    code.doubt_if(cond, what);
    code.emit(Check::Guard { fault, span, cond, operands: Operands::None, is_fatal: true }.into());
}
