// SPDX-License-Identifier: Apache-2.0
//! Lowering of expressions. Side effects become edges at the current node; the result is a pure
//! expression that stays valid until one of its variables is written.

use c_sema::declarations::Declarations;
use c_sema::selection::Selection;
use cfa::ids::{ExprId, VarId};
use cfa::ir::{IntTy, Op, Scope as VarScope, UnOp};

use crate::ast::{Binary, Designator, Expr, ExprRef, Range, TypeName, Unary};
use crate::literals::{self, Number};
use crate::types::{Type, promote};

use super::lvalue::{Lvalue, Place};
use super::unsequenced::{OperandBoundary, OperandStart};
use super::{Binding, DEPTH_LIMIT, Lower, Val};

impl<'a> Lower<'a> {
    /// The value of an expression.
    pub(super) fn value(&mut self, at: ExprRef) -> Val {
        let value = self.evaluate(at);
        self.memory.note_type(&value);
        self.note_access(at, &value);
        self.check_read(at, &value);
        value
    }

    fn evaluate(&mut self, at: ExprRef) -> Val {
        if let Some((bits, ty)) = c_sema::constants::value(self, at) {
            return self.constant(bits, ty);
        }
        let range = self.expr_range(at);
        match self.ast().expr(at) {
            Expr::Number(text) => match literals::number(text, self.machine) {
                Some(number) => self.numeric_literal(number, range),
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
            Expr::Call(callee, args) => self.call(*callee, args, range),
            Expr::Cast(to, arg) => {
                let base = self.spec_type(&to.spec);
                let to = self.declarator_type(base, &to.declarator);
                let value = self.value(*arg);
                c_arith::check_cast(&mut self.emitter(range), &value, &to);
                self.cast(value, &to, range)
            }
            Expr::SizeofValue(arg) => {
                let mark = self.graph.edges.len();
                let mut ty = self.type_of(*arg);
                if ty == Type::VaList && matches!(self.ast().expr(*arg), Expr::Ident(_)) {
                    // On x86-64, a parameter of this type is a pointer.
                    ty = Type::Unknown(ty.describe());
                }
                // The construct that makes the type unknown is the one to report.
                let mut ops = self.graph.edges[mark..].iter().map(|edge| &edge.op);
                if let Type::Unknown(_) = ty
                    && let Some(cause) = ops.find(|op| matches!(op, Op::Unsupported { .. }))
                {
                    self.emit(cause.clone(), range);
                    return self.arbitrary(&Type::Int(self.machine.size_type()));
                }
                if matches!(ty, Type::Vla(..)) && self.is_lvalue(*arg) {
                    // An operand of variable-length array type is evaluated (C11 6.5.3.4).
                    ty = self.lvalue(*arg).ty;
                }
                self.sizeof(&ty, range)
            }
            Expr::SizeofType(name) => {
                let ty = self.sized_type(name);
                self.sizeof(&ty, name.range)
            }
            Expr::Generic(..) => match self.selected(at) {
                Some(value) => self.value(value),
                None => self.unsupported_value("_Generic with these types", range),
            },
            Expr::Query(query, spec) => self.query_type(*query, spec, range),
            Expr::AlignofValue(operand) => self.align_of_value(*operand, range),
            Expr::AlignofType(name) => self.align_of(at, name),
            Expr::Offsetof(name, path) => self.offset_of(name, path, range),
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
            Expr::Block(stmts) => self.statement_expression(stmts),
            Expr::Init(_) => self.unsupported_value("initialiser in braces", range),
            Expr::Assembly(assembly) => self.assembly(assembly, range),
            Expr::Other(what) => self.unsupported_value((*what).to_owned(), range),
        }
    }

    fn numeric_literal(&mut self, number: Number, range: Range) -> Val {
        match number {
            Number::Int(value, ty) => self.constant(value, Type::Int(ty)),
            Number::BitPrecise(_, Type::Unknown(what)) => self.unsupported_value(what, range),
            Number::BitPrecise(value, ty) => self.constant(value, ty),
            Number::Float(bits, ty) if ty.is_multiword() => {
                c_arith::extended_constant(&mut self.emitter(range), bits.cast_unsigned())
            }
            Number::Float(bits, ty) => self.constant(bits, ty),
            Number::Imaginary(number) => {
                let parts = vec![
                    self.constant(0, Type::int(self.machine)),
                    self.numeric_literal(*number, range),
                ];
                let ty = Type::Complex(parts[1].ty().into());
                c_arith::value_of_elements(&mut self.emitter(range), parts, &ty)
            }
        }
    }

    /// Evaluates an expression for its side effects.
    pub(super) fn discard(&mut self, at: ExprRef) {
        self.mark_unread(at);
        match self.ast().expr(at) {
            Expr::Update { increment, prefix, target } => {
                self.update(*increment, *prefix, *target, self.expr_range(at), false);
                self.note_access(at, &Val::Void);
            }
            Expr::Comma(parts) => {
                for part in parts {
                    self.discard(*part);
                }
            }
            Expr::Cast(to, arg) => {
                let base = self.spec_type(&to.spec);
                let to = self.declarator_type(base, &to.declarator);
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

    /// `left && right;` as a statement.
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
            // The address of a local is used again.
            Op::Alloc { .. } if self.annotations.scopes.locals.contains_key(&value) => return None,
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
            None => opaque(ty.clone()),
        }
    }

    pub(super) fn read(&mut self, var: VarId, ty: &Type) -> Val {
        let bits = self.exprs.var(var, self.vars[var.index()].ty);
        c_arith::without_padding(&mut self.exprs, Val::Int(bits, ty.clone()))
    }

    fn identifier(&mut self, at: ExprRef, name: &str, range: Range) -> Val {
        match self.lookup(name).cloned() {
            Some(Binding::Var(var, ty)) if !self.is_volatile_input(at) => self.read(var, &ty),
            Some(Binding::Const(value, ty)) => {
                if c_sema::enumerations::depends_on_version(self, at, name) {
                    self.rely_on_dialect(
                        "an enumeration constant that fits into int has type int",
                        range,
                    );
                }
                self.constant(value, ty)
            }
            Some(Binding::Var(..) | Binding::Place(..) | Binding::Opaque(_) | Binding::Func(_)) => {
                let lvalue = self.lvalue(at);
                self.rvalue(lvalue, range)
            }
            Some(Binding::Typedef(_)) => {
                self.unsupported_value(format!("the type '{name}' as a value"), range)
            }
            None => match name {
                "true" | "false" => self.constant((name == "true").into(), Type::Bool),
                "NULL" | "nullptr" => self.constant(0, Type::Pointer(Type::Void.into())),
                "__CPROVER_max_malloc_size" => self.constant(
                    self.machine.largest_object().into(),
                    Type::Int(self.machine.size_type()),
                ),
                "__func__" | "__FUNCTION__" | "__PRETTY_FUNCTION__" => {
                    let lvalue = self.lvalue(at);
                    self.rvalue(lvalue, range)
                }
                _ => {
                    self.undeclared(name, range);
                    self.arbitrary(&Type::int(self.machine))
                }
            },
        }
    }

    /// `offsetof(T, a.b[1])`.
    fn offset_of(&mut self, name: &'a TypeName<'a>, path: &[Designator<'a>], range: Range) -> Val {
        let base = self.spec_type(&name.spec);
        let ty = self.declarator_type(base, &name.declarator);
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
                            let addr = self.element(addr, index, &element, false, range);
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

    /// Extracts an integer or pointer; an opaque value emits an unsupported edge.
    pub(super) fn integer(&mut self, value: Val, range: Range) -> (ExprId, Type) {
        match value {
            Val::Int(_, Type::VaList) => {
                self.unsupported("variable argument list as a value", range);
                expect_int(self.arbitrary(&Type::int(self.machine)))
            }
            Val::Int(expr, ty) => (expr, ty),
            Val::Opaque(ty, why) => {
                self.unsupported(&*why, range);
                let ty =
                    if ty.storage(self.machine).is_some() { ty } else { Type::int(self.machine) };
                expect_int(self.arbitrary(&ty))
            }
            Val::Aggregate(_, ty) => {
                self.unsupported(ty.describe(), range);
                expect_int(self.arbitrary(&Type::int(self.machine)))
            }
            Val::Void => {
                self.unsupported("void value", range);
                expect_int(self.arbitrary(&Type::int(self.machine)))
            }
        }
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
        if let Type::BitInt(exact) = *to {
            return c_arith::convert_to_bit_precise(&mut self.emitter(range), value, exact);
        }
        match (to, value.standard(self.machine)) {
            (Type::Void, _) => Val::Void,
            (Type::VaList, value @ Val::Int(_, Type::VaList)) => value,
            (Type::VaList, _) | (_, Val::Int(_, Type::VaList)) => {
                self.unsupported_value("conversion of a variable argument list", range);
                self.arbitrary(to)
            }
            (Type::Record(_), Val::Aggregate(place, ty)) if ty == *to => Val::Aggregate(place, ty),
            (_, value)
                if to.is_multiword()
                    || (value.is_multiword() && to.storage(self.machine).is_some()) =>
            {
                c_arith::convert(&mut self.emitter(range), value, to)
            }
            (Type::Float(..), value @ Val::Int(..)) if to.format().is_some() => {
                let format = to.format().expect("checked by the guard");
                Val::Int(c_arith::in_format(&mut self.emitter(range), value, format), to.clone())
            }
            (Type::Bool | Type::Int(_), value) => {
                let (expr, from) = self.integer(value, range);
                let storage = to.storage(self.machine).expect("an integer type");
                if let Some(format) = from.format() {
                    if *to != Type::Bool {
                        c_arith::check_truncation(&mut self.emitter(range), expr, format, storage);
                    }
                    return Val::Int(
                        c_arith::float_as_integer(
                            &mut self.emitter(range),
                            expr,
                            format,
                            to,
                            storage,
                        ),
                        to.clone(),
                    );
                }
                let expr = match from {
                    Type::Pointer(_) if *to != Type::Bool => self.exposed(expr, range),
                    _ => expr,
                };
                let expr = match from {
                    // gcc sign-extends pointers to wider integers, whatever their signedness.
                    Type::Pointer(_) if storage.bits > self.machine.pointer_bits => self
                        .exprs
                        .cast(expr, IntTy { bits: self.machine.pointer_bits, signed: true }),
                    _ => expr,
                };
                let expr = if *to == Type::Bool && from != Type::Bool {
                    let truth = self.exprs.truth(expr);
                    self.exprs.cast(truth, storage)
                } else {
                    self.exprs.cast(expr, storage)
                };
                Val::Int(expr, to.clone())
            }
            // A signed integer is sign-extended first, as gcc does.
            (Type::Pointer(_), Val::Int(expr, _)) => {
                Val::Int(self.exprs.cast(expr, self.machine.size_type()), to.clone())
            }
            (_, Val::Opaque(_, why)) => Val::Opaque(to.clone(), why),
            _ => opaque(to.clone()),
        }
    }

    /// Converts and returns the expression; the type is an integer or pointer type.
    pub(super) fn convert_int(&mut self, value: Val, to: &Type, range: Range) -> ExprId {
        match self.convert(value, to, range) {
            Val::Int(expr, Type::VaList) if *to == Type::VaList => expr,
            value => self.integer(value, range).0,
        }
    }

    /// The type of an expression that is not evaluated.
    pub(super) fn type_of(&mut self, at: ExprRef) -> Type {
        let at = self.chosen(at);
        // Compilers disagree on the type of a bit-field's value.
        if let Expr::Comma(parts) = self.ast().expr(at)
            && let Some(&last) = parts.last()
            && matches!(self.ast().expr(last), Expr::Member { .. })
            && self.unevaluated(|lower| lower.lvalue(last)).bits.is_some()
        {
            return Type::Unknown("bit-field after a comma operator");
        }
        if let Expr::Str(text) = self.ast().expr(at) {
            return match literals::string_of(text, self.options) {
                Some((units, ty)) => {
                    Type::Array(Type::Int(ty).into(), Some(units.len() as u64 + 1))
                }
                None => Type::Unknown("string literal with unknown characters"),
            };
        }
        // The condition does not affect the type, so it may be unsupported. glibc's `assert` asks
        // for `sizeof((condition) ? 1 : 0)`.
        if let Expr::Cond(_, Some(yes), no) = *self.ast().expr(at)
            && [yes, no].iter().all(|branch| matches!(self.ast().expr(*branch), Expr::Number(_)))
            && let (Type::Int(yes), Type::Int(no)) = (self.type_of(yes), self.type_of(no))
        {
            return Type::Int(crate::types::common(yes, no, self.machine));
        }
        let mark = self.graph.edges.len();
        let ty = self.unevaluated(|lower| {
            if lower.is_lvalue(at) {
                return lower.lvalue(at).ty;
            }
            match lower.value(at) {
                Val::Int(_, ty) | Val::Aggregate(_, ty) | Val::Opaque(ty, _) => ty,
                Val::Void => Type::Void,
            }
        });
        // The type of a call through a pointer does not depend on the callee.
        let unknown = self.graph.edges[mark..].iter().any(
            |edge| matches!(&edge.op, Op::Unsupported { construct } if *construct != cfa::Construct::InvalidCallee),
        );
        if unknown { Type::Unknown("value of an unknown type") } else { ty }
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

    /// Saves the values that the edges may change.
    fn save_changed(&mut self, values: &mut [Val], edges: std::ops::Range<usize>, range: Range) {
        for value in values {
            let (Val::Int(expr, _) | Val::Aggregate(Place::Memory(expr), _)) = &value else {
                continue;
            };
            if !self.changed_by(*expr, edges.clone()) {
                continue;
            }
            // The effects of calls are analysed once all functions are lowered.
            if self.evaluation_order.is_none() && !self.graph.has_call(edges.clone()) {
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
                if value.is_multiword() || value.is_bit_precise() {
                    return c_arith::unary(&mut self.emitter(range), op, value);
                }
                if let Val::Opaque(ty, why) = &value
                    && ty.is_float()
                    && op != Unary::BitNot
                {
                    return Val::Opaque(ty.clone(), why.clone());
                }
                if let Val::Int(expr, ty) = &value
                    && let Some(format) = ty.format()
                    && op != Unary::BitNot
                {
                    let expr = if op == Unary::Neg {
                        c_arith::negated(&mut self.emitter(range), *expr, format)
                    } else {
                        *expr
                    };
                    return Val::Int(self.bounded(expr, range), ty.clone());
                }
                let expr = self.promoted(value, range);
                let expr = match op {
                    Unary::Neg => {
                        c_arith::check_negation(&mut self.emitter(range), expr);
                        self.exprs.unary(UnOp::Neg, expr)
                    }
                    Unary::BitNot => self.exprs.unary(UnOp::BitNot, expr),
                    _ => expr,
                };
                let expr = self.bounded(expr, range);
                Val::Int(expr, Type::Int(self.exprs.ty(expr)))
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

/// An opaque value, described by its type.
pub(super) fn opaque(ty: Type) -> Val {
    let why = ty.describe().into();
    Val::Opaque(ty, why)
}
