// SPDX-License-Identifier: Apache-2.0
//! The passes in their order. The functions below the list connect each to the pipeline's state.

use cfa::{Edge, Fault, ObjectOp, Op, Query, UndefinedFunctions};
use cfa_analysis::memory::{self, NeedsExternalsInMemory};
use cfa_firmware::Hardware;

use super::Property::*;
use super::{Pass, PassResult, Results, State};
use crate::firmware::Host;
use crate::{
    arguments, assertions, byte_order, callbacks, copies, definite_assignment, endless_cycles,
    first_page, floats, frames, fuzz_input, lifetimes, linker_symbols, literals, long_jumps,
    orders, overflows, placement, poisoning, regions, sections, stubs, tail_recursion, threads,
    unknown_callees, unmapping, variants,
};

/// Defines a `Pass` that runs the given function and is named after it.
macro_rules! pass {
    ($run:ident) => {
        Pass { name: stringify!($run), run: $run, needs: &[], gives: &[], destroys: &[] }
    };
}

pub(super) const PASSES: &[Pass] = &[
    // Complete the code that the front end has left open.
    pass!(frames).needs(&[SourceLoops]).gives(&[FrameCode]).destroys(&[SourceLoops]),
    pass!(argument_strings).gives(&[ArgumentStrings]).destroys(&[SourceLoops]),
    pass!(fast_math).gives(&[OpenFloatResults]),
    pass!(assertions).gives(&[Continuations]),
    pass!(callbacks).needs(&[Continuations]).gives(&[Callbacks]).destroys(&[SourceLoops]),
    pass!(long_jumps).needs(&[Callbacks]).gives(&[Jumps]).destroys(&[SourceLoops]),
    pass!(overflows).needs(&[Callbacks, Jumps]).gives(&[NonFatalOverflows]),
    pass!(tail_recursion).needs(&[Jumps]).gives(&[TailLoops]).destroys(&[SourceLoops]),
    // Add the linker and the hardware.
    pass!(sections).gives(&[SectionObjects]),
    pass!(hardware).needs(&[FrameCode, Continuations, Callbacks, Jumps]).gives(&[HardwareState]),
    pass!(addresses).needs(&[HardwareState]).gives(&[Addresses]),
    pass!(lifetime_ends).needs(&[FrameCode, Jumps, HardwareState]).gives(&[LifetimeEnds]),
    pass!(section_guards).needs(&[SectionObjects, Addresses]).gives(&[SectionGuards, KeptPointsTo]),
    pass!(devices)
        .needs(&[HardwareState, Addresses, BlockOperations])
        .gives(&[DeviceAccesses])
        .destroys(&[KeptPointsTo]),
    pass!(preemption)
        .needs(&[DeviceAccesses, LifetimeEnds, BlockOperations])
        .gives(&[Preemption, KeptPointsTo]),
    pass!(handler_jumps).needs(&[Jumps, Preemption, LifetimeEnds]).gives(&[AllControlFlow]),
    // Add the checks that concern whole executions.
    pass!(fuzz_input).needs(&[AllControlFlow, BlockOperations]).gives(&[InputGuards]),
    pass!(poisoning).needs(&[AllControlFlow, BlockOperations]).gives(&[PoisonGuards]),
    pass!(variants).needs(&[AllControlFlow, BlockOperations]).gives(&[VariantGuards]),
    pass!(escape_analysis).needs(&[AllControlFlow, LifetimeEnds]).gives(&[EscapingLocals]),
    pass!(termination)
        .needs(&[AllControlFlow, TailLoops, BlockOperations])
        .gives(&[TerminationChecks]),
    pass!(stack).needs(&[AllControlFlow, TailLoops, TerminationChecks]).gives(&[StackChecks]),
    pass!(dynamic_locals).needs(&[EscapingLocals, StackChecks]).gives(&[DynamicLocals]),
    pass!(atomic_sections).needs(&[AllControlFlow]).gives(&[AtomicSections]),
    pass!(races).needs(&[DynamicLocals, BlockOperations]).gives(&[RaceChecks]),
    pass!(unmapping).needs(&[DynamicLocals, BlockOperations]).gives(&[UnmappingGuards]),
    pass!(frame_ends).needs(&[AllControlFlow, DynamicLocals]).gives(&[FrameEnds]),
    pass!(endless_cycles).needs(&[AllControlFlow, BlockOperations]).gives(&[LeakChecksInCycles]),
    // Find what pointers point to, and complete the code that depends on it.
    pass!(copies)
        .needs(&[BlockOperations])
        .gives(&[ExpandedCopies])
        .destroys(&[BlockOperations, KeptPointsTo]),
    pass!(points_to)
        .needs(&[
            AllControlFlow,
            ArgumentStrings,
            OpenFloatResults,
            SectionGuards,
            InputGuards,
            PoisonGuards,
            VariantGuards,
            DynamicLocals,
            UnmappingGuards,
            FrameEnds,
            LeakChecksInCycles,
            AtomicSections,
            ExpandedCopies,
        ])
        .gives(&[PointsTo]),
    pass!(byte_order).needs(&[PointsTo, ExpandedCopies]).gives(&[LittleEndian]),
    pass!(straying_analysis)
        .needs(&[PointsTo, ExpandedCopies, Executable])
        .gives(&[StrayingAccesses]),
    pass!(stubs).needs(&[PointsTo, FrameCode, StrayingAccesses]).gives(&[StubBodies]),
    pass!(replay_graph)
        .needs(&[Executable, NonFatalOverflows, RaceChecks, LittleEndian, StubBodies])
        .gives(&[ReplayGraph]),
    // Divide memory into regions, and let proofs cover all that C leaves unspecified.
    pass!(straying_guards).needs(&[StrayingAccesses]).gives(&[StrayingGuards]),
    pass!(placement).needs(&[PointsTo]).gives(&[AnyPlacement]).destroys(&[Executable]),
    pass!(regions)
        .needs(&[PointsTo, StubBodies, StrayingGuards])
        .gives(&[Regions])
        .destroys(&[Executable]),
    pass!(unknown_pointers).needs(&[Regions]).gives(&[UnknownPointerGuards]),
    pass!(orders).needs(&[Regions, AnyPlacement, UnknownPointerGuards]).gives(&[EvaluationOrders]),
    pass!(prefix_copies).needs(&[Regions, EvaluationOrders]).gives(&[ExpandedPrefixes]),
    pass!(argument_vector).needs(&[Regions]).gives(&[NonNullArguments]),
    pass!(literals).needs(&[Regions, ExpandedPrefixes]).gives(&[OverlappingLiterals]),
    pass!(linker_symbols).needs(&[Regions, ExpandedPrefixes]).gives(&[LinkerSymbolGuards]),
    pass!(unknown_callees).needs(&[Regions, ExpandedPrefixes]).gives(&[UnknownCallees]),
    pass!(first_page).needs(&[Regions, ExpandedPrefixes, AnyPlacement]).gives(&[AnyPage]),
    pass!(nans).needs(&[Regions, ExpandedPrefixes]).gives(&[ArbitraryNans]),
    pass!(definite_assignment).needs(&[EvaluationOrders, StubBodies]).gives(&[DefiniteAssignment]),
];

fn frames(State { module, annotations, sites, .. }: &mut State<'_>) -> PassResult {
    frames::instrument(module, annotations, sites);
    Ok(())
}

fn argument_strings(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    if let Some(edge) = annotations.argument_strings {
        results.assumptions.push(arguments::create_strings(module, edge));
    }
    Ok(())
}

fn fast_math(State { module, options, results, .. }: &mut State<'_>) -> PassResult {
    if options.has_fast_math {
        results.assumptions.extend(floats::fast_math::havoc_results(module));
    }
    Ok(())
}

fn assertions(State { module, annotations, sites, .. }: &mut State<'_>) -> PassResult {
    assertions::keep_continuations(module, &annotations.failures, sites);
    Ok(())
}

fn callbacks(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    results.assumptions.extend(callbacks::add(module, annotations, options)?);
    Ok(())
}

fn long_jumps(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    results.jumps = long_jumps::expand(module, annotations, options);
    if let Some(jumps) = &mut results.jumps {
        results.assumptions.append(&mut jumps.assumptions);
    }
    Ok(())
}

fn overflows(State { module, .. }: &mut State<'_>) -> PassResult {
    overflows::continue_if_certain(module);
    Ok(())
}

fn tail_recursion(State { module, options, .. }: &mut State<'_>) -> PassResult {
    // Loop sites require each loop to be contained in its source statement.
    if !options.loop_sites {
        tail_recursion::eliminate(module, options.faults.contains(&Fault::StackOverflow));
    }
    Ok(())
}

fn sections(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    results.sections = sections::allocate(module, &annotations.linker);
    results.assumptions.extend(results.sections.assumptions.iter().cloned());
    Ok(())
}

fn hardware(State { module, annotations, sites, options, results }: &mut State<'_>) -> PassResult {
    let firmware = std::mem::take(&mut annotations.firmware);
    let Results { jumps, expansions, surveys, hardware, .. } = results;
    let host = &mut Host { annotations, jumps: jumps.as_mut(), expansions, surveys, options };
    *hardware = Hardware::add(module, firmware, sites, host, options);
    Ok(())
}

fn addresses(State { module, .. }: &mut State<'_>) -> PassResult {
    cfa::addresses::place(module);
    Ok(())
}

fn lifetime_ends(
    State { module, annotations, options, results, .. }: &mut State<'_>,
) -> PassResult {
    let asks_liveness = |edge: &Edge| {
        matches!(edge.op.as_object(), Some(ObjectOp::Query { query: Query::Accessible { .. }, .. }))
    };
    results.tracks_lifetimes = options.faults.contains(&Fault::UseAfterScope)
        || options.faults.contains(&Fault::NonTermination)
        || module.has_threads()
        || module.graph.edges.iter().any(asks_liveness);
    if results.tracks_lifetimes {
        let edges = 0..module.graph.edges.len();
        lifetimes::mark_ends(module, &annotations.scopes, edges);
    }
    Ok(())
}

fn section_guards(
    State { module, annotations, options, results, .. }: &mut State<'_>,
) -> PassResult {
    sections::confine(module, annotations, &results.sections, options, &mut results.surveys)
}

fn devices(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    let Results { jumps, expansions, surveys, hardware, assumptions, .. } = results;
    let host = &mut Host { annotations, jumps: jumps.as_mut(), expansions, surveys, options };
    assumptions.extend(hardware.redirect_accesses(module, host, options)?);
    Ok(())
}

fn preemption(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    let Results { jumps, expansions, surveys, hardware, assumptions, valid_accesses, .. } = results;
    let host = &mut Host { annotations, jumps: jumps.as_mut(), expansions, surveys, options };
    assumptions.extend(hardware.interleave(module, host, valid_accesses, options)?);
    Ok(())
}

fn handler_jumps(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    if let Some(jumps) = &results.jumps
        && let Some(dispatchers) = results.hardware.dispatchers_left_by_jumps()
    {
        let landings = jumps.leave_handlers(module, &annotations.scopes, dispatchers);
        if results.tracks_lifetimes {
            lifetimes::mark_ends(module, &annotations.scopes, landings);
        }
    }
    Ok(())
}

fn poisoning(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    poisoning::refuse_accesses(module, annotations, options, &mut results.surveys)
}

fn variants(State { module, .. }: &mut State<'_>) -> PassResult {
    variants::guard_loads(module);
    Ok(())
}

fn fuzz_input(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    results.assumptions.extend(fuzz_input::protect(
        module,
        annotations,
        options,
        &mut results.surveys,
    )?);
    Ok(())
}

fn escape_analysis(
    State { module, annotations, options, results, .. }: &mut State<'_>,
) -> PassResult {
    let mut locals = results.hardware.reentered_objects(module);
    if results.tracks_lifetimes {
        locals.extend(lifetimes::escaping_objects(
            module,
            annotations,
            options,
            &mut results.surveys,
        )?);
    }
    locals.sort();
    locals.dedup();
    results.escaping_locals = locals;
    Ok(())
}

fn termination(
    State { module, annotations, sites, options, results }: &mut State<'_>,
) -> PassResult {
    if options.faults.contains(&Fault::NonTermination) {
        let annotated = cfa_termination::Annotations {
            lvalues: &annotations.lvalues,
            stubs: annotations.stubs.iter().map(|stub| stub.func).collect(),
            measures: &annotations.measures,
            sites,
        };
        let added = cfa_termination::instrument(module, &annotated, options);
        results.valid_accesses.extend(added.loads);
        results.assumptions.extend(added.assumptions);
        results.cycles = added.cycles;
    }
    Ok(())
}

fn stack(State { module, annotations, sites, options, results }: &mut State<'_>) -> PassResult {
    if options.faults.contains(&Fault::StackOverflow) {
        let frames = cfa_stack::Frames::new(module, &annotations.scopes, &annotations.stack);
        let surveyor = &mut |module: &_| results.surveys.of_pointers(module, annotations, options);
        let assumptions = cfa_stack::instrument(module, &frames, sites, options, surveyor)?;
        results.assumptions.extend(assumptions);
    }
    Ok(())
}

fn dynamic_locals(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    if !results.escaping_locals.is_empty() {
        let images = lifetimes::allocate_dynamically(module, &results.escaping_locals);
        stubs::substitute(module, &mut annotations.stubs, &images);
        annotations.substitute(&images);
        module.member_pointers.substitute(&images);
    }
    Ok(())
}

fn unmapping(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    unmapping::refuse_variables(
        module,
        annotations,
        options,
        &mut results.surveys,
        &results.escaping_locals,
    )
}

fn frame_ends(State { module, annotations, .. }: &mut State<'_>) -> PassResult {
    lifetimes::end_frames(module, &annotations.scopes);
    Ok(())
}

fn endless_cycles(
    State { module, annotations, options, results, .. }: &mut State<'_>,
) -> PassResult {
    if options.faults.contains(&Fault::MemoryLeak) {
        let added =
            endless_cycles::check_leaks(module, annotations, options, &mut results.surveys)?;
        results.leak_checks_in_cycles = added.edges;
        results.assumptions.extend(added.assumption);
    }
    Ok(())
}

fn atomic_sections(State { module, sites, .. }: &mut State<'_>) -> PassResult {
    if module.has_threads() {
        threads::mark_sections(module, &sites.calls);
    }
    Ok(())
}

fn races(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    if module.has_threads() {
        threads::mark_accesses(module, annotations, &results.valid_accesses);
        if annotations.stubs.iter().any(|stub| !stub.arguments.is_empty()) {
            results.assumptions.push(threads::STUBS.into());
        }
    }
    Ok(())
}

fn copies(State { module, results, .. }: &mut State<'_>) -> PassResult {
    for (at, edge) in module.graph.edges.iter().enumerate() {
        if matches!(edge.op.as_object(), Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. })) {
            results.block_ops.push((at, edge.clone()));
        }
    }
    results.first_expanded = module.graph.edges.len();
    results.expansions.extend(copies::expand_units(module));
    results.valid_accesses.extend(results.first_expanded..module.graph.edges.len());
    Ok(())
}

fn points_to(State { module, annotations, options, results, .. }: &mut State<'_>) -> PassResult {
    results.analysed_edges = module.reachable_edges();
    results.has_memory = module.graph.edges.iter().any(|edge| {
        edge.op.accessed().is_some() || matches!(edge.op, Op::Alloc { .. } | Op::Free { .. })
    });
    results.partition = memory::partition(module, &annotations.environment(options))
        .ok_or(NeedsExternalsInMemory)?;
    Ok(())
}

fn byte_order(State { module, results, .. }: &mut State<'_>) -> PassResult {
    if module.machine.big_endian {
        let first = module.graph.edges.len();
        byte_order::reverse(
            module,
            results.first_expanded,
            &results.partition,
            &results.expansions,
        );
        results.valid_accesses.extend(first..module.graph.edges.len());
    }
    Ok(())
}

fn straying_analysis(
    State { module, annotations, options, results, .. }: &mut State<'_>,
) -> PassResult {
    let dependences = &results.partition.placement;
    // The checks of memory would report such an access.
    if !options.faults.contains(&Fault::UnknownPointer) && !dependences.straying.is_empty() {
        let written = results.analysed_edges.iter().filter(|&&at| at < results.first_expanded);
        let operations = written.map(|&at| (at, &module.graph.edges[at].op));
        let operations =
            operations.chain(results.block_ops.iter().map(|(at, edge)| (*at, &edge.op)));
        results.straying =
            placement::straying_accesses(module, dependences, &annotations.stubs, operations);
    }
    Ok(())
}

fn stubs(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    let first = module.graph.edges.len();
    stubs::define(module, &annotations.stubs, annotations.frame_state(), &results.partition);
    results.valid_accesses.extend(first..module.graph.edges.len());
    Ok(())
}

fn replay_graph(State { module, results, .. }: &mut State<'_>) -> PassResult {
    results.replay_graph = module.graph.clone();
    for (at, edge) in &results.block_ops {
        results.replay_graph.edges[*at] = edge.clone();
    }
    Ok(())
}

fn straying_guards(State { module, results, .. }: &mut State<'_>) -> PassResult {
    placement::refuse_if_outside(module, &results.straying);
    Ok(())
}

fn placement(State { module, results, .. }: &mut State<'_>) -> PassResult {
    placement::over_approximate(module, &mut results.partition.placement, &results.analysed_edges);
    Ok(())
}

fn regions(State { module, sites, results, .. }: &mut State<'_>) -> PassResult {
    let calls =
        |behaviour| sites.calls.iter().any(|(name, ..)| module.has_behaviour(name, behaviour));
    let keeps_to_arguments =
        |op: &Op| matches!(op, Op::Unsupported { construct } if construct.keeps_to_arguments());
    let finders = regions::Finders {
        output: calls(cfa::Behaviour::SendsBytes),
        library: calls(cfa::Behaviour::IsInstalled)
            || calls(cfa::Behaviour::KeepsAddresses)
            || module.graph.edges.iter().any(|edge| keeps_to_arguments(&edge.op)),
    };
    regions::keep_stored_addresses(module, &mut results.partition, finders);
    results.dead_stores = regions::assign(module, &results.partition);
    Ok(())
}

fn unknown_pointers(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    results.scratch =
        regions::guard_unknown_accesses(module, &results.partition.unknown, &annotations.public);
    Ok(())
}

fn orders(State { module, annotations, sites, options, results }: &mut State<'_>) -> PassResult {
    results.orders = orders::resolve(module, &annotations.sequencing, sites, results, options);
    Ok(())
}

fn prefix_copies(State { module, results, .. }: &mut State<'_>) -> PassResult {
    let first = module.graph.edges.len();
    copies::expand_prefixes(module, &results.partition.regions);
    results.valid_accesses.extend(first..module.graph.edges.len());
    Ok(())
}

fn argument_vector(State { module, annotations, .. }: &mut State<'_>) -> PassResult {
    if let Some(vector) = annotations.arguments {
        regions::assume_arguments_exist(module, vector);
    }
    Ok(())
}

fn literals(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    literals::over_approximate(
        module,
        &annotations.literals,
        &results.partition,
        &mut results.provenance,
    );
    Ok(())
}

fn linker_symbols(State { module, annotations, results, .. }: &mut State<'_>) -> PassResult {
    linker_symbols::confine(
        module,
        &annotations.undefined,
        &results.partition,
        &mut results.provenance,
        &results.valid_accesses,
        &results.block_ops,
    );
    Ok(())
}

fn unknown_callees(State { module, options, results, .. }: &mut State<'_>) -> PassResult {
    if options.undefined_functions == UndefinedFunctions::Competition {
        unknown_callees::resolve(module, &results.partition, &mut results.provenance);
    }
    Ok(())
}

fn first_page(State { module, options, .. }: &mut State<'_>) -> PassResult {
    if options.undefined_functions == UndefinedFunctions::Competition {
        first_page::over_approximate(module);
    }
    Ok(())
}

fn nans(State { module, results, .. }: &mut State<'_>) -> PassResult {
    floats::nans::havoc_observed(module, &results.partition.regions);
    Ok(())
}

fn definite_assignment(State { module, options, .. }: &mut State<'_>) -> PassResult {
    if options.faults.contains(&Fault::UninitializedRead) {
        let edges = module.reachable_edges();
        definite_assignment::remove_needless_checks(module, edges);
    }
    Ok(())
}
