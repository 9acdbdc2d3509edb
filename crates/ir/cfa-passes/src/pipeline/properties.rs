// SPDX-License-Identifier: Apache-2.0
//! What passes need and give.

use super::Pass;

/// A fact about a module, or about the results so far. It holds trivially if the module lacks the
/// construct, or if no selected check depends on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Property {
    /// Each loop is one of the source, with the edges that the front end has recorded for it.
    SourceLoops,
    /// Copies and fills are single operations, unless the hardware can observe their steps.
    BlockOperations,
    /// The interpreter can run the module: no store is removed, and nothing is over-approximated
    /// that a run decides.
    Executable,
    /// The survey that an earlier pass has made, if any, tells where pointers may point. A pass
    /// preserves this unless it lets a pointer of the program point to something else.
    KeptPointsTo,
    /// Frame conditions have been translated into run-time tests, and each loop with a contract is
    /// replaced by one arbitrary iteration.
    FrameCode,
    /// The strings of `argv` are allocated.
    ArgumentStrings,
    /// Under `-ffast-math`, floating-point operations have unmodelled results.
    OpenFloatResults,
    /// The code after an assertion of a false constant is connected to the graph.
    Continuations,
    /// Each function that code outside the program may call has an explicit call edge in the graph.
    Callbacks,
    /// `setjmp` and `longjmp` are branches and returns.
    Jumps,
    /// The guard of an overflow that is certain does not end the execution.
    NonFatalOverflows,
    /// Tail-recursive functions that access memory have been turned into loops.
    TailLoops,
    /// The symbols of the linker point into allocated sections.
    SectionObjects,
    /// Registers and masks are variables, and each priority has its own copies of functions and
    /// their objects.
    HardwareState,
    /// Each declared object has its own address.
    Addresses,
    /// The ends of the blocks of local objects are marked.
    LifetimeEnds,
    /// The uses of sections that are not modelled are unsupported.
    SectionGuards,
    /// The writes to the input of a fuzz target have guards.
    InputGuards,
    /// Accesses to objects that are poisoned for AddressSanitizer, or protected, are unsupported.
    PoisonGuards,
    /// Each load of a pointer from a union of pointers to unrelated structures has a guard.
    VariantGuards,
    /// Accesses to device memory have been replaced, so that no remaining load or store goes to a
    /// device.
    DeviceAccesses,
    /// Calls that run interrupt and signal handlers are inserted wherever a handler can make a
    /// difference.
    Preemption,
    /// The graph has all calls and jumps that an execution can make.
    AllControlFlow,
    /// The locals that cannot keep one address for all their lifetimes are known.
    EscapingLocals,
    /// Loops and recursions have their checks of termination.
    TerminationChecks,
    /// Large frames, recursions and allocations on the stack have their checks.
    StackChecks,
    /// The escaping locals are allocated dynamically.
    DynamicLocals,
    /// `munmap` of a variable or of an object on the stack is unsupported.
    UnmappingGuards,
    /// Operations end the objects that a function has allocated on the stack, before it returns.
    FrameEnds,
    /// The loops and recursions that may never end check for leaks.
    LeakChecksInCycles,
    /// Atomic sections are calls of thread primitives.
    AtomicSections,
    /// Each access that may race has a guard.
    RaceChecks,
    /// Fills and the copies of units are loads and stores.
    ExpandedCopies,
    /// The points-to sets are known.
    PointsTo,
    /// Loads and stores are little-endian, whatever the target is.
    LittleEndian,
    /// The addresses that have passed through integers and may have left their objects are known.
    StrayingAccesses,
    /// The stubs write the memory that their arguments reach.
    StubBodies,
    /// A copy of the graph has been saved, on which counterexamples are replayed.
    ReplayGraph,
    /// An access whose address has passed through an integer is unsupported if it lies outside its
    /// object.
    StrayingGuards,
    /// A proof holds for every placement of the objects.
    AnyPlacement,
    /// Each memory operation has its region, and dead stores are removed.
    Regions,
    /// No counterexample relies on what a pointer from the environment points to.
    UnknownPointerGuards,
    /// Operands that conflict are evaluated in each order, or the order is an assumption.
    EvaluationOrders,
    /// The copies of prefixes, which `realloc` makes, are loads and stores.
    ExpandedPrefixes,
    /// The elements of `argv` below `argc` are not null.
    NonNullArguments,
    /// Pointers into literals that may share their storage may be equal.
    OverlappingLiterals,
    /// The uses of undefined objects to which only a linker gives a meaning are unsupported.
    LinkerSymbolGuards,
    /// Under the rules of SV-COMP, a call through a pointer is unsupported only if it selects a function of
    /// the program that has another type.
    UnknownCallees,
    /// Under the rules of SV-COMP, a proof also holds if objects lie in the first page.
    AnyPage,
    /// The sign and the payload of a NaN are arbitrary where they can be observed.
    ArbitraryNans,
    /// Variables that are certainly initialised are not checked for it.
    DefiniteAssignment,
}

/// The properties that hold at a point of the pipeline.
pub(super) struct Properties(Vec<Property>);

impl Properties {
    /// What holds before the first pass.
    pub(super) fn of_front_end() -> Self {
        Self(vec![Property::SourceLoops, Property::BlockOperations, Property::Executable])
    }

    pub(super) fn contains(&self, property: Property) -> bool {
        self.0.contains(&property)
    }

    /// Changes to what holds after a pass. Fails if the pass lacks something that it needs.
    pub(super) fn advance(&mut self, pass: &Pass) -> Result<(), String> {
        if let Some(missing) = pass.needs.iter().find(|&&needed| !self.contains(needed)) {
            return Err(format!("`{}` needs {missing:?}", pass.name));
        }
        self.0.retain(|property| !pass.destroys.contains(property));
        self.0.extend(pass.gives);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pipeline::PASSES;

    fn check_order(passes: &[Pass]) -> Result<(), String> {
        let mut properties = Properties::of_front_end();
        passes.iter().try_for_each(|pass| properties.advance(pass))
    }

    /// The pipeline with one pass moved right behind a later one.
    fn delayed(name: &str, later: &str) -> Vec<Pass> {
        let position = |name| PASSES.iter().position(|pass| pass.name == name).unwrap();
        let mut passes = PASSES.to_vec();
        passes[position(name)..=position(later)].rotate_left(1);
        passes
    }

    #[test]
    fn each_pass_has_what_it_needs() {
        assert_eq!(check_order(PASSES), Ok(()));
    }

    #[test]
    fn a_property_is_missing_before_it_is_given() {
        let error = check_order(&delayed("dynamic_locals", "races")).unwrap_err();
        assert_eq!(error, "`races` needs DynamicLocals");
    }

    #[test]
    fn a_property_is_missing_after_it_is_destroyed() {
        let error = check_order(&delayed("replay_graph", "regions")).unwrap_err();
        assert_eq!(error, "`replay_graph` needs Executable");
    }
}
