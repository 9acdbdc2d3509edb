// SPDX-License-Identifier: Apache-2.0
//! The cost model: the steps of each basic operation.
//!
//! The costs are derived from a regression of the CPU time of stages, in nanoseconds, on their numbers of
//! operations. Each cost thus includes the code around its operation. No verdict rests on a cost:
//! a wrong one only gives an engine more or less than its share of the time.

use crate::Steps;

/// The number of steps that one operation of some kind is charged.
#[derive(Clone, Copy, Debug)]
pub struct Cost(u64);

impl Cost {
    /// A check of the budget of a stage.
    pub const BUDGET_CHECK: Self = Self(22);
    /// Building an engine, for each edge of its program.
    pub const ENGINE_EDGE: Self = Self(1_500);
    /// Slicing, for each edge of the program.
    pub const SLICED_EDGE: Self = Self(1_500);
    /// A transfer of abstract interpretation in any domain.
    pub const TRANSFER: Self = Self(2_300);
    /// Publishing the result of a pass, for each node.
    pub const PUBLISHED_NODE: Self = Self(320);
    /// An operation of the points-to analysis.
    pub const POINTS_TO_OPERATION: Self = Self(200);
    /// A visit of a target or a field by the points-to analysis.
    pub const POINTS_TO_TARGET: Self = Self(60);
    /// A transfer of the memory domain, for each object and cell of the state.
    pub const HEAP_STATE: Self = Self(52);
    /// A join of the memory domain, for each object and cell.
    pub const HEAP_JOIN: Self = Self(1_300);
    /// Finding the fields at a place of the heap.
    pub const HEAP_PLACE: Self = Self(66);
    /// A visit of all fields of a class, for each field.
    pub const HEAP_FIELD: Self = Self(160);
    /// A step in the search for a bound of a linear form.
    pub const LINEAR_BOUND: Self = Self(150);
    /// A transfer of the CPA algorithm, with the upkeep of its graph.
    pub const CPA_TRANSFER: Self = Self(3_000);
    /// A comparison or merge of two states of the CPA algorithm.
    pub const CPA_COMPARISON: Self = Self(46);
    /// The abstract evaluation of a node of an expression.
    pub const EXPRESSION: Self = Self(310);
    /// A transfer of the value analysis, also during interpolation.
    pub const VALUE_TRANSFER: Self = Self(35);
    /// A transfer of the interval analysis.
    pub const INTERVAL_TRANSFER: Self = Self(180);
    /// A term of an affine form whose bounds are computed.
    pub const AFFINE_TERM: Self = Self(60);
    /// A transfer of the octagon analysis.
    pub const OCTAGON_TRANSFER: Self = Self(2_500);
    /// The update of an entry of an octagon.
    pub const OCTAGON_ENTRY: Self = Self(3);
    /// A transfer of the shape analysis, for each variable, object and symbol.
    pub const SHAPE_TRANSFER: Self = Self(240);
    /// Changing an object of a memory graph, for each of its cells.
    pub const SHAPE_CELL: Self = Self(100);
    /// An entailment between two memory graphs, for each variable and object.
    pub const SHAPE_COMPARISON: Self = Self(370);
    /// The symbolic execution of a basic block by bounded model checking.
    pub const SYMBOLIC_BLOCK: Self = Self(230);
    /// Merging two symbolic states, for each variable and object.
    pub const SYMBOLIC_MERGE: Self = Self(31);
    /// Adding a monomial to a polynomial.
    pub const MONOMIAL: Self = Self(71);
    /// Normalising a polynomial of a loop summary.
    pub const POLYNOMIAL: Self = Self(1_500);
    /// The update of an entry in Gaussian elimination.
    pub const MATRIX_ENTRY: Self = Self(6);
    /// Building an SMT term.
    pub const TERM: Self = Self(550);
    /// A visit of an SMT term.
    pub const TERM_VISIT: Self = Self(38);
    /// A byte of memory in the counterexample for the model of a path.
    pub const MODEL_BYTE: Self = Self(200);
    /// Building a word of a circuit.
    pub const WORD: Self = Self(120);
    /// Computing the value of a word.
    pub const WORD_VALUE: Self = Self(37);
    /// Building a gate.
    pub const GATE: Self = Self(580);
    /// Creating a SAT solver.
    pub const SAT_SOLVER: Self = Self(800_000);
    /// Adding a clause.
    pub const SAT_CLAUSE: Self = Self(660);
    /// A query of the SAT solver, for each of its variables.
    pub const SAT_VARIABLE: Self = Self(68);
    /// The decisions of the SAT solver between two polls of its stop condition.
    pub const SAT_DECISIONS: Self = Self(360);
    /// The propagations of the SAT solver between two polls of its stop condition, for each unit of
    /// the square root of the number of variables.
    pub const SAT_DECISIONS_SCALED: Self = Self(6);
    /// A conflict, for each unit of the square root of the number of variables.
    pub const SAT_CONFLICT: Self = Self(1_200);
    /// A literal of a learned clause.
    pub const SAT_LEARNED_LITERAL: Self = Self(1_300);
    /// Creating a context of Z3.
    pub const Z3_CONTEXT: Self = Self(15_000_000);
    /// A query of Z3.
    pub const Z3_CHECK: Self = Self(400_000);
    /// A unit of Z3's own count of resources.
    pub const Z3_RESOURCE: Self = Self(230);
    /// A unit of Z3's resource count in a query about floating-point numbers. Z3 5.3 counts little
    /// of the work of bit-blasting floating-point circuits.
    pub const Z3_FLOAT_RESOURCE: Self = Self(1_500);
    /// Compiling an edge for the interpreter.
    pub const COMPILED_EDGE: Self = Self(500);
    /// An instruction of the interpreter.
    pub const INSTRUCTION: Self = Self(5);
    /// Entering the interpreter, as for each instruction of a trace.
    pub const INTERPRETER_CALL: Self = Self(39);
    /// Restarting the interpreter, for each page and object.
    pub const RESTORED_OBJECT: Self = Self(1_400);
    /// Choosing the inputs of a run of the fuzzer.
    pub const FUZZING_RUN: Self = Self(210);
    /// An input of a run of the fuzzer.
    pub const FUZZING_INPUT: Self = Self(130);
    /// A branch or comparison that a run covers.
    pub const FUZZING_FEATURE: Self = Self(8);
    /// An instruction of a test case in the concrete world, or as much work of its library.
    pub const CONCRETE_INSTRUCTION: Self = Self(2);
    /// A step in the replay of a counterexample.
    pub const REPLAYED_STEP: Self = Self(120);
    /// A step of the object-level interpreter.
    pub const OBJECT_STEP: Self = Self(180);
    /// A decision in the exploration of schedules.
    pub const SCHEDULING_DECISION: Self = Self(6_000);
    /// Copying an input of an execution with threads.
    pub const COPIED_INPUT: Self = Self(60);
    /// Hashing a value of a state with threads.
    pub const FINGERPRINT: Self = Self(72);

    /// The steps of so many operations.
    #[inline]
    pub const fn of(self, count: usize) -> Steps {
        Steps::new(self.0.saturating_mul(count as u64))
    }
}
