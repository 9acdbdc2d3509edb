// SPDX-License-Identifier: Apache-2.0
//! Memory that the program poisons for AddressSanitizer, as a pool does with its free blocks.
//!
//! Which bytes are poisoned is not modelled. So each later access to such an object stays open.

use cfa::cursor::Builder;
use cfa::objects::Check;
use cfa::{Module, ObjectOp, Op, Options};
use cfa_analysis::memory::Tag;

use crate::survey::survey;
use crate::{Annotations, NeedsExternalsInMemory};

/// Inserts an unsupported construct before each access by the user's code that may be to a poisoned object.
pub(crate) fn refuse_accesses(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
) -> Result<(), NeedsExternalsInMemory> {
    let Some(var) = annotations.last_poisoned else { return Ok(()) };
    let survey = survey(module, annotations, options)?;
    let provenance = survey.provenance();
    let poisoned = &provenance.vars[var.index()];
    let may_be_poisoned = |pointer| {
        let pointer = provenance.value(&survey.module, pointer);
        poisoned.may_be(Tag::Unknown)
            || pointer.objects().any(|object| poisoned.targets.contains(object))
    };
    for at in survey.edges() {
        let op = &module.graph.edges[at].op;
        let pointer = match (op, op.as_object()) {
            (&(Op::Load { addr, .. } | Op::Store { addr, .. }), _) => addr,
            (_, Some(&ObjectOp::Check(Check::Access { pointer, .. }))) => pointer,
            _ => continue,
        };
        if !module.is_model(module.func_of(at)) && may_be_poisoned(pointer) {
            let construct = "access to memory that may be poisoned for AddressSanitizer".into();
            let is_any_poisoned = module.read(var);
            Builder::before(module, at, |code| {
                code.when(is_any_poisoned, |code| code.emit(Op::Unsupported { construct }));
            });
        }
    }
    let null = module.word(0);
    Builder::at_startup(module, vec![Op::Assign { var, value: null }]);
    Ok(())
}
