// SPDX-License-Identifier: Apache-2.0
//! The input of a fuzz target is read-only: libFuzzer fails a target that changes it.
//!
//! A write gets a guard if the input is among the few objects that it may go to. Guards of writes with
//! large points-to sets would stay open throughout a library, so those are left to an assumption.

use cfa::{
    Builder, Check, ExprId, Fault, Module, ObjectOp, Op, Operands, Options, Query, Scope, VarId,
};
use rustc_hash::FxHashSet;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

const FUZZ_TARGET: &str = "LLVMFuzzerTestOneInput";

/// A write is checked for modifying the input of a fuzz target only if its pointer has at most this
/// many possible objects.
const MAX_TARGETS: usize = 4;

/// An operation that writes memory.
struct Write {
    edge: usize,
    pointer: ExprId,
    /// The size of the write in bytes if it may be 0, as for a copy or fill; `None` if the write is
    /// never empty.
    bytes: Option<ExprId>,
}

impl Write {
    fn at(module: &Module, edge: usize) -> Option<Self> {
        let op = &module.graph.edges[edge].op;
        let (pointer, bytes) = match (op, op.as_object()) {
            (&Op::Store { addr, .. }, _) => (addr, None),
            (&Op::Zero { addr, size, .. }, _) => (addr, Some(size)),
            (_, Some(&ObjectOp::Check(Check::Access { pointer, bytes, write: true }))) => {
                (pointer, Some(bytes))
            }
            (_, Some(&(ObjectOp::Fill { to, size, .. } | ObjectOp::Copy { to, size, .. }))) => {
                (to, Some(size))
            }
            _ => return None,
        };
        Some(Self { edge, pointer, bytes })
    }
}

/// If the entry function is a harness that calls a fuzz target, adds guards that fail when the
/// program writes to the target's read-only input. If some writes have too many possible objects to
/// be guarded, returns the text of the assumption that they leave the input alone.
pub(crate) fn protect(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
    surveys: &mut Surveys,
) -> Result<Option<String>, NeedsExternalsInMemory> {
    if options.entry == "main" || !options.faults.contains(&Fault::WriteToConstant) {
        return Ok(None);
    }
    let Some((call, data)) = call_of_target(module) else { return Ok(None) };
    let survey = surveys.of_edges(module, annotations, options)?;
    let provenance = survey.provenance();
    let targets =
        |pointer| FxHashSet::from_iter(provenance.value(&survey.module, pointer).objects());
    let input = targets(data);
    let (mut guarded, mut has_unguarded) = (Vec::new(), false);
    for write in module.reachable_edges().into_iter().filter_map(|edge| Write::at(module, edge)) {
        let func = module.func_of(write.edge);
        if func == module.main || annotations.prechecked.contains(&func) {
            continue;
        }
        match targets(write.pointer) {
            objects if objects.is_disjoint(&input) => {}
            objects if objects.len() <= MAX_TARGETS => guarded.push(write),
            _ => has_unguarded = true,
        }
    }
    if !guarded.is_empty() {
        let var =
            module.temporary("(input of the fuzzer)", module.machine.size_type(), Scope::Global);
        let (pointer, null) = (module.read(var), module.word(0));
        module.pointers.insert(pointer);
        Builder::before(module, call, |code| code.emit(Op::Assign { var, value: data }));
        Builder::after(module, call, |code| code.emit(Op::Assign { var, value: null }));
        for write in &guarded {
            guard(module, write, var);
        }
        Builder::at_startup(module, vec![Op::Assign { var, value: null }]);
    }
    Ok(has_unguarded.then(|| {
        format!(
            "'{FUZZ_TARGET}' does not change its input through a pointer with many possible targets"
        )
    }))
}

/// The edge on which the entry function calls the fuzz target, and the pointer to the input.
fn call_of_target(module: &Module) -> Option<(usize, ExprId)> {
    module.graph.edges.iter().enumerate().find_map(|(at, edge)| {
        let Op::Call { callee, args, .. } = &edge.op else { return None };
        let is_wanted =
            module.func_of(at) == module.main && *module.funcs[callee.index()].name == *FUZZ_TARGET;
        is_wanted.then_some((at, *args.first()?))
    })
}

/// Adds a guard that fails if `write` goes to the object that the variable `input` points into. The
/// guard follows the write, so that an invalid write is still reported as such.
fn guard(module: &mut Module, write: &Write, input: VarId) {
    let span = module.graph.edges[write.edge].span;
    Builder::after(module, write.edge, |code| {
        let other = code.module.read(input);
        let mut cond = code.query(Query::SameObject { other }, write.pointer);
        if let Some(bytes) = write.bytes {
            cond = code.module.exprs.and(cond, bytes);
        }
        let (fault, operands) = (Fault::WriteToConstant, Operands::None);
        code.emit(
            ObjectOp::Check(Check::Guard { fault, span, cond, operands, is_fatal: true }).into(),
        );
    });
}
