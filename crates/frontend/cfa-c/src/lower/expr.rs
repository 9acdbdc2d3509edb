// SPDX-License-Identifier: Apache-2.0
//! Lowering of expressions. Side effects become edges at the current node; the result is a pure
//! expression that stays valid until one of its variables is written.

use c_sema::{
    Declaration, DeclarationKind, INT_ENUMERATORS, WrittenType, is_function_name,
    predefined_constant,
};
use cfa::ir::{Op, Scope as VarScope};
use cfa::{ExprId, VarId};

use crate::ast::{Binary, Designator, Expr, ExprRef, Range, Unary};
use crate::literals;
use crate::types::{Type, promote};

use super::lvalue::{Lvalue, Place};
use super::unsequenced::{OperandBoundary, OperandStart};
use super::{DEPTH_LIMIT, Lower, Val};

impl<'a> Lower<'a> {
    /// Lowers an expression with its side effects and checks, and returns its value.
    pub(super) fn value(&mut self, at: ExprRef) -> Val {
        let value = self.subscripted_value(at);
        self.expose(&value);
        value
    }

    /// The value of an expression that is only subscripted, which does not expose an array.
    pub(super) fn subscripted_value(&mut self, at: ExprRef) -> Val {
        self.check_sequence_point(at);
        let value = self.evaluate(at);
        self.memory.note_type(&value);
        self.note_access(at, &value);
        self.check_read(at, &value);
        let value = self.volatile_member(at, &value).unwrap_or(value);
        self.note_bounded_value(at, &value);
        value
    }

    fn evaluate(&mut self, at: ExprRef) -> Val {
        if let Some((bits, ty)) = self.unit().named_constant(at) {
            return self.constant(bits, ty);
        }
        let range = self.expr_range(at);
        match self.ast().expr(at) {
            Expr::Number(text) => match literals::number(text, self.machine) {
                Some(number) => c_expand::arith::numeric_literal(&mut self.emitter(range), number),
                None => self.unsupported_value(format!("the number '{text}'"), range),
            },
            Expr::Char(text) => match literals::character(text, self.machine) {
                Some((value, ty)) => self.constant(value, ty),
                None => self.unsupported_value(format!("the character constant {text}"), range),
            },
            Expr::Ident(name) => {
                if *name == "optarg" && self.file < self.library && !self.before_start {
                    self.call_if_linked(c_libc::OPTION_INVARIANT, Vec::new(), range);
                }
                self.identifier(at, name, range)
            }
            Expr::Unary(op, arg) => self.unary(at, *op, *arg, range),
            Expr::Update { increment, prefix, target } => {
                self.update(*increment, *prefix, *target, range, true)
            }
            Expr::Binary(..) => self.binary_chain(at),
            Expr::Assign(op, left, right) => self.assign(*op, *left, *right, range),
            Expr::Cond(cond, yes, no) => self.conditional(*cond, *yes, *no, range),
            Expr::Comma(parts) => {
                let (last, before) = parts.split_last().expect("comma lists have parts");
                for part in before {
                    self.discard(*part);
                }
                self.value(*last)
            }
            Expr::Call(callee, args) => {
                self.compile_time(at, *callee).unwrap_or_else(|| self.call(*callee, args, range))
            }
            Expr::Cast(_, arg) => {
                let to = self.written_type(at);
                let value = self.value(*arg);
                c_expand::arith::check_cast(&mut self.emitter(range), &value, &to);
                let result = self.cast(value, &to, range);
                if let Val::Int(pointer, _) = result {
                    self.fixed_code.note(pointer, &to, &self.exprs, self.options);
                }
                result
            }
            Expr::SizeofValue(arg) => {
                let ty = self.unit().sized_type(*arg);
                // An operand of variable-length array type is evaluated (C11 6.5.3.4).
                if ty.has_variable_size() {
                    self.lvalue(*arg);
                }
                if matches!(ty, Type::Unknown(_)) {
                    self.refuse_undeclared_within(range);
                }
                self.sizeof(&ty, range)
            }
            Expr::SizeofType(name) => {
                let ty = match self.unit().written_type(at) {
                    Some(WrittenType { ty: ty @ Type::Pointer(_), .. }) => ty.clone(),
                    _ => self.written_type(at),
                };
                self.sizeof(&ty, name.range)
            }
            Expr::Generic(..) => match self.unit().selected(at) {
                Some(value) => self.value(value),
                None => self.unsupported_value("_Generic with these types", range),
            },
            Expr::Query(query, _) => self.query_type(at, *query),
            Expr::AlignofValue(_) => {
                self.known_constant(at, || "alignment of this expression".into())
            }
            Expr::AlignofType(_) => self.known_constant(at, || "alignment of this type".into()),
            Expr::Offsetof(_, path) => self.offset_of(at, path, range),
            Expr::Index(table, index) => match self.character(*table, index, range) {
                Some(value) => value,
                None => {
                    let lvalue = self.lvalue(at);
                    self.rvalue(lvalue, range)
                }
            },
            Expr::Str(_) | Expr::Member { .. } | Expr::Compound(..) => {
                let lvalue = self.lvalue(at);
                self.rvalue(lvalue, range)
            }
            Expr::LabelAddress(name) => self.label_address(*name, range),
            Expr::Block(stmts) => {
                let value = self.statement_expression(stmts);
                self.object_of_obstack(at, value)
            }
            Expr::Init(_) => self.unsupported_value("initialiser in braces", range),
            Expr::Assembly(assembly) => {
                c_assembly::lower(&mut self.emitter(range), assembly);
                Val::Void
            }
            Expr::Other(what) => self.unsupported_value((*what).to_owned(), range),
        }
    }

    /// Evaluates an expression for its side effects.
    pub(super) fn discard(&mut self, at: ExprRef) {
        self.mark_unread(at);
        match self.ast().expr(at) {
            Expr::Update { increment, prefix, target } => {
                self.check_sequence_point(at);
                self.update(*increment, *prefix, *target, self.expr_range(at), false);
                self.note_access(at, &Val::Void);
            }
            Expr::Comma(parts) => {
                for part in parts {
                    self.discard(*part);
                }
            }
            Expr::Cast(_, arg) => {
                let to = self.written_type(at);
                if to == Type::Void {
                    return self.discard(*arg);
                }
                let value = self.value(*arg);
                self.convert(value, &to, self.expr_range(at));
            }
            Expr::Binary(op @ (Binary::And | Binary::Or), left, right) => {
                self.discard_logical(*op == Binary::And, *left, *right, self.expr_range(at));
            }
            Expr::Cond(cond, Some(yes), no) => {
                self.discard_conditional(*cond, *yes, *no, self.expr_range(at))
            }
            Expr::Call(..) => {
                if let Val::Int(expr, _) = self.value(at)
                    && let Some(edge) = self.last_result(expr)
                    && let Op::Call { result, .. } = &mut self.graph.edges[edge].op
                {
                    *result = None;
                    self.forget_temporary();
                }
            }
            _ => {
                self.value(at);
            }
        }
    }

    /// Lowers `left && right` if `is_and`, and otherwise `left || right`, where the value is
    /// discarded.
    fn discard_logical(&mut self, is_and: bool, left: ExprRef, right: ExprRef, range: Range) {
        let value = self.value(left);
        let before = self.cur;
        let start = self.fresh();
        self.cur = start;
        self.discard(right);
        let end = std::mem::replace(&mut self.cur, before);
        if end == start {
            return;
        }
        let left = self.condition(value, range);
        let after = self.fresh();
        let (yes, no) = if is_and { (start, after) } else { (after, start) };
        self.assume(left, yes, no, range);
        self.edge(end, after, Op::Skip, range);
        self.cur = after;
    }

    /// `cond ? yes : no;` as a statement.
    fn discard_conditional(&mut self, cond: ExprRef, yes: ExprRef, no: ExprRef, range: Range) {
        let before = self.cur;
        let (yes_start, no_start) = (self.fresh(), self.fresh());
        self.cur = yes_start;
        self.discard(yes);
        let yes_end = std::mem::replace(&mut self.cur, no_start);
        self.second_arm([yes, no], range, Self::discard);
        let no_end = std::mem::replace(&mut self.cur, before);
        if yes_start == yes_end && no_start == no_end {
            self.discard(cond);
            return;
        }
        self.branch(cond, yes_start, no_start);
        let after = self.fresh();
        self.edge(yes_end, after, Op::Skip, range);
        self.edge(no_end, after, Op::Skip, range);
        self.cur = after;
    }

    /// The last edge, if it defines the temporary `value` and that temporary has no other use.
    pub(super) fn last_result(&self, value: ExprId) -> Option<usize> {
        let cfa::ir::ExprKind::Var(temporary) = self.exprs.get(value).kind else { return None };
        let last = self.graph.edges.last().filter(|edge| edge.dst == self.cur)?;
        let target = match &last.op {
            // The end of an object on the stack names the temporary again.
            Op::Alloc { kind: cfa::AllocKind::Stack | cfa::AllocKind::VariableLength, .. } => {
                return None;
            }
            Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => *var,
            Op::Call { result: Some(result), .. } => *result,
            _ => return None,
        };
        let newest =
            temporary.index() + 1 == self.vars.len() && self.vars[temporary.index()].temporary;
        (newest && target == temporary).then_some(self.graph.edges.len() - 1)
    }

    pub(super) fn forget_temporary(&mut self) {
        let gone = self.vars.pop().expect("the temporary is the last variable");
        // The next variable reuses its id.
        self.memory.pointers.remove(&self.exprs.var(VarId::new(self.vars.len()), gone.ty));
        self.names.release(&gone.name);
        self.cx.temporaries -= 1;
    }

    pub(super) fn constant(&mut self, value: i128, ty: Type) -> Val {
        let storage = ty.storage(self.machine).expect("constants are integers");
        Val::Int(self.exprs.constant(storage, value), ty)
    }

    /// Emits an unsupported edge and returns a placeholder value.
    pub(super) fn unsupported_value(
        &mut self,
        construct: impl Into<cfa::Construct>,
        range: Range,
    ) -> Val {
        self.unsupported(construct, range);
        self.arbitrary(&Type::int(self.machine))
    }

    /// A placeholder value for use after an unsupported edge.
    pub(super) fn arbitrary(&mut self, ty: &Type) -> Val {
        match ty.storage(self.machine) {
            Some(storage) => {
                let var = self.typed_temporary(ty);
                Val::Int(self.exprs.var(var, storage), ty.clone())
            }
            None => Val::opaque(ty.clone()),
        }
    }

    pub(super) fn read(&mut self, var: VarId, ty: &Type) -> Val {
        let bits = self.exprs.var(var, self.vars[var.index()].ty);
        c_expand::arith::without_padding(&mut self.exprs, Val::Int(bits, ty.clone()))
    }

    fn identifier(&mut self, at: ExprRef, name: &str, range: Range) -> Val {
        let unit = self.unit();
        if let Some((var, ty)) = self.target(at) {
            return self.read(var, &ty);
        }
        if let Some(Declaration { kind: DeclarationKind::Enumerator(Some(value)), ty, .. }) =
            unit.referent(at)
        {
            if unit.depends_on_version(at) {
                self.rely_on_dialect(INT_ENUMERATORS, range);
            }
            return self.constant(*value, ty.clone());
        }
        if self.binding(at).is_none()
            && unit.referent(at).is_none_or(Declaration::has_linkage)
            && let Some((value, ty)) = predefined_constant(name, self.machine)
        {
            return self.constant(value, ty);
        }
        if unit.resolve(at).is_none() && !is_function_name(name) {
            self.undeclared(name, range);
            return self.arbitrary(&Type::int(self.machine));
        }
        let lvalue = self.lvalue(at);
        self.rvalue(lvalue, range)
    }

    /// `offsetof(T, a.b[1])`.
    fn offset_of(&mut self, expr: ExprRef, path: &[Designator<'a>], range: Range) -> Val {
        let ty = self.written_type(expr);
        let size_type = self.machine.size_type();
        let mut at = Lvalue::new(Place::Memory(self.exprs.constant(size_type, 0)), ty);
        for step in path {
            let found = match (step, &at.ty) {
                (Designator::Field(field), _) => self.member_of(&at, field),
                (Designator::Index(index, None), Type::Array(element, _)) => {
                    let element = element.clone();
                    let index = self.value(*index);
                    match at.place {
                        Place::Memory(addr) => {
                            let addr = c_expand::arith::element(
                                &mut self.emitter(range),
                                addr,
                                index,
                                &element,
                                false,
                            );
                            Some(Lvalue::new(Place::Memory(addr), (*element).clone()))
                        }
                        _ => None,
                    }
                }
                _ => None,
            };
            match found {
                Some(found) => at = found,
                None => return self.unsupported_value("offsetof", range),
            }
        }
        match at.place {
            Place::Memory(addr) if at.bits.is_none() => Val::Int(addr, Type::Int(size_type)),
            _ => self.unsupported_value("offsetof", range),
        }
    }

    /// The CFA expression and C type of a scalar, which may be floating. Any other value yields an
    /// unsupported edge and a placeholder.
    pub(super) fn integer(&mut self, value: Val, range: Range) -> (ExprId, Type) {
        let (why, ty) = match value {
            Val::Int(_, Type::VaList) => ("variable argument list as a value".into(), Type::Void),
            Val::Int(expr, ty) => return (expr, ty),
            Val::Opaque(Type::Unknown(_), why) => (why, crate::types::int(64, true)),
            Val::Opaque(ty, why) => (why, ty),
            Val::Aggregate(_, ty) => (ty.describe().into(), Type::Void),
            Val::Void => ("void value".into(), Type::Void),
        };
        self.unsupported(&*why, range);
        let ty = if ty.storage(self.machine).is_some() { ty } else { Type::int(self.machine) };
        expect_int(self.arbitrary(&ty))
    }

    /// The value after the integer promotions.
    pub(super) fn promoted(&mut self, value: Val, range: Range) -> ExprId {
        let (expr, ty) = self.integer(value, range);
        if ty.is_float() {
            self.unsupported("floating-point value in place of an integer", range);
        }
        let ty = promote(self.exprs.ty(expr), self.machine);
        self.exprs.cast(expr, ty)
    }

    /// Conversion as if by assignment or cast.
    pub(super) fn convert(&mut self, value: Val, to: &Type, range: Range) -> Val {
        let is_number = !matches!(value.ty(), Type::Pointer(_));
        let mut result = c_expand::arith::conversion(&mut self.emitter(range), value, to);
        if is_number && let Val::Int(pointer, Type::Pointer(_)) = &mut result {
            // `(void *)(uintptr_t)p` only drops qualifiers, and lets nothing know the number.
            match self.exprs.get(*pointer).kind {
                cfa::ExprKind::Pointer(cfa::PointerExpr::Expose(original)) => *pointer = original,
                _ => _ = self.annotations.firmware.converted.insert(*pointer),
            }
        }
        result
    }

    /// Converts `value` to the scalar type `to`, which may be floating, and returns the CFA
    /// expression of its bits.
    pub(super) fn convert_int(&mut self, value: Val, to: &Type, range: Range) -> ExprId {
        match self.convert(value, to, range) {
            Val::Int(expr, Type::VaList) if *to == Type::VaList => expr,
            value => self.integer(value, range).0,
        }
    }

    fn sizeof(&mut self, ty: &Type, range: Range) -> Val {
        match self.size_of(ty) {
            Some(size) => Val::Int(size, Type::Int(self.machine.size_type())),
            None => {
                self.unsupported(format!("size of a {}", ty.describe()), range);
                self.arbitrary(&Type::Int(self.machine.size_type()))
            }
        }
    }

    /// Spills an expression to a temporary if it is too deep.
    pub(super) fn bounded(&mut self, expr: ExprId, range: Range) -> ExprId {
        if self.exprs.depth(expr) <= DEPTH_LIMIT { expr } else { self.saved(expr, range) }
    }

    /// Saves a value in a temporary.
    pub(super) fn saved(&mut self, expr: ExprId, range: Range) -> ExprId {
        let ty = self.exprs.ty(expr);
        self.saved_as(expr, &Type::Int(ty), range)
    }

    /// Saves a value in a temporary of the given C type.
    pub(super) fn saved_as(&mut self, expr: ExprId, of: &Type, range: Range) -> ExprId {
        let ty = self.exprs.ty(expr);
        let var = self.temporary(ty);
        self.describe(var, of);
        self.emit(Op::Assign { var, value: expr }, range);
        self.exprs.var(var, ty)
    }

    /// Evaluates `right` after the operands `pending`, saving those that it may overwrite.
    /// Evaluation of `pending` started at `begin`.
    pub(super) fn sequence(
        &mut self,
        begin: OperandStart,
        pending: &mut [Val],
        right: ExprRef,
        range: Range,
    ) -> Val {
        let (mark, before) = (self.graph.edges.len(), self.cur);
        let is_simple =
            matches!(self.ast().expr(right), Expr::Number(_) | Expr::Char(_) | Expr::Ident(_));
        let start = if is_simple { before } else { self.fresh() };
        self.cur = start;
        let mut value = self.value(right);
        self.read_early(begin, mark, &mut value, range);
        let edges = mark..self.graph.edges.len();
        let end = std::mem::replace(&mut self.cur, before);
        let node = if is_simple || end == start { before } else { start };
        if node != before {
            self.save_changed(pending, edges.clone(), range);
            self.flow_to(start, range);
        }
        self.cur = if end == start { before } else { end };
        let saves = edges.end..self.graph.edges.len();
        self.unsequenced(
            begin,
            (pending, std::slice::from_ref(&value)),
            OperandBoundary { node, right: edges, saves },
            range,
        );
        value
    }

    /// Replaces by temporaries those `values` that read a variable which the edges with the indices
    /// `edges` may assign.
    pub(super) fn save_changed(
        &mut self,
        values: &mut [Val],
        edges: std::ops::Range<usize>,
        range: Range,
    ) {
        for value in values {
            let (Val::Int(expr, _) | Val::Aggregate(Place::Memory(expr), _)) = &value else {
                continue;
            };
            if !self.changed_by(*expr, edges.clone()) {
                continue;
            }
            // The effects of calls are analysed once all functions are lowered.
            if self.evaluation_order.is_none()
                && !self.checks.has(cfa::Fault::UnsequencedChange)
                && !self.graph.has_call(edges.clone())
            {
                self.evaluation_order = Some(self.span(range));
            }
            match value {
                Val::Int(expr, ty) => *expr = self.saved_as(*expr, ty, range),
                Val::Aggregate(Place::Memory(expr), _) => *expr = self.saved(*expr, range),
                _ => {}
            }
        }
    }

    /// Whether the edges may change the value of the expression.
    fn changed_by(&self, expr: ExprId, edges: std::ops::Range<usize>) -> bool {
        if self.exprs.as_const(expr).is_some() {
            return false;
        }
        let vars = self.exprs.vars(expr);
        let global = vars.iter().any(|var| self.vars[var.index()].scope == VarScope::Global);
        // Expressions read variables, never memory.
        edges.into_iter().any(|edge| {
            let op = &self.graph.edges[edge].op;
            (global && matches!(op, Op::Call { .. }))
                || op.written().is_some_and(|var| vars.binary_search(&var).is_ok())
        })
    }

    fn unary(&mut self, at: ExprRef, op: Unary, arg: ExprRef, range: Range) -> Val {
        match op {
            Unary::Not => {
                let value = self.value(arg);
                let expr = self.condition(value, range);
                let not = self.exprs.not(expr);
                let not = self.bounded(not, range);
                self.int_value(not)
            }

            Unary::Plus | Unary::Neg | Unary::BitNot => {
                let value = self.value(arg);
                c_expand::arith::unary_arithmetic(&mut self.emitter(range), op, value)
            }
            Unary::Deref => {
                self.mark_use(at, super::checks::Use::Read);
                let lvalue = self.lvalue(at);
                self.rvalue(lvalue, range)
            }
            Unary::AddrOf => self.address(arg, range),
        }
    }
}

fn expect_int(value: Val) -> (ExprId, Type) {
    let Val::Int(expr, ty) = value else { unreachable!("made as an integer") };
    (expr, ty)
}
