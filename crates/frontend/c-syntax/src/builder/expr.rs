// SPDX-License-Identifier: Apache-2.0
//! AST construction for expressions.

use crate::ast::{Binary, CaseLabel, Expr, ExprRef, Query, Range, Unary};
use crate::error::ParseError;
use crate::tree::Node;

use super::{Builder, children};

impl<'a> Builder<'a, '_> {
    /// The constant or bounds of a case label; the pre-pass rewrote `...` to the outermost `||`.
    pub(super) fn case_label(&mut self, node: Node<'_>) -> Result<CaseLabel, ParseError> {
        if node.kind() == "binary_expression" && self.is_range(self.required(node, "operator")?) {
            let from = self.expr(self.required(node, "left")?)?;
            return Ok((from, Some(self.expr(self.required(node, "right")?)?)));
        }
        Ok((self.expr(node)?, None))
    }

    fn is_range(&self, operator: Node<'_>) -> bool {
        self.source[self.range(operator).0 as usize..].starts_with("...")
    }

    /// Builds a binary expression. A chain of left-nested operators such as `a + b + c` is built
    /// without recursion.
    pub(super) fn binary(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let mut spine = vec![node];
        let mut left = self.required(node, "left")?;
        while left.kind() == "binary_expression" {
            spine.push(left);
            left = self.required(left, "left")?;
        }
        let mut value = self.expr(left)?;
        for node in spine.into_iter().rev() {
            let right = self.expr(self.required(node, "right")?)?;
            let operator = self.required(node, "operator")?;
            let Some(op) = binary_operator(operator.kind()) else {
                return self.reject(operator, "an operator");
            };
            if op == Binary::Or && self.is_range(operator) {
                return self.reject(operator, "a case range with complex bounds");
            }
            let range = self.range(node);
            value = self.push_expr(Expr::Binary(op, value, right), range);
        }
        Ok(value)
    }

    pub(super) fn comma(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let mut parts = Vec::new();
        let mut at = node;
        while at.kind() == "comma_expression" {
            parts.push(self.expr(self.required(at, "left")?)?);
            at = self.required(at, "right")?;
        }
        parts.push(self.expr(at)?);
        let range = self.range(node);
        Ok(self.push_expr(Expr::Comma(parts), range))
    }

    pub(super) fn expr(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let (outer, mut node) = (node, node);
        while matches!(node.kind(), "parenthesized_expression" | "extension_expression") {
            match node.first_named_child() {
                Some(inner) => node = inner,
                None => return self.reject(node, "empty parentheses"),
            }
        }
        let expr = self.unparenthesised(node)?;
        if node != outer {
            self.parenthesised.insert(expr.0, self.range(outer).0);
        }
        Ok(expr)
    }

    fn unparenthesised(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let range = self.range(node);
        let expr = match node.kind() {
            "binary_expression" => return self.binary(node),
            "comma_expression" => return self.comma(node),
            "update_expression" => return self.update(node),
            "number_literal" => Expr::Number(self.source_of(node)),
            "char_literal" => Expr::Char(self.source_of(node)),
            "string_literal" => Expr::Str(self.source_of(node)),
            "concatenated_string" => {
                if children(node).iter().any(|part| part.kind() == "identifier") {
                    return self.reject(node, "a macro in a string");
                }
                Expr::Str(self.source_of(node))
            }
            "identifier" | "true" | "false" | "null" => Expr::Ident(self.name(node)),
            "pointer_expression" if self.source_of(node).starts_with("&&") => {
                let mut name = self.required(node, "argument")?;
                if name.kind() == "pointer_expression" {
                    name = self.required(name, "argument")?;
                }
                if name.kind() != "identifier" {
                    return self.reject(node, "the address of a label");
                }
                Expr::LabelAddress(self.label(name))
            }
            "unary_expression" | "pointer_expression" => {
                let arg = self.expr(self.required(node, "argument")?)?;
                let operator = self.required(node, "operator")?;
                match unary_operator(operator.kind()) {
                    // `__real__` and `__imag__`.
                    Some(_) if self.source_of(operator).starts_with('_') => {
                        Expr::Member { object: arg, field: self.name(operator), arrow: false }
                    }
                    Some(op) => Expr::Unary(op, arg),
                    None => return self.reject(operator, "an operator"),
                }
            }
            "assignment_expression" => {
                let left = self.expr(self.required(node, "left")?)?;
                let right = self.expr(self.required(node, "right")?)?;
                let operator = self.required(node, "operator")?;
                let text = operator.kind();
                let op = match text.strip_suffix('=') {
                    Some("") => None,
                    Some(op) => match binary_operator(op) {
                        Some(op) => Some(op),
                        None => return self.reject(operator, "an operator"),
                    },
                    None => return self.reject(operator, "an operator"),
                };
                Expr::Assign(op, left, right)
            }
            "conditional_expression" => {
                let cond = self.condition(node)?;
                let yes =
                    node.child_by_field("consequence").map(|yes| self.expr(yes)).transpose()?;
                let no = self.expr(self.required(node, "alternative")?)?;
                // The pre-pass rewrote `==>` to `?:`.
                if node.children().any(|part| part.kind() == "?" && self.source_of(part) == "=") {
                    self.ast.implications.insert((cond, no));
                }
                Expr::Cond(cond, yes, no)
            }
            "call_expression" => {
                if let Some(expr) = self.offset_of_part(node)? {
                    return Ok(self.push_expr(expr, range));
                }
                let callee = self.expr(self.required(node, "function")?)?;
                let mut args = Vec::new();
                for arg in children(self.required(node, "arguments")?) {
                    args.push(self.expr(arg)?);
                }
                return Ok(self.postfix(callee, range, |callee| Expr::Call(callee, args)));
            }
            "cast_expression" => {
                let to = self.type_name(self.required(node, "type")?)?;
                Expr::Cast(to.into(), self.expr(self.required(node, "value")?)?)
            }
            "sizeof_expression" if matches!(self.name(node), "_Countof" | "_Maxof" | "_Minof") => {
                let query = match self.name(node) {
                    "_Countof" => Query::Count,
                    "_Maxof" => Query::Max,
                    _ => Query::Min,
                };
                Expr::Query(query, self.typeof_spec(node)?.into())
            }
            "sizeof_expression"
                if matches!(
                    self.name(node),
                    "__alignof__" | "__alignof" | "_Alignof" | "alignof"
                ) =>
            {
                match node.child_by_field("type") {
                    Some(ty) => Expr::AlignofType(self.type_name(ty)?.into()),
                    None => Expr::AlignofValue(self.expr(self.required(node, "value")?)?),
                }
            }
            "sizeof_expression" => match node.child_by_field("type") {
                Some(ty) => Expr::SizeofType(self.type_name(ty)?.into()),
                None => Expr::SizeofValue(self.expr(self.required(node, "value")?)?),
            },
            "alignof_expression" => {
                Expr::AlignofType(self.type_name(self.required(node, "type")?)?.into())
            }
            "subscript_expression" => {
                let array = self.expr(self.required(node, "argument")?)?;
                let index = self.expr(self.required(node, "index")?)?;
                return Ok(self.postfix(array, range, |array| Expr::Index(array, index)));
            }
            "field_expression" => {
                let object = self.expr(self.required(node, "argument")?)?;
                let field = self.name(self.required(node, "field")?);
                let arrow = self.required(node, "operator")?.kind() == "->";
                return Ok(self.postfix(object, range, |object| Expr::Member {
                    object,
                    field,
                    arrow,
                }));
            }
            "compound_statement" => Expr::Block(self.stmts(&children(node))?),
            "compound_literal_expression" => self.compound_literal(node)?,
            "gnu_asm_expression" => self.assembly(node)?,
            "offsetof_expression" => {
                let ty = self.type_name(self.required(node, "type")?)?;
                let mut path = Vec::new();
                self.offset_path(self.required(node, "member")?, &mut path)?;
                Expr::Offsetof(ty.into(), path)
            }
            "generic_expression" => {
                let parts = children(node);
                let control = self.controlling_operand(parts[0])?;
                let mut associations = Vec::new();
                for pair in parts[1..].as_chunks::<2>().0 {
                    let ty = (self.name(pair[0]) != "default").then(|| self.type_name(pair[0]));
                    associations.push((ty.transpose()?, self.expr(pair[1])?));
                }
                Expr::Generic(control, associations)
            }
            _ => return self.reject(node, "an unexpected expression"),
        };
        Ok(self.push_expr(expr, range))
    }

    /// The first operand of `_Generic`. The pre-pass has put `sizeof` around what may be a type.
    fn controlling_operand(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let is_inserted = |keyword| self.source_of(keyword).is_empty();
        if node.kind() != "sizeof_expression" || !node.children().next().is_some_and(is_inserted) {
            return self.expr(node);
        }
        if let Some(value) = node.child_by_field("value") {
            return self.expr(value);
        }
        let operand = self.expr(node)?;
        self.ast.controlling_types.insert(operand);
        Ok(operand)
    }

    /// Builds an `offsetof` with a nested designator, such as `offsetof(T, a.b[1])`, which the
    /// parser sees as a call with `sizeof(T)` as its first argument. `None` if `call` is any other
    /// call.
    fn offset_of_part(&mut self, call: Node<'_>) -> Result<Option<Expr<'a>>, ParseError> {
        let callee = self.required(call, "function")?;
        if callee.kind() != "identifier"
            || !matches!(self.name(callee), "offsetof" | "__builtin_offsetof")
        {
            return Ok(None);
        }
        let args = children(self.required(call, "arguments")?);
        let [record, member] = args.as_slice() else { return Ok(None) };
        let ty = match record.child_by_field("type") {
            // The `sizeof` was inserted by the pre-pass.
            Some(ty) if !self.source_of(*record).starts_with("sizeof") => self.type_name(ty)?,
            _ => return Ok(None),
        };
        let mut path = Vec::new();
        self.offset_path(*member, &mut path)?;
        Ok(Some(Expr::Offsetof(ty.into(), path)))
    }

    fn update(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        let (operator, argument) =
            (self.required(node, "operator")?, self.required(node, "argument")?);
        let (increment, prefix) =
            (operator.kind() == "++", operator.start_byte() < argument.start_byte());
        let operand = self.expr(argument)?;
        let update = |target| Expr::Update { increment, prefix, target };
        let range = self.range(node);
        Ok(if prefix {
            self.push_expr(update(operand), range)
        } else {
            self.postfix(operand, range, update)
        })
    }

    /// Applies a postfix operator below the unparenthesised prefix operators of its operand, since
    /// tree-sitter-c reads `*p++[1]` as `((*p)++)[1]`.
    fn postfix(
        &mut self,
        operand: ExprRef,
        range: Range,
        apply: impl FnOnce(ExprRef) -> Expr<'a>,
    ) -> ExprRef {
        let mut outer = self.ast.expr(operand).clone();
        match &mut outer {
            Expr::Unary(_, inner)
            | Expr::Cast(_, inner)
            | Expr::SizeofValue(inner)
            | Expr::AlignofValue(inner)
            | Expr::Update { prefix: true, target: inner, .. }
                if !self.parenthesised.contains_key(&operand.0) =>
            {
                let start = self
                    .parenthesised
                    .get(&inner.0)
                    .copied()
                    .unwrap_or(self.ast.expr_range(*inner).0);
                *inner = self.postfix(*inner, (start, range.1), apply);
                self.ast.exprs[operand.0 as usize] = (outer, range);
                operand
            }
            _ => self.push_expr(apply(operand), range),
        }
    }
}

fn unary_operator(text: &str) -> Option<Unary> {
    Some(match text {
        "+" => Unary::Plus,
        "-" => Unary::Neg,
        "~" => Unary::BitNot,
        "!" => Unary::Not,
        "*" => Unary::Deref,
        "&" => Unary::AddrOf,
        _ => return None,
    })
}

fn binary_operator(text: &str) -> Option<Binary> {
    Some(match text {
        "+" => Binary::Add,
        "-" => Binary::Sub,
        "*" => Binary::Mul,
        "/" => Binary::Div,
        "%" => Binary::Rem,
        "<<" => Binary::Shl,
        ">>" => Binary::Shr,
        "&" => Binary::BitAnd,
        "|" => Binary::BitOr,
        "^" => Binary::BitXor,
        "<" => Binary::Lt,
        "<=" => Binary::Le,
        ">" => Binary::Gt,
        ">=" => Binary::Ge,
        "==" => Binary::Eq,
        "!=" => Binary::Ne,
        "&&" => Binary::And,
        "||" => Binary::Or,
        _ => return None,
    })
}
