// SPDX-License-Identifier: Apache-2.0
//! Computes the summary of one function from its expressions.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::types::Type;
use c_sema::{Declaration, DeclarationKind, Fact};
use c_syntax::ast::{Binary, Expr, ExprRef, Range, Stmt, Storage, Unary};

use super::{Analysis, Body, Cell, Definition, Effects, Origin, Use, contains};
use crate::library::status::{self, Failure};
use crate::names::HeapFunction;
use crate::preconditions;
use crate::unit::Unit;

/// How often a body is scanned. The second scan sees the values that loops carry backwards.
const SCANS: usize = 2;
/// The most dereferences in a [`Cell`].
const MAX_DEREFERENCES: u8 = 2;

type Origins<'a> = BTreeSet<Origin<'a>>;

pub(super) fn summarise<'a>(analysis: &mut Analysis<'a>, function: Definition<'a>) -> Effects<'a> {
    let unit = &analysis.units[function.unit];
    let body = Body::new(unit, function.body);
    let mut scan = Scan {
        analysis,
        unit,
        function,
        assertions: preconditions::asserted(unit, &body.stmts, &body.exprs),
        unread: BTreeSet::new(),
        values: BTreeMap::new(),
        locals: BTreeMap::new(),
        changes: BTreeMap::new(),
        releases: Vec::new(),
        failures: BTreeMap::new(),
        effects: Effects::default(),
    };
    let evaluated = scan.evaluated(&body);
    scan.find_changes(&body);
    for _ in 0..SCANS {
        for &at in &evaluated {
            let value = scan.expr(at);
            scan.values.insert(at, value);
        }
    }
    for &at in &body.stmts {
        scan.stmt(unit.ast.stmt(at));
    }
    Effects { failure: status::guess(unit, function, &body, &scan.failures), ..scan.effects }
}

/// The memory that an lvalue denotes.
#[derive(Default)]
struct Place<'a> {
    /// The pointer through which the memory is accessed; empty for a local variable.
    base: Origins<'a>,
    /// The member of that pointer's target which contains the memory.
    member: Option<&'a str>,
    cells: Vec<Cell<'a>>,
}

struct Scan<'s, 'a> {
    analysis: &'s mut Analysis<'a>,
    unit: &'a Unit<'a>,
    function: Definition<'a>,
    /// The conditions of the assertions.
    assertions: Vec<Range>,
    /// The lvalues that are not read, such as the target of an assignment.
    unread: BTreeSet<ExprRef>,
    values: BTreeMap<ExprRef, Origins<'a>>,
    /// What is assigned to each local variable, by the offset of its declaration.
    locals: BTreeMap<u32, Origins<'a>>,
    /// The offset from which each local variable may have been assigned, by the offset of its declaration.
    changes: BTreeMap<u32, u32>,
    /// The calls that free something.
    releases: Vec<Range>,
    /// How each call of a defined function reports failure.
    failures: BTreeMap<ExprRef, Failure>,
    effects: Effects<'a>,
}

impl<'a> Scan<'_, 'a> {
    /// Returns the expressions outside `sizeof`, and records those that are not read.
    fn evaluated(&mut self, body: &Body) -> Vec<ExprRef> {
        let (ast, mut skipped) = (self.unit.ast, Vec::new());
        for &at in &body.exprs {
            match *ast.expr(at) {
                Expr::SizeofValue(operand) => skipped.push(ast.expr_range(operand)),
                Expr::Assign(None, lvalue, _)
                | Expr::Unary(Unary::AddrOf, lvalue)
                | Expr::Member { object: lvalue, arrow: false, .. } => {
                    self.unread.insert(lvalue);
                }
                _ => {}
            }
        }
        body.exprs.iter().copied().filter(|&at| !self.lies_in(&skipped, at)).collect()
    }

    /// Finds the assignments to local variables. One in a loop precedes all of that loop.
    fn find_changes(&mut self, body: &Body) {
        let ast = self.unit.ast;
        let is_loop = |at: &&_| {
            matches!(ast.stmt(**at), Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. })
        };
        let loops = Vec::from_iter(body.stmts.iter().filter(is_loop).map(|&at| ast.stmt_range(at)));
        for &at in &body.exprs {
            if let Expr::Assign(None, target, _) = *ast.expr(at)
                && let Some(local) = self.local(target)
            {
                let range = ast.expr_range(at);
                let start =
                    loops.iter().find(|&&it| contains(it, range)).map_or(range.1, |it| it.0);
                self.changes.entry(local.at).or_insert(start);
            }
        }
    }

    fn lies_in(&self, ranges: &[Range], at: ExprRef) -> bool {
        ranges.iter().any(|&range| contains(range, self.unit.ast.expr_range(at)))
    }

    fn value(&self, at: ExprRef) -> Origins<'a> {
        self.values.get(&at).cloned().unwrap_or_default()
    }

    fn is_pointer(&self, at: ExprRef) -> bool {
        matches!(self.unit.model.type_of(at), Type::Pointer(_) | Type::Array(..))
    }

    /// The automatic variable or parameter that an expression names.
    fn local(&self, at: ExprRef) -> Option<&'a Declaration<'a>> {
        self.unit
            .model
            .referent(at)
            .filter(|it| !it.has_file_scope() && it.storage == Storage::None)
    }

    /// Records a use of the value of an expression.
    fn mark(&mut self, at: ExprRef, usage: Use<'a>) {
        self.record(&self.value(at), usage);
    }

    fn record(&mut self, origins: &Origins<'a>, usage: Use<'a>) {
        for &origin in origins {
            let uses = self.effects.uses.entry(origin).or_default();
            let is_parameter = matches!(origin, Origin::Parameter(_));
            let matters = match usage {
                Use::NeedsMember(member) => {
                    is_parameter
                        && !uses.contains(&Use::SetsMember(member))
                        && !uses.contains(&Use::SetsAll)
                }
                Use::SetsMember(_) | Use::StoredIn(_) => is_parameter,
                _ => true,
            };
            if matters {
                uses.insert(usage);
            }
        }
    }

    /// Records that a `condition` is compared with 0, which for a pointer is a test for null.
    fn test(&mut self, condition: ExprRef) {
        let pointer = self.unit.without_casts(condition);
        if matches!(self.unit.model.type_of(pointer), Type::Pointer(_))
            && !self.lies_in(&self.assertions, pointer)
            && self.is_original(pointer)
        {
            self.mark(pointer, Use::NullTested);
        }
    }

    /// Whether an expression is a parameter, a member or a global variable, or a copy of one. The test of a
    /// computed pointer, such as the result of a search, says nothing about those.
    fn is_original(&self, at: ExprRef) -> bool {
        let Some(local) = self.local(at) else {
            return matches!(self.unit.ast.expr(at), Expr::Ident(_) | Expr::Member { .. });
        };
        let start = self.unit.ast.expr_range(at).0;
        let is_copy = |value| {
            self.unit.ast.expr_range(value).1 <= start
                && self.is_original(self.unit.without_casts(value))
        };
        self.changes.get(&local.at).is_none_or(|&end| start < end)
            && (local.kind == DeclarationKind::Parameter || local.initialiser.is_some_and(is_copy))
    }

    fn stmt(&mut self, stmt: &Stmt<'a>) {
        let ast = self.unit.ast;
        match stmt {
            Stmt::Return(Some(result)) => self.effects.result.extend(self.value(*result)),
            Stmt::If(arms, _) => {
                for &(condition, then) in arms {
                    self.test(condition);
                    self.effects.has_branches |= !self.lies_in(&self.assertions, condition);
                    if self.releases.iter().any(|&call| contains(ast.stmt_range(then), call)) {
                        self.mark(condition, Use::ReleaseFlag);
                    }
                }
            }
            Stmt::Switch(condition, _) => {
                self.mark(*condition, Use::Tested);
                self.effects.has_branches = true;
            }
            &Stmt::While(condition, _) | &Stmt::For { cond: Some(condition), .. } => {
                self.test(condition);
                self.effects.has_branches = true;
            }
            Stmt::For { .. } => self.effects.has_branches = true,
            _ => {}
        }
    }

    /// Records what an expression does with its operands, and returns its value.
    fn expr(&mut self, at: ExprRef) -> Origins<'a> {
        match *self.unit.ast.expr(at) {
            Expr::Ident(_) if let Some(local) = self.local(at) => self.variable(local),
            Expr::Ident(_) | Expr::Member { .. } | Expr::Unary(Unary::Deref, _) => self.load(at),
            Expr::Index(array, index) => {
                self.binary(Binary::Add, array, index);
                self.load(at)
            }
            Expr::Unary(Unary::AddrOf, lvalue) => self.address(lvalue),
            Expr::Unary(Unary::Not, operand) => {
                self.test(operand);
                Origins::new()
            }
            Expr::Cast(_, operand) | Expr::Unary(_, operand) => self.value(operand),
            Expr::Binary(operator, left, right) => self.binary(operator, left, right),
            Expr::Cond(condition, yes, no) => {
                self.test(condition);
                self.effects.has_branches |= !self.lies_in(&self.assertions, condition);
                &self.value(yes.unwrap_or(condition)) | &self.value(no)
            }
            Expr::Comma(ref parts) => parts.last().map(|&it| self.value(it)).unwrap_or_default(),
            Expr::Update { target, .. } => {
                self.mark(target, if self.is_pointer(target) { Use::Array } else { Use::Tested });
                self.store(target, &Origins::new());
                self.value(target)
            }
            Expr::Assign(operator, target, source) => {
                let value = match operator {
                    Some(operator) => self.binary(operator, target, source),
                    None => self.value(source),
                };
                self.store(target, &value);
                value
            }
            Expr::Init(ref items) => {
                for item in items {
                    self.mark(item.value, Use::Escapes);
                }
                items.iter().flat_map(|item| self.value(item.value)).collect()
            }
            Expr::Compound(_, initialiser) => self.value(initialiser),
            Expr::Call(callee, ref args) => self.call(at, callee, args),
            _ => Origins::new(),
        }
    }

    fn variable(&self, local: &Declaration<'a>) -> Origins<'a> {
        let mut value = self.locals.get(&local.at).cloned().unwrap_or_default();
        value.extend(local.initialiser.into_iter().flat_map(|it| self.value(it)));
        if local.kind == DeclarationKind::Parameter {
            let position = self.function.parameters().iter().position(|&it| it == local.name);
            value.extend(position.map(Origin::Parameter));
        }
        value
    }

    fn place(&self, lvalue: ExprRef) -> Place<'a> {
        let named = |name| vec![Cell::named(name)];
        match *self.unit.ast.expr(lvalue) {
            Expr::Ident(name) if self.local(lvalue).is_none() => {
                Place { base: [Origin::Global].into(), member: None, cells: named(name) }
            }
            Expr::Member { object, field, arrow: true } => {
                Place { base: self.value(object), member: Some(field), cells: named(field) }
            }
            Expr::Member { object, field, arrow: false } => {
                let outer = self.place(object);
                Place {
                    base: outer.base,
                    member: outer.member.or(Some(field)),
                    cells: named(field),
                }
            }
            Expr::Index(pointer, _) | Expr::Unary(Unary::Deref, pointer) => {
                let base = self.value(pointer);
                let cells = base.iter().filter_map(|origin| match *origin {
                    Origin::Cell(cell) if cell.dereferences < MAX_DEREFERENCES => {
                        Some(Cell { dereferences: cell.dereferences + 1, ..cell })
                    }
                    _ => None,
                });
                Place { cells: cells.collect(), base, member: None }
            }
            _ => Place::default(),
        }
    }

    fn load(&mut self, lvalue: ExprRef) -> Origins<'a> {
        let Place { base, member, cells } = self.place(lvalue);
        let mut value = inside(&base);
        value.extend(cells.into_iter().map(Origin::Cell));
        if member.is_some() {
            self.record(&base, Use::Structure);
        }
        if let Type::Array(..) = self.unit.model.type_of(lvalue) {
            value.extend(base.iter().filter(|it| matches!(it, Origin::Allocation(_))));
        } else if !self.unread.contains(&lvalue) {
            self.record(&base, Use::Read);
            self.record(&base, Use::NeedsMember(member.unwrap_or_default()));
        }
        value
    }

    fn address(&mut self, lvalue: ExprRef) -> Origins<'a> {
        // A container may copy or compare an item by its address, and never looks at its target.
        let is_item = self.unit.model.type_of(lvalue) == Type::Pointer(Type::Void.into());
        if self.local(lvalue).is_some() && !is_item {
            self.mark(lvalue, Use::Escapes);
        }
        let place = self.place(lvalue);
        if place.member.is_some() { inside(&place.base) } else { place.base }
    }

    fn store(&mut self, lvalue: ExprRef, value: &Origins<'a>) {
        if let Some(local) = self.local(lvalue) {
            return self.locals.entry(local.at).or_default().extend(value);
        }
        let Place { base, member, cells } = self.place(lvalue);
        self.record(&base, Use::Written);
        self.record(&base, member.map_or(Use::SetsAll, Use::SetsMember));
        for &cell in &cells {
            self.record(value, Use::StoredIn(cell));
        }
        let (allocations, others): (Origins<'a>, Origins<'a>) =
            value.iter().partition(|it| matches!(it, Origin::Allocation(_)));
        if !base.is_empty() {
            let stored = cells.iter().copied().map(Origin::Cell).collect();
            self.record(&stored, Use::Assigned);
            if !allocations.is_empty() {
                self.record(&stored, Use::ReceivesAllocation);
            }
        }
        let is_output = cells.is_empty()
            && base.iter().all(|it| matches!(it, Origin::Parameter(_)))
            && !matches!(self.unit.model.type_of(lvalue), Type::Record(..));
        if base.is_empty() {
            self.record(value, Use::Escapes);
        } else if !is_output {
            // An object that only another new object points to still belongs to this call.
            self.record(if inside(&base).is_empty() { &others } else { value }, Use::Kept);
        } else if !allocations.is_empty() {
            self.record(&base, Use::ReceivesAllocation);
        } else {
            self.record(value, Use::Output);
        }
    }

    fn binary(&mut self, operator: Binary, left: ExprRef, right: ExprRef) -> Origins<'a> {
        if operator.is_comparison() {
            self.compare(operator, left, right);
            self.compare(operator, right, left);
            return Origins::new();
        }
        let is_signed = |at| matches!(self.unit.model.type_of(at), Type::Int(ty) if ty.signed);
        if matches!(operator, Binary::Add | Binary::Sub | Binary::Mul | Binary::Shl)
            && is_signed(left)
            && is_signed(right)
        {
            self.mark(left, Use::Arithmetic);
            self.mark(right, Use::Arithmetic);
        }
        if matches!(operator, Binary::And | Binary::Or) {
            self.test(left);
            self.test(right);
        }
        match operator {
            Binary::Or => return Origins::new(),
            // In `if (flag && item) free(item)`, the flag still decides.
            Binary::And => {
                let numbers = [left, right].into_iter().filter(|&at| !self.is_pointer(at));
                return numbers.flat_map(|at| self.value(at)).collect();
            }
            Binary::Sub if self.is_pointer(right) => return Origins::new(),
            Binary::Add | Binary::Sub if self.is_pointer(left) => {
                self.mark(left, Use::Array);
                self.mark(right, Use::Offset);
                return self.value(left);
            }
            Binary::Add if self.is_pointer(right) => return self.binary(operator, right, left),
            Binary::Shl | Binary::Shr => self.mark(right, Use::ShiftCount),
            Binary::Div => self.mark(right, Use::Divisor),
            Binary::Rem => {
                self.mark(left, Use::Masked);
                self.mark(right, Use::Divisor);
            }
            Binary::BitAnd => {
                self.mark(left, Use::Masked);
                self.mark(right, Use::Masked);
            }
            _ => {}
        }
        &self.value(left) | &self.value(right)
    }

    fn compare(&mut self, operator: Binary, operand: ExprRef, other: ExprRef) {
        if self
            .value(operand)
            .iter()
            .any(|it| matches!(it, Origin::Parameter(_) | Origin::Inside(_)))
        {
            self.effects.constants.extend(self.unit.model.constant_value(other));
        }
        if self.unit.model.is_null_pointer(other) == Some(true) {
            self.test(operand);
        }
        if self.lies_in(&self.assertions, operand) {
            self.mark(operand, Use::Asserted);
        } else if !matches!(operator, Binary::Eq | Binary::Ne) {
            self.mark(operand, Use::Tested);
            if self.unit.model.constant_value(other).is_some_and(|bound| bound > 1) {
                self.mark(operand, Use::Bounded);
            }
        }
    }

    fn call(&mut self, at: ExprRef, callee: ExprRef, args: &[ExprRef]) -> Origins<'a> {
        let (name, is_direct) = match *self.unit.ast.expr(callee) {
            Expr::Unary(Unary::Deref, pointer) => return self.call(at, pointer, args),
            Expr::Ident(name) => {
                let declaration = self.unit.model.referent(callee);
                (name, declaration.is_none_or(|it| it.kind == DeclarationKind::Function))
            }
            Expr::Member { field, .. } => (field, false),
            _ => ("", false),
        };
        if is_direct && let Some(function) = self.analysis.definition(self.function.unit, name) {
            self.effects.callees.insert(name);
            let summary = self.analysis.effects(function);
            return self.apply(at, &summary, args);
        }
        if is_direct {
            self.call_library(name.trim_start_matches("__builtin_"), args);
        } else {
            let is_releaser = self.analysis.holds_releaser(name);
            for &arg in args {
                if self.is_pointer(arg) {
                    self.mark(arg, Use::GivenToCallback);
                    if is_releaser {
                        self.mark(arg, Use::GivenToReleaser);
                    }
                }
            }
        }
        let Some(function) = HeapFunction::named(name) else { return Origins::new() };
        let function =
            if !is_direct && self.resizes_to_zero(args) { HeapFunction::Free } else { function };
        // A context precedes the object, as in `free_fn(context, object)`.
        if function != HeapFunction::Allocate
            && let Some(&object) = args.iter().rfind(|&&arg| self.is_pointer(arg))
        {
            self.mark(object, if is_direct { Use::Freed } else { Use::FreedByCallback });
        }
        if function == HeapFunction::Free {
            self.releases.push(self.unit.ast.expr_range(at));
            return Origins::new();
        }
        for &arg in args {
            self.mark(arg, Use::AllocationSize);
        }
        self.effects.allocates = true;
        [Origin::Allocation(at)].into()
    }

    /// Whether the arguments of an allocator are a context, a block and the size 0. By a common convention,
    /// `allocate(context, block, 0)` frees the block.
    fn resizes_to_zero(&self, args: &[ExprRef]) -> bool {
        let model = self.unit.model;
        let [context, block, .., size] = *args else { return false };
        self.is_pointer(context)
            && self.is_pointer(block)
            && model.is_null_pointer(block) != Some(true)
            && !self.is_pointer(size)
            && model.constant_value(size) == Some(0)
    }

    /// Records the uses of the arguments of a function without a body.
    fn call_library(&mut self, name: &str, args: &[ExprRef]) {
        if let &[resource] = args
            && Fact::ClosesArgument.holds_for(name)
        {
            self.mark(resource, Use::Closed);
        }
        let is_on_bytes = name.starts_with("mem") || name == "bzero";
        let writes = ["cpy", "move", "set", "zero", "cat", "sprintf", "snprintf"];
        let writes = writes.iter().any(|end| name.ends_with(end));
        for (position, &arg) in args.iter().enumerate() {
            let uses: &[Use<'a>] = if !self.is_pointer(arg) {
                if is_on_bytes && position + 1 == args.len() { &[Use::Offset] } else { &[] }
            } else if writes && position == 0 {
                &[Use::Array, Use::Written, Use::SetsAll]
            } else if is_on_bytes || name.starts_with("strn") {
                &[Use::Array, Use::Read, Use::NeedsMember("")]
            } else if name.starts_with("str") {
                &[Use::Array, Use::Read, Use::String]
            } else if HeapFunction::named(name).is_none() {
                &[Use::Escapes]
            } else {
                &[]
            };
            // A structure is usually copied or filled as a whole.
            let is_structure = matches!(self.unit.model.type_of(arg), Type::Pointer(target) if matches!(*target, Type::Record(..)))
                && args.last().is_some_and(|&size| self.unit.model.constant_value(size).is_some());
            for &usage in uses.iter().filter(|&&it| !(is_structure && it == Use::Array)) {
                self.mark(arg, usage);
            }
        }
    }

    /// Applies the summary of the function that the expression `call` calls.
    fn apply(&mut self, call: ExprRef, summary: &Effects<'a>, args: &[ExprRef]) -> Origins<'a> {
        let values = Vec::from_iter(args.iter().map(|&arg| self.value(arg)));
        let translate = |origin: Origin<'a>| match origin {
            Origin::Parameter(at) => values.get(at).cloned().unwrap_or_default(),
            Origin::Inside(at) => values.get(at).map(inside).unwrap_or_default(),
            Origin::Cell(_) | Origin::Global => [origin].into(),
            Origin::Allocation(_) if summary.result.contains(&origin) => {
                [Origin::Allocation(call)].into()
            }
            Origin::Allocation(_) => Origins::new(),
        };
        for (&origin, uses) in &summary.uses {
            let origins = translate(origin);
            let is_parameter = matches!(origin, Origin::Parameter(_));
            for &usage in uses.iter().filter(|&&it| it != Use::NullTested || !is_parameter) {
                self.record(&origins, usage);
            }
        }
        for (position, &arg) in args.iter().enumerate() {
            if summary.has(Origin::Parameter(position), Use::NullTested) {
                self.test(arg);
            }
            if summary.has(Origin::Parameter(position), Use::ReceivesAllocation)
                && let Expr::Unary(Unary::AddrOf, lvalue) = *self.unit.ast.expr(arg)
            {
                self.store(lvalue, &[Origin::Allocation(call)].into());
            }
            if summary.frees(Origin::Parameter(position)) && !summary.allocates {
                self.releases.push(self.unit.ast.expr_range(call));
            }
        }
        self.failures.insert(call, summary.failure);
        self.effects.constants.extend(&summary.constants);
        self.effects.allocates |= summary.allocates;
        self.effects.has_branches |= summary.has_branches;
        summary.result.iter().copied().flat_map(translate).collect()
    }
}

/// The origins of a value that is loaded through a `pointer`.
fn inside<'a>(pointer: &Origins<'a>) -> Origins<'a> {
    let loaded = pointer.iter().filter_map(|origin| match *origin {
        Origin::Parameter(at) | Origin::Inside(at) => Some(Origin::Inside(at)),
        Origin::Global => Some(Origin::Global),
        Origin::Cell(_) | Origin::Allocation(_) => None,
    });
    loaded.collect()
}
