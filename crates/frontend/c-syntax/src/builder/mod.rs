// SPDX-License-Identifier: Apache-2.0
//! Builds the AST from the repaired tree-sitter tree. Corrects the grammar's deviations from C
//! (`-x++` as `(-x)++`, keyword nodes for `true` and `NULL`) and flattens long chains.

mod assembly;
mod attributes;
mod c2y;
mod contracts;
mod expr;
mod overloads;
mod promises;
mod specifiers;
mod types;

use crate::annotations::Annotation;
use crate::ast::{
    Ast, Decl, Expr, ExprRef, Item, Jump, LabelName, Param, Range, Stmt, StmtRef, Storage, TypeSpec,
};
use crate::attributes::LayoutAttribute;
use crate::error::ParseError;
use crate::parse::Parsed;
use crate::prepass::{LocalLabels, UnderlyingType};
use crate::text::{Text, identifier_at};
use crate::tree::Node;
use rustc_hash::FxHashMap;

/// Converts the concrete syntax tree in `parsed` to abstract syntax, and appends its items to
/// `ast`.
pub(crate) fn build<'a>(
    mut ast: Ast<'a>,
    parsed: &Parsed,
    source: &'a str,
) -> Result<Ast<'a>, ParseError> {
    let mut typeofs = FxHashMap::default();
    let mut fragments = Vec::new();
    let mut next = &parsed.typeofs;
    while let Some(found) = next {
        fragments.push(&**found);
        next = &found.typeofs;
    }
    // Innermost first, because outer operands depend on them.
    for fragment in fragments.into_iter().rev() {
        let mut builder = Builder::new(ast, typeofs, fragment, source);
        let mut found = Vec::new();
        let root = fragment.tree.root();
        for statement in root.named_children() {
            if let Some(operand) = statement.first_named_child() {
                let spec = builder
                    .typeof_spec(operand)
                    .unwrap_or(TypeSpec::Unknown("value of a typeof type"));
                found.push((builder.range(statement).0, spec));
            }
        }
        (ast, typeofs) = (builder.ast, builder.typeofs);
        typeofs.extend(found);
    }
    ast.clauses.extend(parsed.clauses.iter().cloned());
    let mut builder = Builder::new(ast, typeofs, parsed, source);
    let root = parsed.tree.root();
    for node in root.named_children() {
        builder.item(node)?;
    }
    builder.distinguish_overloads();
    builder.ast.links.extend(parsed.links.iter().cloned());
    Ok(builder.ast)
}

struct Builder<'a, 'p> {
    ast: Ast<'a>,
    /// The type of each `typeof`, by offset.
    typeofs: FxHashMap<u32, TypeSpec<'a>>,
    /// The parameter declarations of a K&R definition.
    old_style: Vec<Param<'a>>,
    /// For each parenthesised expression, by index, the source offset of its outermost opening
    /// parenthesis.
    parenthesised: FxHashMap<u32, u32>,
    /// The offset of the current declaration at file scope.
    item_start: u32,
    /// The labels around the current statement, each with the offset of the statement that it names.
    statement_names: Vec<(&'a str, u32)>,
    /// The loops and `switch` statements around the current statement.
    jump_targets: Vec<c2y::JumpTarget<'a>>,
    text: &'p Text,
    source: &'a str,
    layout: &'p [(u32, LayoutAttribute)],
    links: &'p [(u32, Annotation)],
    packs: &'p [(u32, Option<u64>)],
    labels: &'p [LocalLabels],
    underlying_types: &'p [UnderlyingType],
}

fn children<'t>(node: Node<'t>) -> Vec<Node<'t>> {
    node.named_children().collect()
}

impl<'a, 'p> Builder<'a, 'p> {
    fn new(
        ast: Ast<'a>,
        typeofs: FxHashMap<u32, TypeSpec<'a>>,
        parsed: &'p Parsed,
        source: &'a str,
    ) -> Self {
        let (layout, packs, labels) = (&parsed.layout_attributes, &parsed.packs, &parsed.labels);
        Builder {
            ast,
            typeofs,
            old_style: Vec::new(),
            parenthesised: FxHashMap::default(),
            item_start: 0,
            statement_names: Vec::new(),
            jump_targets: Vec::new(),
            text: &parsed.text,
            source,
            layout,
            links: &parsed.links,
            underlying_types: &parsed.underlying_types,
            packs,
            labels,
        }
    }

    fn range(&self, node: Node<'_>) -> Range {
        (self.text.original(node.start_byte()), self.text.original(node.end_byte()))
    }

    /// Resolves a label to the innermost block that declares it local, or else to the function.
    fn label(&self, node: Node<'_>) -> LabelName<'a> {
        let (name, at) = (self.name(node), self.range(node).0);
        let own = self.labels.iter().filter(|labels| {
            labels.start < at && at < labels.end && labels.names.iter().any(|other| other == name)
        });
        (name, own.map(|labels| labels.start).max().unwrap_or(0))
    }

    fn source_of(&self, node: Node<'_>) -> &'a str {
        let (start, end) = self.range(node);
        &self.source[start as usize..end as usize]
    }

    fn name(&self, node: Node<'_>) -> &'a str {
        identifier_at(self.source, self.range(node).0)
    }

    fn reject<T>(&self, node: Node<'_>, construct: &str) -> Result<T, ParseError> {
        let construct = format!("{construct} ({})", node.kind().replace('_', " "));
        Err(ParseError::unsupported(
            self.range(node).0,
            construct,
            "this syntax is not supported; rewrite it",
        ))
    }

    fn required<'t>(&self, node: Node<'t>, name: &str) -> Result<Node<'t>, ParseError> {
        match node.child_by_field(name) {
            Some(child) => Ok(child),
            None => self.reject(node, &format!("a construct without its {name}")),
        }
    }

    fn push_expr(&mut self, expr: Expr<'a>, range: Range) -> ExprRef {
        self.ast.exprs.push((expr, range));
        ExprRef(u32::try_from(self.ast.exprs.len() - 1).expect("fewer expressions than bytes"))
    }

    fn push_stmt(&mut self, stmt: Stmt<'a>, range: Range) -> StmtRef {
        self.ast.stmts.push((stmt, range));
        StmtRef(u32::try_from(self.ast.stmts.len() - 1).expect("fewer statements than bytes"))
    }

    fn item(&mut self, node: Node<'_>) -> Result<(), ParseError> {
        let range = self.range(node);
        self.item_start = range.0;
        match node.kind() {
            "declaration" => {
                let mut decl = self.declaration(node)?;
                if specifiers::is_constexpr(node) {
                    decl.storage = Storage::Static;
                }
                self.ast.items.push(Item::Decl(decl));
            }
            "type_definition" => {
                let decl = self.typedef(node)?;
                self.ast.items.push(Item::Decl(decl));
            }
            "struct_specifier" | "union_specifier" | "enum_specifier" => {
                let decl =
                    Decl { storage: Storage::None, spec: self.type_spec(node)?, items: Vec::new() };
                self.ast.items.push(Item::Decl(decl));
            }
            "function_definition" => {
                let (storage, spec) = self.specifiers(node)?;
                self.old_style_params(node)?;
                let outer = self.required(node, "declarator")?;
                let mut declarator = self.declarator(outer)?;
                self.old_style.clear();
                // The pre-pass blanks the stars of a K&R definition.
                let before = &self.source.as_bytes()[self.range(self.required(node, "type")?).1
                    as usize
                    ..self.range(outer).0 as usize];
                let before = crate::text::without_comments(before);
                for _ in
                    before.chars().rev().filter(|c| !c.is_whitespace()).take_while(|c| *c == '*')
                {
                    declarator =
                        crate::ast::Declarator::Pointer(declarator.into(), Default::default());
                }
                self.annotate(node, [&declarator]);
                let body = self.stmt(self.required(node, "body")?)?;
                self.ast.items.push(Item::Function { storage, spec, declarator, body, range });
            }
            // Empty declarations; `repair` has rejected everything else.
            "expression_statement" | "primitive_type" | "sized_type_specifier" => {}
            _ => return self.reject(node, "an unexpected construct"),
        }
        Ok(())
    }

    /// The static assertion that the pre-pass has rewritten to this declaration, if there is one.
    fn static_assertion(&mut self, node: Node<'_>) -> Result<Option<TypeSpec<'a>>, ParseError> {
        let keyword = self.required(node, "type")?;
        if keyword.kind() != "primitive_type"
            || !matches!(self.name(keyword), "_Static_assert" | "static_assert")
        {
            return Ok(None);
        }
        let mut condition =
            self.expr(self.required(self.required(node, "declarator")?, "size")?)?;
        if let Expr::Comma(parts) = self.ast.expr(condition) {
            condition = parts[0];
        }
        let at = self.range(keyword).0;
        self.ast.static_assertions.push(at);
        Ok(Some(TypeSpec::StaticAssertion(condition, at)))
    }

    fn stmts(&mut self, nodes: &[Node<'_>]) -> Result<Vec<StmtRef>, ParseError> {
        let item =
            |&node| if self.is_deferred(node) { self.deferred(node) } else { self.stmt(node) };
        nodes.iter().map(item).collect()
    }

    fn condition(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        self.expr(self.required(node, "condition")?)
    }

    fn stmt(&mut self, node: Node<'_>) -> Result<StmtRef, ParseError> {
        let range = self.range(node);
        let stmt = match node.kind() {
            "compound_statement" => Stmt::Block(self.stmts(&children(node))?),
            "expression_statement" => match node.first_named_child() {
                Some(expr) => Stmt::Expr(self.expr(expr)?),
                None => self.null_statement(node),
            },
            "declaration" => Stmt::Decl(self.declaration(node)?.into()),
            "type_definition" => Stmt::Decl(self.typedef(node)?.into()),
            "struct_specifier" | "union_specifier" | "enum_specifier" => Stmt::Decl(
                Decl { storage: Storage::None, spec: self.type_spec(node)?, items: Vec::new() }
                    .into(),
            ),
            "if_statement" => self.if_chain(node)?,
            _ if self.is_selection_with_declaration(node) => {
                self.selection_with_declaration(node)?
            }
            _ if self.is_deferred(node) => {
                let construct = "'_Defer' as a branch, as a body or after a label";
                return Err(ParseError::unsupported(
                    range.0,
                    construct,
                    "put it directly into a block",
                ));
            }
            // A clause that belongs to no loop.
            "while_statement" if self.clause_at(node).is_some() => {
                return self.stmt(self.required(node, "body")?);
            }
            "while_statement" => {
                let cond = self.condition(node)?;
                Stmt::While(cond, self.body(node)?)
            }
            "do_statement" => {
                let body = self.body(node)?;
                Stmt::DoWhile(body, self.condition(node)?)
            }
            "for_statement" => self.for_statement(node)?,
            "switch_statement" => {
                let value = self.condition(node)?;
                Stmt::Switch(value, self.body(node)?)
            }
            "case_statement" => {
                let value = node.child_by_field("value");
                let skip = usize::from(value.is_some());
                let label = value.map(|value| self.case_label(value)).transpose()?;
                Stmt::Case(label, self.stmts(&children(node)[skip..])?)
            }
            "labeled_statement" => {
                let label = self.label(self.required(node, "label")?);
                match children(node).last() {
                    Some(inner) => Stmt::Labeled(label, self.named_statement(label.0, *inner)?),
                    None => return self.reject(node, "a label without a statement"),
                }
            }
            "goto_statement" if self.name(node) != "goto" => self.named_jump(node)?,
            "goto_statement" => Stmt::Goto(self.label(self.required(node, "label")?)),
            "break_statement" => Stmt::Jump { jump: Jump::Break, skipped: 0, is_named: false },
            "continue_statement" => {
                Stmt::Jump { jump: Jump::Continue, skipped: 0, is_named: false }
            }
            "return_statement" => {
                let value = node.first_named_child().map(|value| self.expr(value)).transpose()?;
                self.note_tail_call(node, value);
                match value {
                    // The pre-pass rewrote `goto *p;` to `return p;`.
                    Some(value) if self.source_of(node).starts_with("goto") => {
                        Stmt::GotoValue(value)
                    }
                    value => Stmt::Return(value),
                }
            }
            "attributed_statement" => match children(node).last() {
                Some(inner) => return self.stmt(*inner),
                None => Stmt::Empty,
            },
            _ => Stmt::Unsupported("statement of an unknown kind"),
        };
        Ok(self.push_stmt(stmt, range))
    }

    fn if_chain(&mut self, node: Node<'_>) -> Result<Stmt<'a>, ParseError> {
        let mut arms = Vec::new();
        let mut at = node;
        loop {
            let cond = self.condition(at)?;
            arms.push((cond, self.stmt(self.required(at, "consequence")?)?));
            let Some(otherwise) = at.child_by_field("alternative") else {
                return Ok(Stmt::If(arms, None));
            };
            let Some(inner) = otherwise.first_named_child() else {
                return self.reject(otherwise, "an empty else");
            };
            if inner.kind() != "if_statement" {
                return Ok(Stmt::If(arms, Some(self.stmt(inner)?)));
            }
            at = inner;
        }
    }

    fn for_statement(&mut self, node: Node<'_>) -> Result<Stmt<'a>, ParseError> {
        let init = match node.child_by_field("initializer") {
            Some(init) if init.kind() == "declaration" => Some(self.stmt(init)?),
            Some(init) => {
                let expr = self.expr(init)?;
                let range = self.range(init);
                Some(self.push_stmt(Stmt::Expr(expr), range))
            }
            None => None,
        };
        let cond = node.child_by_field("condition").map(|cond| self.expr(cond)).transpose()?;
        let step = node.child_by_field("update").map(|step| self.expr(step)).transpose()?;
        let body = self.body(node)?;
        Ok(Stmt::For { init, cond, step, body })
    }
}
