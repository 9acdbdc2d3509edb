// SPDX-License-Identifier: Apache-2.0
//! Lowering of C to control-flow automata: the driver and its shared state.
//!
//! Floating-point values are represented by their bits and pointers by addresses. Objects
//! that need no address live in variables, all others in memory (`lvalue`, `object`). A value of an
//! unmodelled type such as `_Float128` is *opaque*: it may be declared and copied, but any other
//! use becomes an [`Op::Unsupported`] edge.

mod aggregates;
mod agreement;
mod assembly;
mod assertion;
mod assign;
mod assumptions;
mod bindings;
mod builtin;
mod call;
mod caller;
mod checks;
mod computed_gotos;
mod context;
mod contracts;
mod control;
mod cprover;
mod decl;
mod emitter;
mod execution;
mod expr;
mod finish;
mod firmware;
mod function;
mod globals;
mod implicit_calls;
mod init;
mod installed;
mod intrinsic;
mod labels;
mod libc;
mod linkage;
mod linker_symbols;
mod loop_contracts;
mod loop_sites;
mod lvalue;
mod missing_code;
mod multiword;
mod object;
mod obstacks;
mod ops;
mod promises;
mod qualifiers;
mod restrictions;
mod side_effects;
mod sorting;
mod source_facts;
mod special_symbols;
mod specified;
mod startup;
mod stmt;
mod tail_calls;
mod threads;
mod undefined;
mod undefined_variables;
mod unsequenced;
mod unwinding;
mod variables;
mod variadic;
mod vfork;

pub(crate) use source_facts::{Purpose, SourceFacts};

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use c_expand::Val;
use c_libc::Links;
use c_libc::names::DELIVER_SIGNAL;
use c_sema::{Declared, Extent, FunctionCasts, Preanalysis, SemanticModel, UnitModel};
use c_syntax::tokenize;
use cfa::exprs::Exprs;
use cfa::ir::{Function, Op, Span, Var};
use cfa::{
    Declaration, ExprId, FuncId, LoopStatement, MachineModel, NodeId, Options, RawGraph, Source,
    UniqueNames, VarId,
};
use cfa_passes::{Annotations, Executable, InstalledAddresses, Lowered};
use rustc_hash::FxHashMap;

use crate::ast::{Ast, ExprRef, Item, Param, Range, StmtRef};
use crate::error::{LoadError, ParseError};
use crate::layout::Record;
use crate::symbols::{SymbolKey, Symbols};
use crate::types::{FunctionType, Type};

use c_expand::Alive;
use context::{Block, Cx, Label, Switch};
use lvalue::{Place, Slot};
use object::Memory;

/// Deeper expressions are spilled to temporaries, so that recursive traversals are safe.
const DEPTH_LIMIT: u32 = 200;

/// Where the object or function of a declaration is.
#[derive(Clone, Debug)]
enum Binding {
    /// A variable of scalar type.
    Var(VarId, Type),
    /// An object that is in memory or in several variables.
    Place(Place, Type),
    /// A variable of an unmodelled type.
    Opaque(Type),
    Func(FuncId),
}

impl Binding {
    /// The variables that hold the bound object; empty if the object is in memory, or the binding
    /// is no object.
    fn vars(&self) -> Vec<VarId> {
        match self {
            Self::Var(var, _) => vec![*var],
            Self::Place(Place::Vars(slots, _), _) => slots.iter().map(|slot| slot.var).collect(),
            _ => Vec::new(),
        }
    }
}

/// The C-level information that supplements a [`Function`].
#[derive(Clone)]
struct Signature {
    ret: Type,
    params: Vec<Type>,
    /// The variables of each parameter: one per scalar leaf, none for an opaque parameter.
    vars: Vec<Rc<[Slot]>>,
    /// The global variables that pass the parts of a returned structure.
    ret_parts: Option<Rc<[Slot]>>,
    /// The hidden parameter with the address at which a large structure result is stored.
    ret_address: Option<VarId>,
    variadic: bool,
    /// The hidden parameter of a definition that reads its variadic arguments.
    arguments: Option<VarId>,
    /// The positions of the `va_list` parameters that the definition never mentions.
    ignored_lists: Vec<usize>,
    unspecified: bool,
}

impl Signature {
    /// The signature of a function whose parameters are not declared.
    fn unprototyped(ret: Type) -> Self {
        Self {
            ret,
            params: Vec::new(),
            vars: Vec::new(),
            ret_parts: None,
            ret_address: None,
            variadic: false,
            arguments: None,
            ignored_lists: Vec::new(),
            unspecified: true,
        }
    }

    fn function_type(&self) -> FunctionType {
        FunctionType {
            ret: self.ret.clone(),
            params: self.params.clone(),
            unspecified: self.unspecified,
            variadic: self.variadic,
        }
    }
}

/// A function body that is still to be lowered.
struct Pending<'a> {
    func: FuncId,
    file: usize,
    params: &'a [Param<'a>],
    body: StmtRef,
    range: Range,
}

/// The initialisation of an object with static storage duration.
struct Init {
    ops: Vec<Op>,
    rank: Rank,
    span: Span,
}

/// The precedence of an object's declarations; the greatest determines its initial value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// `extern` without a definition.
    Declared,
    /// A definition without initialiser.
    Tentative,
    Explicit,
}

struct Lower<'a> {
    machine: MachineModel,
    sources: &'a [Source],
    asts: &'a [Ast<'a>],
    file: usize,
    exprs: Exprs,
    vars: Vec<Var>,
    funcs: Vec<Function>,
    signatures: Vec<Signature>,
    promises: promises::PromiseTable,
    /// The cache of [`Self::used_functions`].
    used_functions: std::cell::OnceCell<Vec<&'a str>>,
    /// The cache of [`Self::taken_functions`].
    taken_functions: std::cell::OnceCell<Vec<FuncId>>,
    model: &'a SemanticModel<'a>,
    records: &'a [Record],
    /// The bindings of the declarations that have been lowered, by unit and declaration.
    bindings: Vec<Vec<Option<Binding>>>,
    /// The first violated constraint of C that the lowering has found.
    error: Option<LoadError>,
    /// Objects and functions with external linkage.
    externals: FxHashMap<&'a str, Binding>,
    /// Objects and functions with internal linkage.
    internals: FxHashMap<SymbolKey<'a>, Binding>,
    symbols: &'a Symbols<'a>,
    extents: FxHashMap<&'a str, Extent>,
    declared: Declared<'a>,
    /// Whether each file mentions `volatile`, `_Atomic` or `_Generic`.
    has_qualifiers: Vec<bool>,
    assumption_uses: c_expand::Assumptions,
    /// Within an unevaluated operand, the node of the enclosing evaluated code.
    unevaluated_at: Option<NodeId>,
    graph: RawGraph,
    cur: NodeId,
    cx: Cx<'a>,
    preanalysis: Rc<Preanalysis<'a>>,
    callable: call::CallableFunctions,
    function_casts: Rc<FunctionCasts<'a>>,
    links: Links<'a>,
    /// Whether the code being lowered runs before the entry function.
    before_start: bool,
    /// Whether a handler or a thread may interrupt the program, according to the preanalysis.
    preemptible: bool,
    /// Whether signal handlers are all that may interrupt the program.
    has_only_signals: bool,
    memory: Memory,
    multiword: multiword::Multiword,
    inits: Vec<Init>,
    /// The index in `inits` of each static object's initialiser, keyed by the object's first
    /// variable or its address.
    init_of: FxHashMap<ExprId, usize>,
    names: UniqueNames,
    calls: Vec<(Arc<str>, NodeId, Span)>,
    labels: Vec<(Arc<str>, NodeId)>,
    marks: Vec<(cfa::Mark, NodeId, Span)>,
    assumptions: Vec<String>,
    evaluation_order: Option<Span>,
    /// What the passes must know about the source.
    annotations: Annotations,
    undefined_variables: undefined_variables::UndefinedVariables,
    /// The functions that a header of the project declares, if missing code is checked.
    declared_in_headers: rustc_hash::FxHashSet<FuncId>,
    /// The number of groups of unsequenced operands so far, from which each new group gets its
    /// number.
    groups: usize,
    /// For some of these groups, the edge up to which their operands have been searched for departures, and those found.
    departures: FxHashMap<usize, (usize, Vec<usize>)>,
    /// Whether all objects with external linkage lie in memory, because the program dereferences a
    /// pointer from the environment or from `dlsym`, which may point to any of them.
    externals_in_memory: bool,
    inlined: c_expand::InlinedEffects,
    /// The index of the first file with library models. All earlier files are the user's.
    library: usize,
    checks: checks::Checks,
    /// The ghost variables that `state_of` has created, such as the log of an uninterpreted
    /// function, by name and types.
    applications: FxHashMap<(String, Vec<cfa::IntTy>), Vec<VarId>>,
    open_contracts: contracts::OpenContracts,
    libc: libc::Libc,
    formats: Rc<c_libc::FormatFlow<'a>>,
    options: &'a Options,
    /// The representation of plain `char`.
    plain_char: cfa::ir::IntTy,
    sites: loop_sites::Sites,
    /// The bodyless functions whose behaviour is assumed.
    undefined: BTreeSet<String>,
    fixed_code: c_expand::FixedCode,
    /// Guessed specification entries for functions without a body, by name. See
    /// [`cfa::CheckedModule::drafts`].
    drafts: std::collections::BTreeMap<Arc<str>, String>,
    /// What functions without a body can reach; created for the first such function.
    pointees: Option<c_sema::PointeeBuilder<'a>>,
    declarations: Vec<Declaration>,
    loop_statements: Vec<LoopStatement>,
    /// The loops of `goto` by their file and their first statement; empty unless loop sites are wanted.
    goto_loops: FxHashMap<usize, FxHashMap<StmtRef, c_expand::GotoLoop<'a>>>,
    /// The state of a lowering for concrete execution; `None` in a module for proofs.
    execution: Option<execution::Execution>,
}

/// The translation units of a program after semantic analysis.
#[derive(Clone, Copy)]
pub(crate) struct Units<'a> {
    pub(crate) sources: &'a [Source],
    pub(crate) asts: &'a [Ast<'a>],
    pub(crate) symbols: &'a Symbols<'a>,
    pub(crate) model: &'a SemanticModel<'a>,
    /// The index of the first unit that contains library models, over which the program's
    /// declarations take precedence.
    pub(crate) library: usize,
}

/// Lowers all translation units for proofs. Only the passes find out whether the program needs its
/// `externals_in_memory`; it is then lowered again.
pub(crate) fn lower<'a>(
    units: Units<'a>,
    facts: &SourceFacts<'a>,
    options: &'a Options,
    externals_in_memory: bool,
) -> Result<(Lowered, c_expand::Sites), LoadError> {
    let mut lowering = begin(units, facts, options, externals_in_memory, None);
    let main = lowering.program()?;
    lowering.find_handlers()?;
    let start = lowering.initialisation(main);
    Ok(lowering.finish(start, main, options))
}

/// Lowers all translation units for execution with a library that has the functions which `is_provided`
/// accepts, and with the `installed` libraries.
pub(crate) fn lower_for_execution<'a>(
    units: Units<'a>,
    options: &'a Options,
    is_provided: fn(&str) -> bool,
    installed: &InstalledAddresses,
) -> Result<Executable, LoadError> {
    let looks_up = execution::looks_up_symbols(units, options);
    let execution = execution::Execution::new(is_provided, installed.clone(), looks_up);
    let facts = SourceFacts::new(units, options, Purpose::Execution)?;
    let mut lowering = begin(units, &facts, options, looks_up, Some(execution));
    let main = lowering.program()?;
    Ok(lowering.into_executable(main))
}

/// Creates the initial state of lowering.
fn begin<'a>(
    Units { sources, asts, symbols, model, library }: Units<'a>,
    facts: &SourceFacts<'a>,
    options: &'a Options,
    externals_in_memory: bool,
    execution: Option<execution::Execution>,
) -> Lower<'a> {
    let mut graph = RawGraph::default();
    // An unreachable node for file-scope expressions: array sizes and initialisers.
    let nowhere = graph.node(FuncId::new(0), false);
    let cx = Cx::new(FuncId::new(0), "".into(), Type::Void, None, nowhere);
    let units = asts.iter().enumerate().map(|(file, ast)| model.unit(file, ast));
    let mut lowering = Lower {
        machine: options.machine,
        sources,
        asts,
        file: 0,
        exprs: Exprs::new(),
        vars: Vec::new(),
        funcs: Vec::new(),
        signatures: Vec::new(),
        promises: promises::PromiseTable::new(),
        used_functions: std::cell::OnceCell::new(),
        taken_functions: std::cell::OnceCell::new(),
        model,
        records: model.records(),
        bindings: units.clone().map(|unit| vec![None; unit.declarations().count()]).collect(),
        error: None,
        externals: FxHashMap::default(),
        internals: FxHashMap::default(),
        symbols,
        extents: if library > 1 { c_sema::extents(units, symbols) } else { FxHashMap::default() },
        declared: Declared::new(asts.len()),
        has_qualifiers: sources
            .iter()
            .map(|s| ["volatile", "_Atomic", "_Generic"].iter().any(|word| s.text.contains(word)))
            .collect(),
        assumption_uses: c_expand::Assumptions::default(),
        unevaluated_at: None,
        graph,
        cur: nowhere,
        cx,
        function_casts: Rc::clone(&facts.function_casts),
        preanalysis: Rc::clone(&facts.preanalysis),
        callable: call::CallableFunctions::default(),
        links: Links(symbols),
        before_start: false,
        preemptible: false,
        has_only_signals: false,
        memory: Memory::default(),
        multiword: multiword::Multiword::default(),
        inits: Vec::new(),
        init_of: FxHashMap::default(),
        names: UniqueNames::default(),
        calls: Vec::new(),
        labels: Vec::new(),
        marks: Vec::new(),
        assumptions: Vec::new(),
        evaluation_order: None,
        annotations: Annotations::default(),
        undefined_variables: Default::default(),
        declared_in_headers: Default::default(),
        groups: 0,
        departures: FxHashMap::default(),
        externals_in_memory,
        inlined: c_expand::InlinedEffects::default(),
        library,
        checks: checks::Checks::new(&options.faults, asts),
        applications: FxHashMap::default(),
        open_contracts: contracts::OpenContracts::default(),
        libc: libc::Libc::new(asts, facts),
        formats: Rc::clone(&facts.formats),
        options,
        plain_char: options.machine.plain_char(),
        sites: loop_sites::Sites::new(options.loop_sites),
        undefined: BTreeSet::new(),
        fixed_code: Default::default(),
        drafts: Default::default(),
        pointees: None,
        declarations: Vec::new(),
        loop_statements: Vec::new(),
        goto_loops: FxHashMap::default(),
        execution,
    };
    lowering.find_bounded_variables(&facts.member_flows);
    lowering
}

impl<'a> Lower<'a> {
    /// Lowers all declarations at file scope and then all function bodies. Returns the entry function.
    fn program(&mut self) -> Result<FuncId, LoadError> {
        let (options, mut pending) = (self.options, Vec::new());
        let (own, library) = (&self.asts[..self.library], &self.sources[self.library..]);
        self.has_only_signals = !c_sema::has_interrupts_or_threads(own, library);
        self.preemptible = !self.has_only_signals || c_sema::has_model(library, DELIVER_SIGNAL);
        for file in 0..self.asts.len() {
            self.file = file;
            pending.extend(self.file_scope().map_err(|error| self.locate(error))?);
            self.record_file();
        }
        let entry = self.symbols.entry();
        let is_entry = |f: &&Pending<'_>| {
            f.file == entry.file as usize && (f.range.0..f.range.1).contains(&entry.start)
        };
        let main = pending
            .iter()
            .find(is_entry)
            .ok_or_else(|| LoadError::NoEntry(options.entry.clone()))?
            .func;
        self.define_errno();
        for (at, function) in pending.iter().enumerate() {
            self.file = function.file;
            if at == 0 || pending[at - 1].file != function.file {
                self.view_results();
            }
            self.function(function, function.func == main).map_err(|error| self.locate(error))?;
        }
        self.error.take().map_or(Ok(main), Err)
    }

    /// Reports invalid C at an offset. The lowering goes on, and keeps the first such error.
    fn reject(&mut self, at: u32, construct: impl Into<String>, advice: &str) {
        if self.error.is_none() {
            self.error = Some(self.locate(ParseError::new(at, construct, advice)));
        }
    }

    /// The semantic model (types and resolved names) of the current translation unit.
    fn unit(&self) -> UnitModel<'a> {
        self.model.unit(self.file, self.ast())
    }

    fn locate(&self, error: ParseError) -> LoadError {
        error.locate(&self.sources[self.file], self.options.line_markers)
    }

    fn ast(&self) -> &'a Ast<'a> {
        &self.asts[self.file]
    }

    fn span(&self, range: Range) -> Span {
        let file = u32::try_from(self.file).expect("few files");
        Span { file, start: range.0, end: range.1 }
    }

    /// Lowers the declarations of the current file; returns its function bodies.
    fn file_scope(&mut self) -> Result<Vec<Pending<'a>>, ParseError> {
        let (unit, mut pending) = (self.unit(), Vec::new());
        self.adopt_model();
        for item in &self.ast().items {
            match item {
                Item::Decl(decl) => self.declaration(decl),
                Item::Function { declarator, body, range, .. } => {
                    let (Some((name, name_range)), Some(id)) =
                        (declarator.name(), unit.declared_by(declarator))
                    else {
                        return Err(ParseError::new(
                            range.0,
                            "a function without a name",
                            "name it",
                        ));
                    };
                    let (Type::Function(ty), Some(params)) =
                        (&unit.declaration(id).ty, declarator.params())
                    else {
                        return Err(ParseError::new(
                            range.0,
                            format!("'{name}' is not a function"),
                            "add its parameters",
                        ));
                    };
                    if self.file >= self.library && !self.can_define(name, ty) {
                        continue;
                    }
                    let func = self.declare_function(id, ty, name_range);
                    let prevailing =
                        self.symbols.definition(self.file, name).map(|definition| definition.span);
                    if self.file < self.library && prevailing != Some(self.span(name_range)) {
                        continue;
                    }
                    let head = name_range.1 as usize..self.ast().stmt_range(*body).0 as usize;
                    let head = tokenize(&self.sources[self.file].text[head]);
                    if ty.unspecified || head.iter().any(|token| token.text == ";") {
                        self.declared.old_style.insert(func);
                    }
                    self.define_function(func, ty, params, (range.0, range.1));
                    pending.push(Pending {
                        func,
                        file: self.file,
                        params,
                        body: *body,
                        range: *range,
                    });
                }
            }
        }
        Ok(pending)
    }

    /// Whether the current scope is file scope.
    fn at_file_scope(&self) -> bool {
        self.cx.name.is_empty()
    }

    fn edge(&mut self, src: NodeId, dst: NodeId, op: Op, range: Range) {
        let span = self.span(range);
        self.graph.edge(src, dst, op, span);
    }

    fn fresh(&mut self) -> NodeId {
        self.graph.node(self.cx.func, false)
    }

    /// Appends an operation at the current node, after the check that the frame of a contract
    /// permits its writes.
    fn emit(&mut self, op: Op, range: Range) {
        self.check_frame(&op, range);
        self.emit_unchecked(op, range);
    }

    /// Appends an operation without checking its writes against the frame of a contract.
    fn emit_unchecked(&mut self, op: Op, range: Range) {
        let next = self.fresh();
        self.edge(self.cur, next, op, range);
        self.cur = next;
    }

    /// Adds a skip edge from the current node to `node`, which becomes the current node.
    fn flow_to(&mut self, node: NodeId, range: Range) {
        self.edge(self.cur, node, Op::Skip, range);
        self.cur = node;
    }

    /// Jumps to `node`, without falling through to the following code.
    fn jump(&mut self, node: NodeId, range: Range) {
        self.edge(self.cur, node, Op::Skip, range);
        self.cur = self.fresh();
    }

    fn unsupported(&mut self, construct: impl Into<cfa::Construct>, range: Range) {
        self.emit(Op::Unsupported { construct: construct.into() }, range);
    }

    /// Emits an unsupported edge guarded by `cond`.
    fn unsupported_if(&mut self, cond: ExprId, what: &str, range: Range) {
        self.when(cond, range, |lower| lower.unsupported(what, range));
    }

    fn expr_range(&self, at: ExprRef) -> Range {
        self.ast().expr_range(at)
    }
}
