// SPDX-License-Identifier: Apache-2.0
//! Represents C programs as typed control-flow automata.
//!
//! `cfa-c` builds these automata (CFAs) from C.
//!
//! ```
//! let text = "int main(void) { int i = 0; while (i < 9) i++; ERROR: return i; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let targets = program.targets(&cfa::Property::default_errors());
//! assert_eq!(program.loops.heads.len(), 1);
//! assert!(program.leading_to(&targets).contains(&program.entry));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! - IR: [`ir`], `ids`, [`exprs`], `program`, `step`, `table`; [`verify`] checks its invariants.
//! - The module of a program: `objects`, [`addresses`], `checked`, `flow`, `derivation`.
//! - Semantics: [`mod@eval`], `machine_model`, `libc`, `behaviours`, [`assertions`], `checks`, `property`,
//!   [`firmware`], [`threads`].
//! - Analyses: `loops`, [`liveness`], `postdominators`, `reachability`, `scc`, `relevance`.
//! - Transformations: `builder`, `cursor`, `rewrite`, `slice`, `path_program`, `summarized`.
//! - Source mapping: `location`, `names`, [`types`], `lvalues`, `sites`, [`cexpr`], `dump`.

pub mod addresses;
pub mod assertions;
mod behaviours;
mod builder;
pub mod cexpr;
mod checked;
mod checks;
mod construct;
mod cursor;
mod derivation;
mod dump;
pub mod eval;
pub mod exprs;
pub mod firmware;
mod flow;
mod function_key;
mod ids;
pub mod ir;
mod libc;
pub mod liveness;
mod location;
mod loops;
mod lvalues;
mod machine_model;
mod marks;
mod member_pointers;
mod members;
mod names;
mod objects;
mod path_program;
pub mod pointees;
mod postdominators;
mod program;
mod property;
mod reachability;
mod relevance;
mod rewrite;
mod roles;
mod scc;
mod sites;
mod slice;
mod step;
mod summarized;
mod table;
pub mod termination;
pub mod threads;
pub mod types;
pub mod verify;

pub use behaviours::{Behaviour, Behaviours};
pub use builder::{Adjacency, Finished, RawGraph};
pub use checked::{CheckedModule, ListedGuard, Subject, UnsequencedEdges};
pub use checks::{Category, Fault, Faults, Guard, Operands};
pub use construct::{Construct, PROTECTION};
pub use cursor::Builder;
pub use derivation::Derivation;
pub use eval::{Undefined, eval};
pub use exprs::Exprs;
pub use flow::{FlowBuilder, FlowGraph, Link, LinkKind};
pub use function_key::{Definitions, FunctionKey};
pub use ids::{
    BlockId, EdgeId, ExprId, FuncId, LoopId, NodeId, ObjectId, PointId, RegionId, VarId,
};
pub use ir::{
    AllocKind, BinOp, Body, CmpOp, Edge, Expr, ExprKind, FloatFn, FloatOp, FloatTy, Function,
    HavocOrigin, IntTy, Linkage, Node, Object, Op, Region, Roots, Scope, Span, UNUSUAL_INPUT, UnOp,
    Var,
};
pub use libc::{Choice, VERSIONS, plain_name};
pub use location::{LineTable, Location};
pub use loops::{Loop, Loops};
pub use lvalues::{Lvalues, lvalue_span};
pub use machine_model::{
    Architecture, BitFields, CLibrary, Compiler, Dialect, Extent, FlexibleArrays, MARGIN,
    MachineModel, Packing, ZeroedPadding,
};
pub use marks::{Mark, cut_edges};
pub use member_pointers::{BoundsSource, Holder, MemberPointer, MemberPointers, Receiver};
pub use members::{Member, Members, PointerVariant};
pub use names::{Declaration, LoopKind, LoopStatement, Name, source_name};
pub use numeric::{Congruence, floats};
pub use objects::{
    Check, CopyShape, Filling, Module, ObjectOp, PointerExpr, Query, Sites, UniqueNames,
    removed_by_passes,
};
pub use postdominators::Postdominators;
pub use program::{Allocation, MAX_ARGC, Options, Program, Source, UndefinedFunctions, Unwinding};
pub use property::{Property, PropertyError};
pub use reachability::reachable;
pub use rewrite::{Cell, Rewriter};
pub use roles::{Contract, FunctionRole, Role};
pub use scc::{components, on_cycles};
pub use sites::{
    FileFunction, FileVariable, LoopGraph, LoopSite, LoopSites, LoopSyntax, Part, ScalarType,
    SiteKind, Visible, VisibleStorage,
};
pub use slice::Slice;
pub use step::Step;
pub use summarized::{LargeBlock, SummarizedCfa};
pub use table::Table;
