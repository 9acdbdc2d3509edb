// SPDX-License-Identifier: Apache-2.0
//! Memory that the program makes inaccessible: it poisons bytes for AddressSanitizer, as a pool does
//! with its free blocks, or protects pages, as by `mprotect`.
//!
//! Which bytes are affected is not modelled. So each later access to such an object stays open. So does the call of
//! `mprotect`, unless its object is a mapping: any other shares its pages with data of the library.

use cfa::{
    AllocKind, Builder, Check, Construct, FuncId, HavocOrigin, IntTy, Module, ObjectOp, Op,
    Options, VarId,
};
use cfa_analysis::memory::{Survey, Tag};
use rustc_hash::FxHashSet;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

/// The alignment in bytes that only the model of `mmap` gives to storage of the library.
const PAGE: u64 = 4096;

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
        let mappings = mappings(module, &survey);
        // An unknown pointer is taken for a mapping, if the program has any.
        let may_be_anywhere = protected.may_be(Tag::Unknown) && !creates_mappings(module);
        let is_protected = |object: usize| {
            protected.targets.contains(object)
                || protected.may_be(Tag::Unknown) && mappings.contains(&object)
        };
        let others = protected.objects().filter(|object| !mappings.contains(object));
        let tags = Vec::from_iter(others.map(|object| provenance.objects[object].tag));
        // Variables of one kind of storage may share a page. A block of the heap is taken to have pages of its own.
        let may_share_page = |object: usize| match provenance.objects[object].tag {
            tag if tag == Tag::Heap || mappings.contains(&object) => is_protected(object),
            tag => tags.contains(&tag),
        };
        let affected = accesses.iter().filter(|&&(at, pointer)| {
            if !annotations.protects_from_reads && only_reads(&survey.module.graph.edges[at].op) {
                false
            } else if is_users(at) {
                may_be_anywhere || may_access(pointer, &may_share_page)
            } else {
                may_access(pointer, &is_protected)
            }
        });
        let is_outside_mappings = |&at: &usize| match survey.module.graph.edges[at].op {
            Op::Assign { var: written, value } if written == var => {
                may_access(value, &|object| !mappings.contains(&object))
            }
            _ => false,
        };
        let calls = Vec::from_iter(survey.edges().filter(is_outside_mappings));
        let what = "access to memory whose pages may have been protected or replaced";
        refuse_once_set(module, var, affected.map(|&(at, _)| at), what);
        refuse_protections(module, &calls);
    }
    Ok(())
}

/// The abstract objects of the `survey` that the model of `mmap` creates.
fn mappings(module: &Module, survey: &Survey) -> FxHashSet<usize> {
    let pages = module.alignments.iter().filter(|&(_, &bytes)| bytes == PAGE);
    let results = pages.filter_map(|(&at, _)| match module.graph.edges[at].op {
        Op::Alloc { var, kind: AllocKind::Library | AllocKind::ReadOnly, .. } => Some(var),
        _ => None,
    });
    results.flat_map(|var| survey.provenance().vars[var.index()].objects()).collect()
}

/// Leaves those calls of `mprotect` open to which the `edges` belong. Any other call that changes pages is unsupported anyway.
fn refuse_protections(module: &mut Module, edges: &[usize]) {
    let refusal = Op::Unsupported { construct: Construct::Trap(cfa::PROTECTION.into()) };
    let calls = module.graph.edges.iter().filter(|edge| edge.op == refusal);
    let calls = FxHashSet::from_iter(calls.map(|edge| edge.span));
    for &at in edges {
        if calls.contains(&module.graph.edges[at].span) {
            Builder::before(module, at, |code| code.emit(refusal.clone()));
        }
    }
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
        // The access may also succeed, so an analysis that excludes the trap leaves a way past it.
        let perhaps_trap = |code: &mut Builder<'_>| {
            let origin =
                HavocOrigin::Unmodelled { what: format!("whether an {what} traps").into() };
            let traps = code.havoc(origin, IntTy::INT);
            code.when(traps, |code| code.emit(refusal));
        };
        Builder::before(module, at, |code| code.when(is_set, perhaps_trap));
    }
    start_as_null(module, var);
}

fn start_as_null(module: &mut Module, var: VarId) {
    let null = module.word(0);
    Builder::at_startup(module, vec![Op::Assign { var, value: null }]);
}
