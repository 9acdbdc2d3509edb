// SPDX-License-Identifier: Apache-2.0
//! Memory that the program makes inaccessible: it poisons bytes for AddressSanitizer, as a pool does
//! with its free blocks, or protects pages, as by `mprotect`.
//!
//! Which bytes are affected is not modelled. So each later access to such an object stays open.

use cfa::{Builder, Check, Construct, FuncId, Module, ObjectOp, Op, Options, VarId};
use cfa_analysis::memory::Tag;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

/// Inserts an unsupported construct before each access that may be to an inaccessible object.
pub(crate) fn refuse_accesses(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
    surveys: &mut Surveys,
) -> Result<(), NeedsExternalsInMemory> {
    let mut last_protected = annotations.last_protected;
    // Like `munmap`, `mremap` is defined only for mappings, and its call stays open.
    if let Some(var) = last_protected
        && creates_mappings(module)
        && only_remaps(module, var)
    {
        let survey = surveys.of_pointers(module, annotations, options)?;
        let may_be_mapping = survey.provenance().vars[var.index()].may_be(Tag::Unknown);
        if may_be_mapping {
            start_as_null(module, var);
            last_protected = None;
        }
    }
    if annotations.last_poisoned.is_none() && last_protected.is_none() {
        return Ok(());
    }
    let survey = surveys.of_edges(module, annotations, options)?;
    let provenance = survey.provenance();
    let with_pointer = |at: usize| Some((at, module.graph.edges[at].op.accessed_address()?));
    let accesses = Vec::from_iter(survey.edges().filter_map(with_pointer));
    let is_users = |at: usize| !survey.module.is_model(survey.module.func_of(at));
    let may_access = |pointer, is_affected: &dyn Fn(usize) -> bool| {
        provenance.value(&survey.module, pointer).objects().any(is_affected)
    };

    if let Some(var) = annotations.last_poisoned {
        let poisoned = &provenance.vars[var.index()];
        let affected = accesses.iter().filter(|&&(at, pointer)| {
            is_users(at)
                && (poisoned.may_be(Tag::Unknown)
                    || may_access(pointer, &|object| poisoned.targets.contains(object)))
        });
        let what = "access to memory that may be poisoned for AddressSanitizer";
        refuse_once_set(module, var, affected.map(|&(at, _)| at), what);
    }
    if let Some(var) = last_protected {
        let protected = &provenance.vars[var.index()];
        // In such a program a mapping is an unknown pointer, whose accesses are open in any case.
        let may_be_anywhere = protected.may_be(Tag::Unknown) && !creates_mappings(module);
        let tags = Vec::from_iter(protected.objects().map(|object| provenance.objects[object].tag));
        // Variables of one kind of storage may share a page. A block of the heap is taken to have pages of its own.
        let may_share_page = |object: usize| match provenance.objects[object].tag {
            Tag::Heap => protected.targets.contains(object),
            tag => tags.contains(&tag),
        };
        let affected = accesses.iter().filter(|&&(at, pointer)| {
            if !annotations.protects_from_reads && only_reads(&survey.module.graph.edges[at].op) {
                false
            } else if is_users(at) {
                may_be_anywhere || may_access(pointer, &may_share_page)
            } else {
                may_access(pointer, &|object| protected.targets.contains(object))
            }
        });
        let what = "access to memory whose pages may have been protected or replaced";
        refuse_once_set(module, var, affected.map(|&(at, _)| at), what);
    }
    Ok(())
}

fn only_reads(access: &Op) -> bool {
    matches!(access, Op::Load { .. })
        || matches!(access.as_object(), Some(ObjectOp::Check(Check::Access { write: false, .. })))
}

/// Whether each pointer that is assigned to `protected` is an argument of `mremap`.
fn only_remaps(module: &Module, protected: VarId) -> bool {
    let is_remapping = |op: &Op| matches!(op, Op::Unsupported { construct } if matches!(construct.innermost(), Construct::UnmodelledCall(name, _) if &**name == "mremap"));
    let edges = || module.graph.edges.iter();
    let calls = Vec::from_iter(edges().filter(|edge| is_remapping(&edge.op)).map(|edge| edge.span));
    edges()
        .filter(|edge| edge.op.written() == Some(protected))
        .all(|edge| calls.contains(&edge.span))
}

/// Whether the module has the model of `mmap`.
fn creates_mappings(module: &Module) -> bool {
    module.funcs.iter().enumerate().any(|(index, function)| {
        function.body.is_some()
            && module.is_model(FuncId::new(index))
            && module.has_behaviour(&function.name, cfa::Behaviour::MapsCode)
    })
}

/// Makes `edges` unsupported from the moment when the global `var`, which starts as null, is set.
fn refuse_once_set(
    module: &mut Module,
    var: VarId,
    edges: impl Iterator<Item = usize>,
    what: &str,
) {
    let is_set = module.read(var);
    for at in edges {
        let refusal = Op::Unsupported { construct: Construct::Trap(what.into()) };
        Builder::before(module, at, |code| code.when(is_set, |code| code.emit(refusal)));
    }
    start_as_null(module, var);
}

fn start_as_null(module: &mut Module, var: VarId) {
    let null = module.word(0);
    Builder::at_startup(module, vec![Op::Assign { var, value: null }]);
}
