// SPDX-License-Identifier: Apache-2.0
//! A module for execution: it has one behaviour for each test case, and needs no analysis.
//!
//! A module for proofs covers all C libraries and all orders of evaluation. This one calls the library
//! by name, and evaluates operands in the order of the compiler. Both come from the same syntax trees,
//! so a span denotes the same operation in both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{Fault, Faults, FuncId, Lvalues, Module, NodeId, ObjectId, Options, Span, VarId};

use crate::{Annotations, InstalledSymbols, definite_assignment, lifetimes};

/// A program that runs on test cases.
///
/// In its module, a call of a function without a body is a call of the library. The arguments of such
/// a call are scalars, and include the variable ones. The function `main` of the module initialises the
/// objects with static storage.
pub struct Executable {
    /// The functions and the objects.
    pub module: Module,
    /// What stands for the library and the environment.
    pub world: World,
    /// The source spans of the lvalues, by the expression for their address.
    pub lvalues: Lvalues,
    /// The function that each object stands for, if the address of that function is taken.
    pub functions: BTreeMap<ObjectId, FuncId>,
    /// The external definitions, library variables, constructors and destructors that a run needs
    /// to link the program with the C library.
    pub symbols: LinkedSymbols,
    /// What the observers of a run look for.
    pub observed: Observed,
    /// Whether the compiler leaves an invalid operation on constants in a function, such as `0.0 / 0.0`,
    /// to the processor. gcc does.
    pub keeps_invalid_operations: bool,
}

/// The checks that need an observer of the machine, and what they must know about the source.
#[derive(Default)]
pub struct Observed {
    /// The selected faults.
    pub faults: Faults,
    /// Whether uses of uninitialised values are looked for, although they are not among `faults`.
    pub warns_of_uninitialised: bool,
    /// The variables of inner blocks, with their blocks.
    pub block_variables: Vec<(VarId, Span)>,
    /// The global variables through which functions return structures. They keep no object reachable.
    pub result_parts: BTreeSet<VarId>,
    /// The heads of the loops that must end, each with its span and the number of its edges.
    pub loops: BTreeMap<NodeId, (Span, u32)>,
    /// `None` unless the machine checks the stack.
    pub stack: Option<ObservedStack>,
}

/// What a machine needs to know to find an overflow of the stack.
pub struct ObservedStack {
    /// The size of the stack of the process, in bytes.
    pub size: u64,
    /// What the functions put on it.
    pub frames: cfa_stack::Frames,
}

/// What stands for the library and the environment of a program that runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum World {
    /// A concrete C library. A failure of a run is a violation.
    Concrete,
    /// The models that proofs use, which are a part of the module. A run chooses all that they leave
    /// open, so its failure is only a candidate for a counterexample.
    Modelled {
        /// Whether a run also chooses the contents of uninitialised objects.
        chooses_uninitialised: bool,
    },
}

/// The symbols through which a program and the library find each other.
#[derive(Default)]
pub struct LinkedSymbols {
    /// The function that runs in place of `main`, if there is one. It needs no arguments.
    pub entry: Option<FuncId>,
    /// The functions with external linkage that the program defines.
    pub definitions: BTreeMap<Arc<str>, FuncId>,
    /// The variables of the library that the program declares, such as `optind`.
    pub library_variables: BTreeMap<Arc<str>, Storage>,
    /// The storage of all variables that no file defines.
    pub undefined: BTreeSet<Storage>,
    /// The constructors, in the order in which they run.
    pub constructors: Vec<FuncId>,
    /// The destructors, in the order in which they run.
    pub destructors: Vec<FuncId>,
    /// What the program takes from installed libraries.
    pub installed: InstalledSymbols,
    /// The functions and variables with external linkage that the program defines, if it names `dlsym`.
    pub exports: BTreeMap<Arc<str>, Export>,
    /// The names of the program's source files.
    pub sources: Vec<String>,
}

/// A definition that can be looked up by its name.
#[derive(Clone, Copy)]
pub struct Export {
    /// The position of its file among the [sources](LinkedSymbols::sources).
    pub file: u32,
    /// The object at its address, if all threads have the same.
    pub object: Option<ObjectId>,
}

/// Where a variable with static storage duration is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Storage {
    /// In a CFA variable, since the C variable's address is never taken.
    Variable(VarId),
    /// In an object in memory.
    Object(ObjectId),
}

impl Executable {
    /// The name of an internal library function, which announces that an argument of the next call
    /// points into a member array, as in `strcpy(s.name, text)`. The function takes that pointer
    /// and the number of bytes from there to the end of the member.
    pub const MEMBER_BOUNDS: &str = "__cpa_member_bounds";

    /// The name of an internal library function, which records the bounds of a pointer that is stored. The function
    /// takes a number for the class of the destination, the pointer, its offset in its member array, and the size of
    /// that array. The size is 0 if only its object bounds the pointer.
    pub const STORE_BOUNDS: &str = "__cpa_store_bounds";

    /// The name of an internal library function, which takes a class and a pointer, and returns the recorded offset.
    pub const STORED_OFFSET: &str = "__cpa_stored_offset";

    /// The name of an internal library function, which takes a class and a pointer, and returns the recorded size.
    pub const STORED_SIZE: &str = "__cpa_stored_size";

    /// The name of an internal library function, which takes a class and a pointer, and removes their record.
    pub const FORGET_BOUNDS: &str = "__cpa_forget_bounds";

    /// The name of an internal library function, which takes an address that has become an integer. From then on, no
    /// record applies to a pointer into the object at that address.
    pub const EXPOSE_OBJECT: &str = "__cpa_expose_object";

    /// Whether `name` is that of one of these functions. Their calls are no operations of the program.
    pub fn keeps_bounds(name: &str) -> bool {
        [
            Self::MEMBER_BOUNDS,
            Self::STORE_BOUNDS,
            Self::STORED_OFFSET,
            Self::STORED_SIZE,
            Self::FORGET_BOUNDS,
            Self::EXPOSE_OBJECT,
        ]
        .contains(&name)
    }

    /// Completes a module that the front end has lowered for execution.
    pub fn new(
        mut module: Module,
        annotations: Annotations,
        symbols: LinkedSymbols,
        mut observed: Observed,
        options: &Options,
    ) -> Self {
        let edges = 0..module.graph.edges.len();
        lifetimes::mark_ends(&mut module, &annotations.scopes, edges);
        if observed.faults.contains(&Fault::UninitializedRead) {
            let edges = Vec::from_iter(0..module.graph.edges.len());
            definite_assignment::remove_needless_checks(&mut module, edges);
        } else {
            observed.warns_of_uninitialised = true;
        }
        if observed.faults.contains(&Fault::NonTermination) {
            observed.loops = cfa_termination::loops(&module);
        }
        if observed.faults.contains(&Fault::StackOverflow) {
            let frames = cfa_stack::Frames::new(&module, &annotations.scopes, &annotations.stack);
            observed.stack =
                cfa_stack::process_size(options).map(|size| ObservedStack { size, frames });
        }
        observed.block_variables = annotations.scopes.block_variables;
        let functions = annotations.callbacks.functions.into_iter().collect();
        Self {
            module,
            world: World::Concrete,
            lvalues: annotations.lvalues,
            functions,
            symbols,
            observed,
            keeps_invalid_operations: options.dialect.compiler == cfa::Compiler::Gcc,
        }
    }
}
