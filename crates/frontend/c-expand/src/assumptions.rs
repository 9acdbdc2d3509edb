// SPDX-License-Identifier: Apache-2.0
//! Assumptions that are reported only if the code that relies on them is reachable in the CFA.
//!
//! Most state the scope of a verdict. One that an ordinary program may break has an open
//! [check](Assumption::check) instead, at each place that relies on it.

use std::collections::BTreeMap;
use std::fmt;

use cfa::{Fault, Function, NodeId, Op, RawGraph, Span};

/// An unchecked premise of lowering on which a verdict may depend. `Display` gives the clause that
/// the report shows to the user.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assumption {
    /// Only the program changes volatile objects.
    Volatile,
    /// Only the program changes volatile objects, except for objects in device memory.
    VolatileOutsideDevices,
    /// Only reads of volatile scalars are inputs. A volatile object that is copied as a whole, or
    /// read through a non-volatile pointer, has the value that the program has written.
    VolatileScalars,
    /// An uninitialised pointer points to no object, whatever the program assumes about it.
    NoGuessedPointers,

    /// The named compiler-specific behaviour is that of gcc 12, because no compiler was probed.
    DefaultDialect(&'static str),
    /// A static assertion that cannot be evaluated holds.
    StaticAssertion,
    /// The compiler rounds every floating-point product, and does not fuse it with an addition.
    NoFusion,
    /// The first function satisfies the contract of the second.
    Contract([String; 2]),
    /// The objects of `is_fresh` have no other names in a function whose calls are replaced.
    Separation,
    /// The memory that a contract lets a loop or a call assign is initialised afterwards.
    InitialisedTargets,
    /// Code that is verified against a contract does not depend on changes of the C library's
    /// state, other than `errno`, that the contract hides.
    LibraryState,
    /// Functions without a body write only what the frame of the enclosing contract permits.
    OpaqueFrame,
    /// A fault does not matter where a pragma disables its check.
    DisabledCheck(Fault),
    /// A variable that no file defines is a separate object of its declared type, and not a symbol
    /// that the linker defines.
    UndefinedObjects,
    /// The named weak symbol is null.
    UndefinedWeak(String),
    /// Calls of the named function ignore its inline definition.
    ExternalDefinition(String),
    /// The condition under which a library model holds.
    Library(&'static str),
    /// A function behaves as the user's specification entry says, as (function name, source
    /// position of the entry).
    Specified(String, String),
    /// Functions without a body do what their attributes say.
    Declarations,
    /// The named function without a body returns new objects.
    Allocator(String),
    /// The named attribute, which is not checked, is true.
    UncheckedAttribute(&'static str),
    /// Functions without a body make no invalid access through their arguments, and free none.
    ValidArguments,
    /// The functions of installed libraries that have no entry free none of their arguments.
    NoRelease,
    /// Inline assembly does only what it declares.
    Assembly,
    /// Inline assembly makes no invalid access through the pointers among its operands.
    AssemblyAccesses,
    /// A mapped file reaches into the last page of its mapping.
    LongFile,
    /// A called pointer from the environment denotes a function without a body.
    ForeignCallee,
    /// Functions without a body initialise the non-`const` objects that they are given, and do not
    /// write through addresses from earlier calls.
    NoRetention,
    /// Functions without a body respect the types of their arguments: for example, they do not
    /// write through a pointer to `const`, and stay within the member that they are given.
    TypedAccess,
    /// Only the source calls the program's own version of the named library function.
    Interposed(&'static str),
    /// The named function has the results of glibc.
    GlibcResult(String),
}

impl Assumption {
    /// The [premise](Fault::is_premise) that takes the place of the assumption wherever it is checked.
    pub fn check(&self) -> Option<Fault> {
        match self {
            Self::LongFile => Some(Fault::ShortFile),
            Self::AssemblyAccesses => Some(Fault::UncheckedAssembly),
            Self::ExternalDefinition(_) => Some(Fault::UncheckedInline),
            _ => None,
        }
    }
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Volatile => f.write_str("volatile objects are changed only by the program"),
            Self::VolatileOutsideDevices => f.write_str(
                "volatile objects outside device memory are changed only by the program",
            ),
            Self::VolatileScalars => f.write_str(
                "a volatile object that is copied as a whole, or read through a pointer without \
                 that qualifier, has the value that the program has written",
            ),
            Self::NoGuessedPointers => f.write_str(
                "an uninitialised pointer points to no object, whatever is assumed about it",
            ),
            Self::NoFusion => f.write_str("no floating-point multiplication is fused with an addition, as with -ffp-contract=off"),
            Self::Contract([function, name]) if function == name => write!(f, "'{function}' satisfies its contract"),
            Self::Contract([function, name]) => write!(f, "'{function}' satisfies the contract of '{name}'"),
            Self::Separation => f.write_str(
                "a function whose calls are replaced reaches an object that is_fresh describes only \
                 through that pointer",
            ),
            Self::InitialisedTargets => f.write_str("what a contract lets a loop or a call assign is initialised afterwards"),
            Self::LibraryState => f.write_str(
                "code that is verified against a contract does not depend on changes of the state \
                 of the C library, other than errno, that the contract hides",
            ),
            Self::OpaqueFrame => f.write_str("code without a body writes only what the enclosing contracts permit"),
            Self::StaticAssertion => f.write_str("static assertions that cannot be evaluated hold"),
            Self::Library(text) => f.write_str(text),
            Self::DisabledCheck(fault) => {
                write!(f, "the check '{}' is not needed where a pragma disables it", fault.name())
            }
            Self::DefaultDialect(text) => write!(f, "{text}, as in gcc 12; name your compiler with --cc"),
            Self::Specified(name, position) => {
                write!(f, "'{name}' behaves as its specification at {position} says")
            }
            Self::Declarations => f.write_str("a function without a body behaves as its declaration says"),
            Self::Allocator(name) => write!(f, "'{name}' returns new objects, which are released only by a function that may do so"),
            Self::UncheckedAttribute(name) => write!(f, "the attribute '{name}' is true where it is not checked"),
            Self::ValidArguments => f.write_str(
                "a function without a body makes no invalid access through its arguments and \
                 frees none",
            ),
            Self::NoRelease => f.write_str("a library call whose arguments cannot be checked frees none of them"),
            Self::Assembly => f.write_str(
                "inline assembly continues with the next statement, accesses only what its operands \
                 reach, and changes only its outputs unless it clobbers memory",
            ),
            Self::AssemblyAccesses => f.write_str("inline assembly makes no invalid access"),
            Self::LongFile => f.write_str("a file that is mapped reaches into the last page of the mapping"),
            Self::ForeignCallee => f.write_str(
                "a called pointer that matches no function of the program points to a function \
                 without a body",
            ),
            Self::NoRetention => f.write_str(
                "a function without a body initialises the objects that it is given, unless as \
                 const, and does not write through addresses that it got in earlier calls",
            ),
            Self::TypedAccess => f.write_str(
                "a function without a body follows the types of its arguments: it keeps to const \
                 and to the member that it is given, takes no pointer from plain bytes, and no \
                 function from a context pointer or a member that points to an incomplete type",
            ),
            Self::Interposed(name) => write!(
                f,
                "the program's own '{name}' is not called by internals of the C library or by \
                 compiler-generated code"
            ),
            Self::GlibcResult(name) => {
                write!(
                    f,
                    "'{name}' returns the values that it has with GCC and glibc; C allows others"
                )
            }
            Self::UndefinedObjects => f.write_str(
                "a variable that no file defines is an object of its own with the declared type, \
                 and no symbol of the linker",
            ),
            Self::UndefinedWeak(name) => {
                write!(f, "no library defines the weak symbol '{name}', so its address is null")
            }
            Self::ExternalDefinition(name) => {
                write!(
                    f,
                    "calls of '{name}' use its external definition, not the inline definition, \
                 which may differ"
                )
            }
        }
    }
}

/// A construct that relies on an assumption.
struct AssumptionUse {
    assumption: Assumption,
    node: Option<NodeId>,
    span: Span,
}

/// The uses of assumptions in a program.
#[derive(Default)]
pub struct Assumptions {
    uses: Vec<AssumptionUse>,
}

impl Assumptions {
    /// Records a use that is evaluated at `node`; `None` for file scope and static initialisers.
    pub fn add(&mut self, assumption: Assumption, node: Option<NodeId>, span: Span) {
        self.uses.push(AssumptionUse { assumption, node, span });
    }

    /// The assumptions of the code that is reachable from some nodes, each with its first use.
    pub fn reachable(
        &self,
        graph: &RawGraph,
        funcs: &[Function],
        mut worklist: Vec<NodeId>,
    ) -> BTreeMap<Assumption, Span> {
        let mut found = BTreeMap::new();
        if self.uses.is_empty() {
            return found;
        }
        let leaving = graph.leaving();
        let entry = |func: cfa::FuncId| funcs[func.index()].body.map(|body| body.entry);
        let mut reached = vec![false; graph.len()];
        while let Some(node) = worklist.pop() {
            if std::mem::replace(&mut reached[node.index()], true) {
                continue;
            }
            for edge in leaving.of(node.index()).iter().map(|edge| &graph.edges[*edge as usize]) {
                worklist.push(edge.dst);
                if let Op::Call { callee, .. } = edge.op {
                    worklist.extend(entry(callee));
                }
            }
        }
        // A side-effect-free operand is lowered at a node that is never connected.
        let is_reachable = |node: NodeId| match leaving.of(node.index()) {
            [] => entry(graph.func(node)).is_some_and(|entry| reached[entry.index()]),
            _ => reached[node.index()],
        };
        for used in self.uses.iter().filter(|used| used.node.is_none_or(is_reachable)) {
            found.entry(used.assumption.clone()).or_insert(used.span);
        }
        found
    }
}
