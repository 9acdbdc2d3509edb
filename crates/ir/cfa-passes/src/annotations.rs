// SPDX-License-Identifier: Apache-2.0
//! What the front end tells the passes beside the module.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{EdgeId, ExprId, Fault, FuncId, ObjectId, Options};
use cfa_analysis::memory::Environment;
use rustc_hash::FxHashSet;

use crate::{
    ArgumentVector, BitFieldAccess, Callbacks, Failure, FrameState, Frames, Linker, Literal,
    LongJumps, Measure, Scopes, Sequencing, Stub, iteration,
};

/// What the passes must know about the source of a module. A pass that copies or replaces code keeps
/// these facts true; what it finds out itself goes into the `Results` of the pipeline.
#[derive(Clone, Default)]
pub struct Annotations {
    /// The source blocks in which locals are declared, which determine their lifetimes.
    pub scopes: Scopes,
    /// What the source declares on the stack.
    pub stack: cfa_stack::Declarations,
    /// The evaluations whose order is unspecified.
    pub sequencing: Sequencing,
    /// How the source uses hardware. The pass `hardware` consumes this field.
    pub firmware: cfa_firmware::Annotations,
    /// The symbols and sections of the linker.
    pub linker: Linker,
    /// The functions that stand for code which is not analysed.
    pub stubs: Vec<Stub>,
    /// What types say about the memory that code outside the program is given.
    pub pointees: Arc<cfa::pointees::Pointees>,
    /// The ways in which code outside the program may obtain and call the program's functions.
    pub callbacks: Callbacks,
    /// The frame conditions of contracts, if there are any.
    pub frames: Option<Frames>,
    /// The loops with contracts.
    pub loop_contracts: iteration::LoopContracts,
    /// The clauses `decreases` of the loops that their contracts do not replace.
    pub measures: Vec<Measure>,
    /// The failures of assertions that end an execution.
    pub failures: Vec<Failure>,
    /// The source spans of the lvalues, by the expression for their address.
    pub lvalues: cfa::Lvalues,
    /// The accesses to bit-fields, if the program has threads.
    pub bit_fields: Vec<BitFieldAccess>,
    /// The library models whose accesses are covered by checks at their calls.
    pub prechecked: FxHashSet<FuncId>,
    /// The vector `argv`, if its elements below `argc` are known to be non-null.
    pub arguments: Option<ArgumentVector>,
    /// The edge that terminates `argv`, if its strings are to be objects.
    pub argument_strings: Option<EdgeId>,
    /// The objects that may share their storage.
    pub literals: BTreeMap<ObjectId, Literal>,
    /// The objects that no file defines.
    pub undefined: BTreeSet<ObjectId>,
    /// The global variable that receives each pointer whose memory is poisoned for AddressSanitizer.
    pub last_poisoned: Option<cfa::VarId>,
    /// The global variable that receives each pointer whose pages may become inaccessible, as by `mprotect`.
    pub last_protected: Option<cfa::VarId>,
    /// Whether such pages may become inaccessible to reads too.
    pub protects_from_reads: bool,
    /// The calls of `setjmp` and `longjmp`.
    pub long_jumps: LongJumps,
    /// The scalar objects whose addresses the environment can certainly obtain.
    pub public: Vec<ObjectId>,
    /// Whether pointers from the environment can point only to objects whose address is in memory.
    pub isolated: bool,
    /// Whether all variables that a pointer from the environment may point to are objects.
    pub externals_in_memory: bool,
}

impl Annotations {
    /// The variables of the current frame, if there are frame conditions.
    pub(crate) fn frame_state(&self) -> Option<FrameState> {
        self.frames.as_ref().map(|frames| frames.state)
    }

    /// What the points-to analysis must know.
    pub(crate) fn environment(&self, options: &Options) -> Environment {
        let arguments = self.stubs.iter().flat_map(|stub| &stub.arguments);
        let leaks = [Fault::MemoryLeak, Fault::UnfreedMemory];
        Environment {
            escaping: arguments.map(|argument| argument.escape).collect(),
            pointees: Arc::clone(&self.pointees),
            functions: self.callbacks.functions.clone(),
            literals: self.literals.keys().copied().collect(),
            isolated: self.isolated,
            externals_in_memory: self.externals_in_memory,
            scanned: leaks.iter().any(|fault| options.faults.contains(fault)),
            checks_lifetimes: options.faults.contains(&Fault::UseAfterScope),
        }
    }

    /// Replaces each address expression by its entry in `images`, which is indexed by expression.
    pub(crate) fn substitute(&mut self, images: &[ExprId]) {
        let locals = std::mem::take(&mut self.scopes.locals).into_iter();
        self.scopes.locals = locals.map(|(at, local)| (images[at.index()], local)).collect();
        self.lvalues = self.lvalues.drain().map(|(at, all)| (images[at.index()], all)).collect();
        for BitFieldAccess { location, .. } in &mut self.bit_fields {
            location.address = images[location.address.index()];
        }
    }
}
