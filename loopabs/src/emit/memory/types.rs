// SPDX-License-Identifier: Apache-2.0
//! Name resolution and the shapes of types, on the syntax tree of one file.

use std::collections::BTreeMap;

use c_syntax::ast::{
    Ast, Binary, Decl, Declarator, Expr, ExprRef, Field, Item, Range, Stmt, Storage, TypeSpec,
    Unary,
};
use c_syntax::tokens::tokenize;

/// As much of a type as is needed to tell where a write goes.
#[derive(Clone, Debug)]
pub(super) enum Shape<'a> {
    /// An integer of at most 64 bits.
    Integer,
    BitField,
    /// Another arithmetic type, or `void`.
    Bytes,
    Pointer(Box<Shape<'a>>),
    Array(Box<Shape<'a>>),
    Record(&'a [Field<'a>]),
    Unknown,
}

impl Shape<'_> {
    pub(super) fn is_address(&self) -> bool {
        matches!(self, Shape::Pointer(_) | Shape::Array(_))
    }
}

/// The declaration of a name.
pub(super) struct Declared<'a> {
    /// The offset of the name.
    pub(super) at: u32,
    pub(super) storage: Storage,
    scope: Range,
    spec: &'a TypeSpec<'a>,
    declarator: &'a Declarator<'a>,
    is_parameter: bool,
}

/// A parsed file with its declarations.
pub(super) struct Unit<'a> {
    pub(super) ast: &'a Ast<'a>,
    pub(super) text: &'a str,
    /// The definition of each function.
    pub(super) functions: BTreeMap<&'a str, Range>,
    names: BTreeMap<&'a str, Vec<Declared<'a>>>,
    /// The fields of each tag that the file defines only once, so that scopes do not matter.
    records: BTreeMap<&'a str, &'a [Field<'a>]>,
}

pub(super) fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

fn declares_function(declarator: &Declarator<'_>) -> bool {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => false,
        Declarator::Function(inner, ..) if matches!(**inner, Declarator::Name(..)) => true,
        Declarator::Function(inner, ..)
        | Declarator::Pointer(inner, _)
        | Declarator::Array(inner, _) => declares_function(inner),
    }
}

impl<'a> Unit<'a> {
    pub(super) fn new(ast: &'a Ast<'a>, text: &'a str) -> Self {
        let (functions, names, records) = Default::default();
        let mut unit = Self { ast, text, functions, names, records };
        for item in &ast.items {
            match item {
                Item::Decl(decl) => unit.declare(decl, (0, u32::MAX)),
                Item::Function { declarator, range, .. } => {
                    let definition = declarator.name().map(|(name, _)| (name, *range));
                    unit.functions.extend(definition);
                    for param in declarator.params().unwrap_or_default() {
                        unit.add(&param.spec, &param.declarator, Storage::None, *range, true);
                    }
                }
            }
        }
        let is_scope = |stmt: &Stmt<'_>| matches!(stmt, Stmt::Block(_) | Stmt::For { .. });
        let blocks = ast.exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Block(_)));
        let scopes = ast.stmts.iter().filter(|(stmt, _)| is_scope(stmt)).map(|(_, range)| *range);
        let scopes: Vec<Range> = scopes.chain(blocks.map(|(_, range)| *range)).collect();
        for (stmt, range) in &ast.stmts {
            let Stmt::Decl(decl) = stmt else { continue };
            let around = scopes.iter().filter(|scope| contains(**scope, *range));
            if let Some(scope) = around.min_by_key(|scope| scope.1 - scope.0) {
                unit.declare(decl, *scope);
            }
        }
        // A type can be defined wherever one can be named, so definitions are counted by tokens.
        let mut definitions = BTreeMap::<&str, usize>::new();
        for pair in tokenize(text).windows(2).filter(|pair| matches!(pair[1].text, "{" | "<%")) {
            *definitions.entry(pair[0].text).or_default() += 1;
        }
        unit.records.retain(|tag, _| definitions.get(tag) == Some(&1));
        unit
    }

    fn declare(&mut self, decl: &'a Decl<'a>, scope: Range) {
        self.add_records(&decl.spec);
        for (declarator, ..) in &decl.items {
            self.add(&decl.spec, declarator, decl.storage, scope, false);
        }
    }

    fn add(
        &mut self,
        spec: &'a TypeSpec<'a>,
        declarator: &'a Declarator<'a>,
        storage: Storage,
        scope: Range,
        is_parameter: bool,
    ) {
        if let Some((name, (at, _))) = declarator.name() {
            let declared = Declared { at, storage, scope, spec, declarator, is_parameter };
            self.names.entry(name).or_default().push(declared);
        }
    }

    fn add_records(&mut self, spec: &'a TypeSpec<'a>) {
        if let TypeSpec::Record { tag, fields: Some(fields), .. } = spec.unqualified() {
            if let Some(tag) = tag {
                self.records.insert(tag, fields);
            }
            fields.iter().for_each(|field| self.add_records(&field.spec));
        }
    }

    /// The declaration that a name refers to at an offset.
    pub(super) fn lookup(&self, name: &str, at: u32) -> Option<&Declared<'a>> {
        let is_visible = |it: &&Declared<'_>| it.at < at && contains(it.scope, (at, at));
        self.names.get(name)?.iter().filter(is_visible).max_by_key(|it| it.at)
    }

    /// Whether an expression is the name of a function, and not that of a pointer or a parameter.
    pub(super) fn names_function(&self, expr: ExprRef) -> bool {
        let Expr::Ident(name) = *self.ast.expr(expr) else { return false };
        self.lookup(name, self.ast.expr_range(expr).0)
            .is_none_or(|declared| !declared.is_parameter && declares_function(declared.declarator))
    }

    /// The tokens of an expression, on one line.
    pub(super) fn spelling(&self, expr: ExprRef) -> String {
        let (start, end) = self.ast.expr_range(expr);
        let lines = self.text[start as usize..end as usize].lines().map(str::trim);
        Vec::from_iter(lines.filter(|line| !line.starts_with('#'))).join(" ")
    }

    fn of_name(&self, name: &str, at: u32) -> Shape<'a> {
        let Some(declared) = self.lookup(name, at) else { return Shape::Unknown };
        match self.declared(declared.spec, declared.declarator, declared.at) {
            Shape::Array(element) if declared.is_parameter => Shape::Pointer(element),
            shape => shape,
        }
    }

    fn declared(&self, spec: &'a TypeSpec<'a>, declarator: &Declarator<'_>, at: u32) -> Shape<'a> {
        let (mut shape, mut rest) = (self.specified(spec, at), declarator);
        loop {
            (shape, rest) = match rest {
                Declarator::Name(..) | Declarator::Abstract => return shape,
                Declarator::Pointer(inner, _) => (Shape::Pointer(shape.into()), &**inner),
                Declarator::Array(inner, _) => (Shape::Array(shape.into()), &**inner),
                Declarator::Function(inner, ..) => (Shape::Unknown, &**inner),
            };
        }
    }

    fn specified(&self, spec: &'a TypeSpec<'a>, at: u32) -> Shape<'a> {
        const INTEGER: [&str; 7] = ["signed", "unsigned", "char", "short", "int", "long", "_Bool"];
        match spec.unqualified() {
            TypeSpec::Words(words) if words.iter().all(|it| INTEGER.contains(it)) => Shape::Integer,
            TypeSpec::Words(_) => Shape::Bytes,
            TypeSpec::Enum { underlying: None, .. } => Shape::Integer,
            TypeSpec::Name(name) => self.of_name(name, at),
            TypeSpec::Record { fields: Some(fields), .. } => Shape::Record(fields),
            TypeSpec::Record { tag: Some(tag), .. } => {
                self.records.get(tag).map_or(Shape::Unknown, |fields| Shape::Record(fields))
            }
            _ => Shape::Unknown,
        }
    }

    fn member(&self, record: &Shape<'a>, name: &str) -> Option<Shape<'a>> {
        let Shape::Record(fields) = *record else { return None };
        fields
            .iter()
            .flat_map(|field| field.declarators.iter().map(move |it| (field, it)))
            .find_map(|(field, (declarator, width))| {
                let (_, (at, _)) = declarator.name().filter(|(known, _)| *known == name)?;
                let plain = || self.declared(&field.spec, declarator, at);
                Some(if width.is_some() { Shape::BitField } else { plain() })
            })
    }

    /// Whether a type is known to contain no pointer.
    pub(super) fn is_data(&self, shape: &Shape<'a>) -> bool {
        match shape {
            Shape::Integer | Shape::BitField | Shape::Bytes => true,
            Shape::Pointer(_) | Shape::Unknown => false,
            Shape::Array(element) => self.is_data(element),
            Shape::Record(fields) => fields.iter().all(|field| {
                let mut names = field.declarators.iter().filter_map(|(it, _)| it.name());
                !field.declarators.is_empty()
                    && names.all(|(name, _)| {
                        self.member(shape, name).is_some_and(|member| self.is_data(&member))
                    })
            }),
        }
    }

    /// The shape of an lvalue or of an address; other values may be `Unknown`.
    pub(super) fn shape(&self, expr: ExprRef) -> Shape<'a> {
        let at = self.ast.expr_range(expr).0;
        let target = |pointer| match self.shape(pointer) {
            Shape::Pointer(target) | Shape::Array(target) => *target,
            _ => Shape::Unknown,
        };
        match *self.ast.expr(expr) {
            Expr::Ident(name) => self.of_name(name, at),
            Expr::Unary(Unary::Deref, pointer) | Expr::Index(pointer, _) => target(pointer),
            Expr::Unary(Unary::AddrOf, object) => Shape::Pointer(self.shape(object).into()),
            Expr::Member { object, field, arrow } => {
                let record = if arrow { target(object) } else { self.shape(object) };
                self.member(&record, field).unwrap_or(Shape::Unknown)
            }
            Expr::Cast(ref ty, _) => self.declared(&ty.spec, &ty.declarator, at),
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => self.shape(target),
            Expr::Binary(Binary::Add | Binary::Sub, left, right) => {
                match (self.shape(left).is_address(), self.shape(right).is_address()) {
                    (true, false) => Shape::Pointer(target(left).into()),
                    (false, true) => Shape::Pointer(target(right).into()),
                    _ => Shape::Unknown,
                }
            }
            _ => Shape::Unknown,
        }
    }
}
