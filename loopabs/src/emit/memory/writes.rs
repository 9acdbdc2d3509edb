// SPDX-License-Identifier: Apache-2.0
//! Finds the expression that makes each write of a loop, so that the emitted code can account for it.
//!
//! The writes and the guesses at their targets are those of [`Writes`], as for a loop with a contract.
//! The models of the C library omit some of its state, so only a few of its functions may be called.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::UnitModel;
use c_sema::model::DeclarationKind;
use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef, Range};
use cfa::builder::RawGraph;
use cfa::{Module, NodeId, Op, Program, Span, VarId};
use cfa_passes::iteration::{Base, Hints, Pointer, Write, Writes, Written};

use crate::context::Site;
use crate::emit::clauses_at;
use crate::modified::out_of_scope;

/// Functions that write as many bytes as their third argument says, at their first one.
const COPIES: [&str; 3] = ["memcpy", "memmove", "memset"];

/// Functions of the library and of verifiers that write nothing, without any `__builtin_`.
const HARMLESS: &str = "abort abs bswap16 bswap32 bswap64 clz clzl clzll ctz ctzl ctzll expect \
    memchr memcmp popcount reach_error strchr strcmp strlen strncmp trap unreachable __assert_fail \
    __CPROVER_assert __CPROVER_assume __VERIFIER_assume __VERIFIER_error";

/// All that a loop writes.
#[derive(Default)]
pub(super) struct Frame<'a> {
    /// The CFA variables that the loop assigns, except for those in `pointers`.
    pub(super) variables: BTreeSet<VarId>,
    /// The pointers that are assigned by name.
    pub(super) pointers: BTreeMap<&'a str, PointerVariable>,
    /// The other writes to memory, by the assignment or the call that makes them.
    pub(super) stores: BTreeMap<Span, Store>,
}

/// A pointer that a loop assigns by name.
pub(super) struct PointerVariable {
    /// The span of one assignment to the pointer.
    pub(super) span: Span,
    /// The CFA variable of the pointer, unless the pointer is in memory.
    pub(super) var: Option<VarId>,
    /// The guessed objects of the values that are assigned to the pointer; `None` if the pointer is
    /// only incremented.
    pub(super) objects: Option<Vec<Base>>,
}

/// A write to memory.
pub(super) struct Store {
    /// The lvalue, or the pointer to the destination of a copy.
    pub(super) target: ExprRef,
    /// For a copy, the number of bytes.
    pub(super) size: Option<ExprRef>,
    /// The number of bytes from each of `starts`, if that is a constant.
    pub(super) width: Option<u64>,
    /// The guesses at the address of the store.
    pub(super) starts: Vec<Pointer>,
    /// The first edge of the store in the module. A structure may be written by several edges.
    edge: usize,
}

/// Computes the frames of a program's loops: the variables and memory that each loop writes.
pub(super) struct Frames<'p> {
    module: &'p Module,
    /// The program's graph, including the stores that no load observes.
    graph: &'p RawGraph,
    writes: Writes<'p>,
    /// The names of the functions that the user's files define.
    defined: BTreeSet<&'p str>,
}

impl<'p> Frames<'p> {
    /// Prepares to compute the frames of `program`; `None` if the program has been rewritten, so
    /// that its module does not describe it exactly.
    pub(super) fn new(program: &'p Program, hints: &'p Hints) -> Option<Self> {
        let cfa::CheckedModule { module, replay_graph: graph, .. } = &*program.checked;
        let own =
            program.funcs.iter().filter(|func| func.body.is_some() && program.is_users(func.span));
        let defined = own.map(|func| &*func.name).collect();
        let writes = Writes::new(module, graph, hints).with_simple_bases();
        program.is_exact.then_some(Self { module, graph, writes, defined })
    }

    /// The frame of a loop. Fails with the reason if the loop makes a write that can be neither
    /// havocked nor checked.
    pub(super) fn of<'a>(
        &mut self,
        site: &Site<'_>,
        unit: UnitModel<'a>,
    ) -> Result<Frame<'a>, String> {
        let (program, module, graph, ast) = (site.program, self.module, self.graph, unit.ast());
        let Span { file, start, end } = site.statement.span;
        let clauses = clauses_at(site.file(), site.statement.span).expect("it is a precondition");
        // The statement without the first clause of a `for`.
        let range = (u32::try_from(clauses.init.end).map_or(start, |init| init.max(start)), end);
        let exprs = Vec::from_iter(exprs_within(unit, range));
        let is_in_loop = |at: &usize| {
            let cfa::Edge { src, span, .. } = graph.edges[*at];
            let node = program.derivation.nodes[src.index()];
            node.is_some_and(|node| site.graph.nodes.contains(&node))
                || span.file == file && contains(range, (span.start, span.end))
        };
        let edges = Vec::from_iter((0..graph.edges.len()).filter(is_in_loop));
        self.check_loop(site, unit, &exprs, &edges)?;
        self.check_callees(site)?;

        let (own, mut frame) = (&site.statement.inner_vars, Frame::default());
        for Write { edge, callee, written } in self.writes.of_loop(&edges, own.clone()) {
            if let Some(callee) = callee.filter(|callee| !module.is_model(*callee)) {
                return Err(may_write(&program.func(callee).name));
            }
            let span = graph.edges[edge].span;
            let is_at =
                |at: &&ExprRef| span.file == file && ast.expr_range(**at) == (span.start, span.end);
            let is_cause = |expr: &&Expr<'_>| callee.is_none() || matches!(expr, Expr::Call(..));
            let expr = exprs.iter().filter(is_at).map(|at| ast.expr(*at)).find(is_cause);
            if let Some(&(Expr::Assign(_, target, _) | Expr::Update { target, .. })) = expr
                && let (&Expr::Ident(name), Type::Pointer(_)) =
                    (ast.expr(target), unit.type_of(target))
            {
                if unit.referent(target).is_none_or(|found| contains(range, (found.at, found.at))) {
                    return Err(out_of_scope(name));
                }
                let var = graph.edges[edge].op.written();
                let new = PointerVariable { span, var, objects: None };
                let pointer = frame.pointers.entry(name).or_insert(new);
                if let Some(Expr::Assign(None, ..)) = expr {
                    let objects = self.writes.objects(&edges, own.clone(), edge);
                    let objects = objects.ok_or_else(|| unknown_object(name))?;
                    pointer.objects.get_or_insert_default().extend(objects);
                }
                continue;
            }
            match written {
                Written::Variable(var) => _ = frame.variables.insert(var),
                Written::Memory(access) => {
                    let unchecked =
                        || format!("the write at {} cannot be checked", program.location(span));
                    let new = expr.and_then(|expr| Store::of(unit, expr, edge));
                    let store = frame.stores.entry(span).or_insert(new.ok_or_else(unchecked)??);
                    let access =
                        access.ok_or_else(|| unknown_object(&spelling(unit, store.target)))?;
                    if store.edge == edge {
                        store.starts.push(access.pointer);
                    }
                }
            }
        }
        Ok(frame)
    }

    fn is_known(&self, function: &str) -> bool {
        let plain = without_builtin(function);
        self.defined.contains(function)
            || function.starts_with("__VERIFIER_nondet_")
            || HARMLESS.split_whitespace().chain(COPIES).any(|known| known == plain)
    }

    /// Fails with the reason if the loop's source may have effects that its CFA edges do not show,
    /// such as assembly, a call through a pointer or of an unknown or weak function, or an access
    /// to an unsupported type.
    fn check_loop(
        &self,
        site: &Site<'_>,
        unit: UnitModel<'_>,
        exprs: &[ExprRef],
        edges: &[usize],
    ) -> Result<(), String> {
        for &at in exprs {
            match *unit.ast().expr(at) {
                Expr::Call(callee, _) => {
                    let (name, declared) = (spelling(unit, callee), unit.referent(callee));
                    if !self.is_known(&name)
                        || site.program.loop_sites.weak.contains(&name)
                        || declared.is_some_and(|found| found.kind != DeclarationKind::Function)
                    {
                        return Err(may_write(&name));
                    }
                }
                Expr::Assembly(_) | Expr::Other(_) => {
                    return Err("the loop contains an expression with unknown effects".to_owned());
                }
                _ => {}
            }
        }
        for &at in edges {
            if let Op::Unsupported { construct } = &self.graph.edges[at].op {
                return Err(format!("the loop contains an unsupported construct: {construct}"));
            }
        }
        let opaque = &site.program.loop_sites.opaque_accesses;
        match site.graph.nodes.iter().find_map(|node| opaque.get(node)) {
            Some(name) => Err(format!("the loop accesses '{name}', whose type is not supported")),
            None => Ok(()),
        }
    }

    /// Fails with the reason if a function that the loop calls may have effects that its CFA edges
    /// do not show, such as a call of an unknown function. Library models are not examined.
    fn check_callees(&self, site: &Site<'_>) -> Result<(), String> {
        let program = site.program;
        let is_in_callee = |node: NodeId| {
            let func = program.node(node).func;
            site.effects.callees.contains(&func) && !self.module.is_model(func)
        };
        // The calls that are unknown to the other strategies, although they write nothing or are copies.
        let mut known = BTreeSet::new();
        for (name, node, _) in program.calls.iter().filter(|(_, node, _)| is_in_callee(*node)) {
            if !self.is_known(name) || program.loop_sites.weak.contains(&**name) {
                return Err(may_write(name));
            }
            let mut ops = program.node(*node).leaving.iter().map(|&edge| &program.edge(edge).op);
            if !ops.any(|op| matches!(op, Op::Unsupported { .. })) {
                known.insert(*node);
            }
        }
        let mut unknown = site.facts.unknown.iter();
        match unknown.find(|(node, _)| is_in_callee(**node) && !known.contains(node)) {
            Some((_, what)) => Err(format!("a function that the loop calls contains {what}")),
            None => Ok(()),
        }
    }
}

impl Store {
    /// The store that an assignment or a copy makes, or why it cannot be checked. `None` for any
    /// other expression.
    fn of(unit: UnitModel<'_>, expr: &Expr<'_>, edge: usize) -> Option<Result<Self, String>> {
        let ast = unit.ast();
        let store = |target, size, width| Self { target, size, width, starts: Vec::new(), edge };
        Some(match *expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                let (text, ty) = (spelling(unit, target), unit.type_of(target));
                let size = c_sema::layout::size_align(&ty, unit.records(), unit.machine());
                match (unit.bit_width(target), ast.expr(target)) {
                    (None, _) if is_data(unit, &ty) => {
                        Ok(store(target, None, size.map(|(size, _)| size)))
                    }
                    (None, _) => Err(format!("the loop may store a pointer in '{text}'")),
                    (Some(_), &Expr::Member { object, arrow: false, .. })
                        if is_data(unit, &unit.type_of(object)) =>
                    {
                        Ok(store(object, None, None))
                    }
                    (Some(_), _) => Err(format!("the loop writes the bit-field '{text}'")),
                }
            }
            Expr::Call(callee, ref args)
                if let [pointer, _, size] = args[..]
                    && COPIES.contains(&without_builtin(&spelling(unit, callee))) =>
            {
                // The size is evaluated twice, so the call must not change it.
                let has_effect = |at| {
                    matches!(ast.expr(at), Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..))
                };
                let is_impure = |at| exprs_within(unit, ast.expr_range(at)).any(has_effect);
                if is_impure(pointer) || is_impure(size) {
                    return Some(Err("the arguments of a copy have side effects".to_owned()));
                }
                let width = unit.constant_value(size).and_then(|size| size.try_into().ok());
                Ok(store(pointer, Some(size), width))
            }
            _ => return None,
        })
    }
}

/// The source text of an expression, joined into one line and without line markers.
pub(super) fn spelling(unit: UnitModel<'_>, expr: ExprRef) -> String {
    let (start, end) = unit.ast().expr_range(expr);
    let lines = unit.text()[start as usize..end as usize].lines().map(str::trim);
    Vec::from_iter(lines.filter(|line| !line.starts_with('#'))).join(" ")
}

fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

fn exprs_within(unit: UnitModel<'_>, range: Range) -> impl Iterator<Item = ExprRef> {
    let all = (0..).map(ExprRef).zip(&unit.ast().exprs);
    all.filter(move |(_, (_, own))| contains(range, *own)).map(|(at, _)| at)
}

/// Whether a type is known to contain no pointer.
fn is_data(unit: UnitModel<'_>, ty: &Type) -> bool {
    match ty.innermost_element() {
        Type::Record(index) => {
            let members = unit.records()[*index].members.as_ref();
            members.is_some_and(|all| all.iter().all(|member| is_data(unit, &member.ty)))
        }
        ty => ty.is_real() || ty.is_multiword(),
    }
}

fn without_builtin(name: &str) -> &str {
    name.strip_prefix("__builtin_").unwrap_or(name)
}

fn may_write(callee: &str) -> String {
    format!("the loop calls '{callee}', which may write to memory")
}

pub(super) fn unknown_object(pointer: &str) -> String {
    format!("the object of '{pointer}' may change between iterations")
}
