// SPDX-License-Identifier: Apache-2.0
//! Builds the model of a unit: walks its items and statements, and keeps the scopes (C17 6.2.1).
//!
//! Function bodies come after all declarations at file scope. So a call finds a function that is
//! declared only later, as compilers accept for an implicit declaration. It sees no tag that is
//! declared only later.

use c_syntax::ast::{
    Ast, Decl, Declarator, ExprRef, Item, Param, Range, Stmt, StmtRef, Storage, TypeSpec,
};
use c_syntax::error::ParseError;
use c_syntax::{Contract, Owner};
use cfa::{MachineModel, Options};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::compatibility::composite;
use crate::initialisers::completed_by;
use crate::layout::Record;
use crate::model::{
    Declaration, DeclarationId, DeclarationKind, FILE_SCOPE, RuntimeOperand, Tables, Tag, TypeSite,
    UnitModel, WrittenType,
};
use crate::spelling::Spelling;
use crate::types::{FunctionType, Type};

const COMPLETED_LATER: Type = Type::Unknown("array whose length is declared only later");

/// A lexical scope.
#[derive(Default)]
pub(crate) struct Scope<'a> {
    names: FxHashMap<&'a str, DeclarationId>,
    pub(crate) tags: FxHashMap<&'a str, Tag>,
    range: Range,
}

/// The state of the analysis of one unit.
pub(crate) struct Analyser<'t, 'a> {
    pub(crate) ast: &'t Ast<'a>,
    pub(crate) options: &'a Options,
    pub(crate) records: &'t mut Vec<Record>,
    pub(crate) tables: Tables<'a>,
    /// The scopes from file scope inwards.
    scopes: Vec<Scope<'a>>,
    /// The scopes of the parameter lists in the current item, by the offset of the first parameter.
    prototypes: Vec<(u32, Scope<'a>)>,
    /// The position of the current item in the unit.
    item: u32,
    /// The position of the item that first declares each tag at file scope.
    tag_declarations: FxHashMap<&'a str, u32>,
    /// The written types of the arrays that only later declarations complete.
    incomplete: FxHashMap<DeclarationId, Type>,
    /// The name of the function whose body is being analysed.
    pub(crate) function: &'a str,
    /// The run-time operands that have been found in types, such as the `n` of `int a[n]`, and have
    /// not yet been assigned to the site that evaluates them.
    pub(crate) operands: Vec<RuntimeOperand>,
    /// Whether the current expression is never executed, like the operand of `sizeof`.
    pub(crate) is_unevaluated: bool,
    /// The types of the enumerations that are used before their definitions and are not
    /// `unsigned`, by the offset of the first use.
    pub(crate) forward_enums: FxHashMap<u32, Type>,
    /// The enumerators of type `int` that have the type of their enumeration in C23.
    pub(crate) retyped_in_c23: FxHashSet<DeclarationId>,
    /// The constants of each enumeration, by the offset of its definition.
    pub(crate) enumerators: FxHashMap<u32, std::sync::Arc<[cfa::types::Enumerator]>>,
    /// The expressions whose type is irrelevant; computed on demand.
    pub(crate) converted: Option<FxHashSet<ExprRef>>,
    /// The typedefs that only lower the alignment of a type, and their uses.
    pub(crate) unaligned: crate::unaligned::Unaligned,
}

/// A function definition whose body is still to be analysed.
struct Body<'a> {
    item: u32,
    name: &'a str,
    parameters: Scope<'a>,
    body: StmtRef,
}

/// Runs the semantic analysis of one unit and returns its results. The unit's structures and unions
/// are appended to `records`.
pub(crate) fn analyse<'a>(
    ast: &Ast<'a>,
    text: &'a str,
    options: &'a Options,
    records: &mut Vec<Record>,
) -> Tables<'a> {
    let earlier_records = records.len();
    let mut analyser = Analyser::new(ast, text, options, records);
    analyser.unit();
    // An earlier use of such an enumeration has been taken for `unsigned`.
    let forward_enums = analyser.forward_enums;
    if forward_enums.is_empty() {
        return analyser.tables;
    }
    records.truncate(earlier_records);
    let mut analyser = Analyser { forward_enums, ..Analyser::new(ast, text, options, records) };
    analyser.unit();
    analyser.tables
}

impl<'t, 'a> Analyser<'t, 'a> {
    fn new(
        ast: &'t Ast<'a>,
        text: &'a str,
        options: &'a Options,
        records: &'t mut Vec<Record>,
    ) -> Self {
        Self {
            ast,
            options,
            records,
            tables: Tables {
                text,
                positions: vec![u32::MAX; ast.exprs.len()],
                ..Tables::default()
            },
            scopes: vec![Scope { range: FILE_SCOPE, ..Scope::default() }],
            prototypes: Vec::new(),
            item: 0,
            tag_declarations: FxHashMap::default(),
            incomplete: FxHashMap::default(),
            function: "",
            operands: Vec::new(),
            is_unevaluated: false,
            forward_enums: FxHashMap::default(),
            retyped_in_c23: FxHashSet::default(),
            enumerators: FxHashMap::default(),
            converted: None,
            unaligned: Default::default(),
        }
    }

    /// The model of what has been analysed so far.
    pub(crate) fn model(&self) -> UnitModel<'_> {
        UnitModel {
            ast: self.ast,
            options: self.options,
            records: self.records,
            tables: &self.tables,
        }
    }

    pub(crate) fn machine(&self) -> MachineModel {
        self.options.machine
    }

    /// Reports invalid C at an offset. The analysis goes on, and keeps the first such error.
    pub(crate) fn reject(&mut self, at: u32, construct: impl Into<String>, advice: &str) {
        self.tables.error.get_or_insert(ParseError::new(at, construct, advice));
    }

    pub(crate) fn innermost(&mut self) -> &mut Scope<'a> {
        self.scopes.last_mut().expect("the file scope is never left")
    }

    /// The visible declaration of an ordinary identifier.
    pub(crate) fn lookup(&self, name: &str) -> Option<DeclarationId> {
        self.scopes.iter().rev().find_map(|scope| scope.names.get(name).copied())
    }

    /// The visible typedef of a name.
    pub(crate) fn typedef(&self, name: &str) -> Option<&Declaration<'a>> {
        let declaration = &self.tables.declarations[self.lookup(name)?.index()];
        (declaration.kind == DeclarationKind::Typedef).then_some(declaration)
    }

    /// The visible structure, union or enumeration with the tag `name`. A tag that only a later
    /// item declares at file scope is not visible.
    pub(crate) fn find_tag(&self, name: &str) -> Option<Tag> {
        let is_later = self.tag_declarations.get(name).is_some_and(|&item| item > self.item);
        let visible = if is_later { &self.scopes[1..] } else { &self.scopes[..] };
        visible.iter().rev().find_map(|scope| scope.tags.get(name)).cloned()
    }

    /// Enters the tag `name`, if there is one, into the innermost scope. Returns what the name
    /// previously denoted in that scope.
    pub(crate) fn declare_tag(&mut self, name: Option<&'a str>, tag: Tag) -> Option<Tag> {
        if self.scopes.len() == 1 {
            self.tag_declarations.entry(name?).or_insert(self.item);
        }
        self.innermost().tags.insert(name?, tag)
    }

    /// The type of an object according to its declarations up to the current item.
    pub(crate) fn type_so_far(&self, last: DeclarationId) -> Type {
        let model = self.model();
        let mut visible = model.history(last).filter(|&id| model.declaration(id).item <= self.item);
        let id = visible.next().unwrap_or(last);
        // A declaration in a block has taken the length from the last one at file scope.
        if !model.declaration(id).has_file_scope()
            && visible.next().is_some_and(|outer| self.incomplete.contains_key(&outer))
        {
            return COMPLETED_LATER;
        }
        self.incomplete.get(&id).unwrap_or(&model.declaration(id).ty).clone()
    }

    /// Records that the current item defines a tag, if it does so at file scope.
    pub(crate) fn note_definition(&mut self, tag: Option<&'a str>) {
        if let (Some(tag), [_]) = (tag, &self.scopes[..]) {
            self.tables.defined_tags.insert(tag);
        }
    }

    pub(crate) fn in_scope<T>(&mut self, range: Range, analyse: impl FnOnce(&mut Self) -> T) -> T {
        self.scopes.push(Scope { range, ..Scope::default() });
        let result = analyse(self);
        self.scopes.pop();
        result
    }

    /// Moves the pending run-time operands of types, such as lengths of variable-length arrays,
    /// from the position `first` on to the `site` that evaluates them.
    pub(crate) fn assign_operands(&mut self, first: usize, site: TypeSite) {
        if self.operands.len() > first {
            self.tables.runtime_operands.insert(site, self.operands.split_off(first));
        }
    }

    fn unit(&mut self) {
        let (ast, mut bodies) = (self.ast, Vec::new());
        for (position, item) in (0..).zip(&ast.items) {
            self.item = position;
            match item {
                Item::Decl(decl) => self.declaration(decl, None),
                Item::Function { storage, spec, declarator, body, range } => {
                    bodies.extend(self.definition(*storage, spec, declarator, *body, *range));
                }
            }
            self.prototypes.clear();
        }
        self.complete_arrays();
        for Body { item, name, parameters, body } in bodies {
            (self.item, self.function) = (item, name);
            self.scopes.push(parameters);
            self.statement(body);
            self.scopes.pop();
            self.prototypes.clear();
        }
        self.item = ast.items.len() as u32;
        for contract in &ast.contracts {
            if let Owner::Function { declarator, .. } = &contract.owner {
                self.function_contract(declarator, contract);
            }
        }
        let file_scope = std::mem::take(&mut self.scopes[0]);
        (self.tables.file_scope, self.tables.file_tags) = (file_scope.names, file_scope.tags);
    }

    /// Analyses the contract of a function. Its clauses see the parameters, and all declarations at
    /// file scope.
    fn function_contract(&mut self, function: &Declarator<'a>, contract: &Contract<'a>) {
        let params = function.params().unwrap_or_default().iter();
        let names = params.filter_map(|param| {
            let (name, (at, _)) = param.declarator.name()?;
            Some((name, *self.tables.by_offset.get(&at)?))
        });
        self.scopes.push(Scope { names: names.collect(), ..Scope::default() });
        self.clauses(contract);
        self.scopes.pop();
    }

    fn clauses(&mut self, contract: &Contract<'a>) {
        let clauses = &self.ast.clauses[contract.clauses.clone()];
        for operand in clauses.iter().flat_map(|clause| &clause.operands) {
            self.expressions(operand.condition.into_iter().chain([operand.value]));
        }
    }

    /// Declares the function of a definition, and returns its body for later analysis; `None` if
    /// the declarator is not that of a named function. The scope of the body continues that of the
    /// parameter list.
    fn definition(
        &mut self,
        storage: Storage,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
        body: StmtRef,
        range: Range,
    ) -> Option<Body<'a>> {
        let base = WrittenType { ty: self.spec_type(spec), spelling: self.spec_spelling(spec) };
        self.declarator(storage, spec, base, declarator, None);
        let first = declarator.params()?.first();
        let function =
            &mut self.tables.declarations[self.tables.by_offset[&declarator.name()?.1.0].index()];
        // A definition without parameters takes none from an earlier prototype.
        if let (None, Type::Function(ty)) = (first, &function.ty)
            && !self.options.dialect.is_c23()
        {
            function.ty = Type::Function(FunctionType::unprototyped(ty.ret.clone()).into());
        }
        let own = self.prototypes.iter().position(|(at, _)| first.is_some_and(|p| p.at == *at));
        let scope = own.map(|at| self.prototypes.swap_remove(at).1).unwrap_or_default();
        for id in scope.names.values() {
            self.tables.declarations[id.index()].scope = range;
        }
        Some(Body {
            item: self.item,
            name: declarator.name()?.0,
            parameters: Scope { range, ..scope },
            body,
        })
    }

    /// Completes each array at file scope by the last declaration of its name. A tentative
    /// definition that stays incomplete has one element (C17 6.9.2p5).
    fn complete_arrays(&mut self) {
        let declarations = &mut self.tables.declarations;
        for &last in self.scopes[0].names.values() {
            let Declaration { kind: DeclarationKind::Object, ty: Type::Array(_, length), .. } =
                declarations[last.index()]
            else {
                continue;
            };
            let all = std::iter::successors(Some(last), |id| declarations[id.index()].previous);
            let all = Vec::from_iter(all);
            let is_tentative = all.iter().all(|id| declarations[id.index()].initialiser.is_none())
                && all.iter().any(|id| declarations[id.index()].storage != Storage::Extern);
            for id in all {
                if let Declaration {
                    ty: Type::Array(element, own @ None), initialiser: None, ..
                } = &mut declarations[id.index()]
                {
                    self.incomplete.insert(id, Type::Array(element.clone(), None));
                    *own = length.or(is_tentative.then_some(1));
                }
            }
        }
    }

    /// Analyses `decl` and declares its names. `at` is the declaration's statement, or `None` at
    /// file scope.
    fn declaration(&mut self, decl: &Decl<'a>, at: Option<StmtRef>) {
        let first = self.operands.len();
        let base =
            WrittenType { ty: self.declared_type(decl), spelling: self.spec_spelling(&decl.spec) };
        match at {
            Some(at) => self.assign_operands(first, TypeSite::Specifiers(at)),
            None => self.operands.truncate(first),
        }
        for (declarator, init, _) in &decl.items {
            self.declarator(decl.storage, &decl.spec, base.clone(), declarator, *init);
        }
    }

    /// Declares the name in a declarator, and analyses its initialiser.
    fn declarator(
        &mut self,
        storage: Storage,
        spec: &TypeSpec<'a>,
        base: WrittenType,
        declarator: &Declarator<'a>,
        initialiser: Option<ExprRef>,
    ) {
        let Some((name, (at, _))) = declarator.name() else { return };
        let first = self.operands.len();
        let mut ty = self.declarator_type(base.ty, declarator);
        if initialiser.is_some() || matches!(storage, Storage::Static | Storage::Extern) {
            ty = self.folded(ty);
        }
        let kind = match (storage, &ty) {
            (Storage::Typedef, _) => DeclarationKind::Typedef,
            (_, Type::Function(_)) => DeclarationKind::Function,
            _ => DeclarationKind::Object,
        };
        let mut spelling = self.derived_spelling(base.spelling, declarator);
        if let Some(init) = initialiser
            && self.is_inferred(spec)
        {
            spelling = self.model().spelling_of(init).rvalue().with(spelling.qualifiers());
            if let c_syntax::ast::Expr::Unary(_, operand) = *self.ast.expr(init)
                && let Some(id) = self.model().resolve(operand)
                && matches!(self.model().declaration(id).ty, Type::Array(_, Some(_)))
                && !matches!(self.type_so_far(id), Type::Array(_, Some(_)))
            {
                ty = COMPLETED_LATER;
            }
        }
        let mut declaration =
            Declaration { storage, initialiser, ..self.named(name, at, kind, ty, spelling) };
        if declaration.has_linkage() || declaration.has_file_scope() {
            self.link(&mut declaration);
        } else if kind == DeclarationKind::Object {
            self.require_complete(&declaration.ty, declarator);
        }
        let is_alias =
            kind == DeclarationKind::Typedef && matches!(declarator, Declarator::Name(..));
        let plain = if is_alias { self.without_lowered_alignment(spec) } else { None };
        self.note_promises(spec, declarator, &declaration.ty, declaration.previous);
        let id = self.declare(declaration);
        self.unaligned.typedefs.extend(plain.map(|plain| (id, plain)));
        self.note_unaligned_pointer(id, spec, declarator);
        self.assign_operands(first, TypeSite::Declarator(id));
        self.request_alignment(id);
        if kind == DeclarationKind::Function {
            self.note_read_only(id, declarator);
        }
        if let Some(init) = initialiser {
            self.expression(init);
            let ty = self.tables.declarations[id.index()].ty.clone();
            self.tables.declarations[id.index()].ty = completed_by(self.model(), ty, Some(init));
            self.define_constant(id, init);
        }
        if let Some(&call) = self.ast.cleanups.get(&at) {
            self.expression(call);
        }
    }

    /// Builds a `Declaration` for the innermost scope, without storage class and initialiser. The
    /// declaration is not yet entered into the scope.
    pub(crate) fn named(
        &mut self,
        name: &'a str,
        at: u32,
        kind: DeclarationKind,
        ty: Type,
        spelling: Spelling,
    ) -> Declaration<'a> {
        Declaration {
            name,
            at,
            kind,
            storage: Storage::None,
            ty,
            spelling,
            scope: self.innermost().range,
            initialiser: None,
            previous: None,
            item: self.item,
        }
    }

    /// Links `declaration` to the preceding declaration of the same name and kind at file scope,
    /// and gives it their composite type (C17 6.2.7p4). A function gets file scope unless another
    /// declaration hides the name.
    fn link(&self, declaration: &mut Declaration<'a>) {
        let kind_of = |id: DeclarationId| self.tables.declarations[id.index()].kind;
        if let Some(&earlier) = self.scopes[0].names.get(declaration.name)
            && kind_of(earlier) == declaration.kind
        {
            let earlier_type = &self.tables.declarations[earlier.index()].ty;
            declaration.ty = composite(declaration.ty.clone(), earlier_type);
            declaration.previous = Some(earlier);
        }
        if declaration.kind == DeclarationKind::Function
            && self.lookup(declaration.name).is_none_or(|id| Some(id) == declaration.previous)
        {
            declaration.scope = FILE_SCOPE;
        }
    }

    /// Enters a declaration into its scope.
    pub(crate) fn declare(&mut self, declaration: Declaration<'a>) -> DeclarationId {
        let id = DeclarationId(self.tables.declarations.len() as u32);
        let scope =
            if declaration.has_file_scope() { &mut self.scopes[0] } else { self.innermost() };
        scope.names.insert(declaration.name, id);
        if !matches!(declaration.kind, DeclarationKind::Enumerator(_)) {
            self.tables.by_offset.insert(declaration.at, id);
        }
        self.tables.declarations.push(declaration);
        id
    }

    /// Records the greatest alignment that a declaration and the preceding ones request.
    fn request_alignment(&mut self, id: DeclarationId) {
        let Declaration { at, previous, .. } = self.tables.declarations[id.index()];
        let mut known = previous.and_then(|earlier| self.tables.alignments.get(&earlier).copied());
        for request in self.ast.alignments.get(&at).into_iter().flatten() {
            let bytes = self.alignment_in_bytes(*request);
            known = Some(known.unwrap_or(bytes).zip(bytes).map(|(known, bytes)| known.max(bytes)));
        }
        self.tables.alignments.extend(known.map(|bytes| (id, bytes)));
    }

    /// Records which parameters of a function point to `const`.
    fn note_read_only(&mut self, id: DeclarationId, declarator: &Declarator<'a>) {
        let is_read_only = |param: &Param<'a>| {
            let spelling =
                self.derived_spelling(self.spec_spelling(&param.spec), &param.declarator);
            spelling.target().qualifiers().constant
        };
        let found = Vec::from_iter(declarator.params().into_iter().flatten().map(is_read_only));
        if found.contains(&true) {
            self.tables.read_only_parameters.insert(id, found);
        }
    }

    /// A function type, whose parameters are declared in a scope of their own.
    pub(crate) fn function_type(
        &mut self,
        ret: Type,
        params: &[Param<'a>],
        variadic: bool,
    ) -> FunctionType {
        self.scopes.push(Scope::default());
        let mut types = vec![Type::Void; params.len()];
        for (at, param) in params.iter().enumerate().sorted_by_key(|(_, param)| param.order()) {
            types[at] = self.parameter(param);
        }
        let scope = self.scopes.pop().expect("pushed above");
        self.prototypes.extend(params.first().map(|first| (first.at, scope)));
        let unspecified = params.is_empty() && !variadic && !self.options.dialect.is_c23();
        if types == [Type::Void] && params[0].declarator.name().is_none() {
            types.clear();
        }
        FunctionType { ret, params: types, unspecified, variadic }
    }

    /// Declares a parameter, and returns its adjusted type.
    fn parameter(&mut self, param: &Param<'a>) -> Type {
        let first = self.operands.len();
        let (base, spelling) = (self.spec_type(&param.spec), self.spec_spelling(&param.spec));
        let ty = self.declarator_type(base, &param.declarator).decayed();
        self.note_promises(&param.spec, &param.declarator, &ty, None);
        if let Some((name, (at, _))) = param.declarator.name() {
            let spelling = self.derived_spelling(spelling, &param.declarator);
            let declaration =
                self.named(name, at, DeclarationKind::Parameter, ty.clone(), spelling);
            let id = self.declare(declaration);
            self.note_unaligned_pointer(id, &param.spec, &param.declarator);
            self.assign_operands(first, TypeSite::Declarator(id));
            self.request_alignment(id);
        }
        self.operands.truncate(first);
        ty
    }

    pub(crate) fn statements(&mut self, list: &[StmtRef]) {
        for &stmt in list {
            self.statement(stmt);
        }
    }

    /// Analyses `at`, the body of a selection or iteration statement, in a scope of its own (C17
    /// 6.8.4p3, 6.8.5p5). For the body of a loop, also analyses the loop's contract.
    fn substatement(&mut self, at: StmtRef) {
        for contract in &self.ast.contracts {
            if matches!(contract.owner, Owner::Loop(body) if body == at) {
                self.clauses(contract);
            }
        }
        self.in_scope(self.ast.stmt_range(at), |this| this.statement(at));
    }

    fn statement(&mut self, at: StmtRef) {
        let (ast, range) = (self.ast, self.ast.stmt_range(at));
        match *ast.stmt(at) {
            Stmt::Expr(value) | Stmt::GotoValue(value) | Stmt::Return(Some(value)) => {
                self.expression(value);
            }
            Stmt::Decl(ref decl) => self.declaration(decl, Some(at)),
            Stmt::Block(ref list) => self.in_scope(range, |this| this.statements(list)),
            Stmt::If(ref arms, otherwise) => self.in_scope(range, |this| {
                for &(condition, then) in arms {
                    this.expression(condition);
                    this.substatement(then);
                }
                if let Some(otherwise) = otherwise {
                    this.substatement(otherwise);
                }
            }),
            Stmt::While(value, body) | Stmt::Switch(value, body) => self.in_scope(range, |this| {
                this.expression(value);
                this.substatement(body);
            }),
            Stmt::DoWhile(body, condition) => self.in_scope(range, |this| {
                this.substatement(body);
                this.expression(condition);
            }),
            Stmt::For { init, cond, step, body } => self.in_scope(range, |this| {
                this.statements(init.as_slice());
                this.expressions(cond.into_iter().chain(step));
                this.substatement(body);
            }),
            Stmt::Case(label, ref list) => {
                if let Some((from, to)) = label {
                    self.expressions([from].into_iter().chain(to));
                }
                self.statements(list);
            }
            Stmt::Labeled(_, inner) => self.statement(inner),
            Stmt::Defer(inner) => self.substatement(inner),
            Stmt::Unparsed(ref body) => self.expressions(body.words.iter().copied()),
            Stmt::Empty
            | Stmt::Goto(_)
            | Stmt::Jump { .. }
            | Stmt::Return(None)
            | Stmt::Unsupported(_) => {}
        }
    }
}
