// SPDX-License-Identifier: Apache-2.0
//! Whether one call of a function can change what a later call does.
//!
//! That needs an object with static storage that the function, with all that it names, both reads
//! and writes. Taking the address counts as both. Memory on the heap outlives a call only if such an
//! object points to it, so a pointer that is read counts if the start-up has written it. The analysis
//! is syntactic and flow-insensitive, and errs towards "yes".

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use c_sema::types::Type;
use c_sema::{Declaration, DeclarationKind, SemanticModel, UnitModel};
use c_spec::Fact;
use c_syntax::Annotation;
use c_syntax::ast::{Ast, Expr, ExprRef, Item, Range, Storage, Unary};
use cfa::types::Kind;

use crate::{FUZZ_INITIALISER, Trees};

/// What an expression does with the object that it names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Use {
    /// The operand is not evaluated.
    Nothing,
    Read,
    /// A plain assignment, which ends at this source offset.
    Write(u32),
    /// A compound assignment, an increment or a decrement.
    Update,
    /// The address goes elsewhere.
    Escape,
}

/// An object with static storage: its name and, if it has no linkage, its unit and offset. Objects
/// with internal linkage and the same name are not told apart.
pub(crate) type Object<'a> = (&'a str, Option<(usize, u32)>);

/// An identifier in some code.
pub(crate) enum Mention<'a> {
    Function(&'a str),
    Object { object: Object<'a>, has_pointer: bool, used: Use },
}

/// The body of a function, or the initialiser of an object at file scope.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Definition {
    pub(crate) unit: usize,
    code: Range,
    is_static: bool,
    is_function: bool,
}

/// The model and the expressions of a unit.
struct Analysed<'a> {
    model: SemanticModel<'a>,
    /// The identifiers and compound literals, by their source offsets.
    leaves: Vec<(u32, ExprRef)>,
    /// The expressions that may treat an operand as an lvalue or pass it on, by that operand.
    parents: BTreeMap<ExprRef, ExprRef>,
}

/// The definitions of a program, with what their code names. Units are analysed on demand.
pub(crate) struct Mentions<'a> {
    program: Trees<'a>,
    definitions: BTreeMap<&'a str, Vec<Definition>>,
    /// The other names of a symbol, by aliases and assembler labels.
    synonyms: BTreeMap<&'a str, BTreeSet<&'a str>>,
    units: Vec<OnceCell<Analysed<'a>>>,
}

impl<'a> Mentions<'a> {
    pub(crate) fn new(program: Trees<'a>) -> Self {
        let mut definitions = BTreeMap::<_, Vec<_>>::new();
        let mut synonyms = BTreeMap::<_, BTreeSet<_>>::new();
        for (unit, ast) in program.asts.iter().enumerate() {
            let mut add =
                |name: Option<(&'a str, Range)>, storage, code: Option<Range>, is_function| {
                    let Some((name, (at, _))) = name else { return };
                    let is_static = storage == Storage::Static;
                    if let Some(code) = code {
                        let definition = Definition { unit, code, is_static, is_function };
                        definitions.entry(name).or_default().push(definition);
                    }
                    for annotation in ast.annotations.get(&at).into_iter().flatten() {
                        if let &(Annotation::Alias((start, end))
                        | Annotation::Label((start, end))
                        | Annotation::WeakReference((start, end))) = annotation
                        {
                            let text = &program.sources[unit].text[start as usize..end as usize];
                            let other = text.trim_matches(['"', ' ']);
                            synonyms.entry(name).or_default().insert(other);
                            synonyms.entry(other).or_default().insert(name);
                        }
                    }
                };
            for item in &ast.items {
                match item {
                    Item::Function { storage, declarator, body, .. } => {
                        add(declarator.name(), *storage, Some(ast.stmt_range(*body)), true);
                    }
                    Item::Decl(decl) => {
                        for (declarator, value, _) in &decl.items {
                            let code = value.map(|it| ast.expr_range(it));
                            add(declarator.name(), decl.storage, code, false);
                        }
                    }
                }
            }
        }
        let units = program.asts.iter().map(|_| OnceCell::new()).collect();
        Self { program, definitions, synonyms, units }
    }

    /// The definitions that `name` may denote in a `unit`, or in any unit.
    pub(crate) fn definitions(&self, name: &str, unit: Option<usize>) -> Vec<Definition> {
        // A harness may name the static function of another unit.
        let mangled = name.strip_prefix("__CPROVER_file_local_").unwrap_or_default();
        let statics = mangled.match_indices('_').map(|(at, _)| (&mangled[at + 1..], None));
        let synonyms = self.synonyms.get(name).into_iter().flatten().map(|&other| (other, unit));
        let mut found = Vec::new();
        for (name, unit) in [(name, unit)].into_iter().chain(synonyms).chain(statics) {
            let is_visible =
                |it: &&Definition| !it.is_static || unit.is_none_or(|own| own == it.unit);
            found.extend(self.definitions.get(name).into_iter().flatten().filter(is_visible));
        }
        found
    }

    /// The functions and the static objects that some code names, each with its source offset, in
    /// source order.
    pub(crate) fn within(
        &self,
        Definition { unit, code, is_function, .. }: Definition,
    ) -> Vec<(u32, Mention<'a>)> {
        let (ast, analysed) = (&self.program.asts[unit], self.analysed(unit));
        let model = analysed.model.unit(0, ast);
        let first = analysed.leaves.partition_point(|&(start, _)| start < code.0);
        let leaves = analysed.leaves[first..].iter().take_while(|&&(start, _)| start < code.1);
        let mention = |&(start, at): &(u32, ExprRef)| {
            let Expr::Ident(name) = *ast.expr(at) else {
                // In a function, a compound literal is static only if it says so.
                let text = &self.program.sources[unit].text[start as usize..];
                let mut words = text.split([')', '{']).take(1).flat_map(|it| it.split(['(', ' ']));
                let is_static = !is_function || words.any(|word| word == "static");
                let (object, used) = (("", Some((unit, start))), Use::Escape);
                return is_static.then_some(Mention::Object { object, has_pointer: false, used });
            };
            let Some(declared) = model.referent(at) else { return Some(Mention::Function(name)) };
            let object = match declared.kind {
                DeclarationKind::Function => return Some(Mention::Function(name)),
                DeclarationKind::Object if declared.has_linkage() => (name, None),
                DeclarationKind::Object if declared.storage == Storage::Static => {
                    (name, Some((unit, declared.at)))
                }
                _ => return None,
            };
            let used = self.use_of(unit, at, declared);
            Some(Mention::Object { object, has_pointer: has_pointer(model, &declared.ty), used })
        };
        leaves.filter_map(|leaf| Some((leaf.0, mention(leaf)?))).collect()
    }

    /// Whether some code reads a local variable that nothing sets, which is an input in a harness for CBMC.
    pub(crate) fn reads_unset_local(&self, Definition { unit, code, .. }: Definition) -> bool {
        let analysed = self.analysed(unit);
        let model = analysed.model.unit(0, &self.program.asts[unit]);
        let first = analysed.leaves.partition_point(|&(start, _)| start < code.0);
        let mut is_only_read = BTreeMap::new();
        for &(_, at) in analysed.leaves[first..].iter().take_while(|it| it.0 < code.1) {
            if let Expr::Ident(_) = model.ast().expr(at)
                && let Some(declared) = model.referent(at)
                && declared.kind == DeclarationKind::Object
                && !declared.has_linkage()
                && declared.storage != Storage::Static
                && declared.initialiser.is_none()
                && !matches!(model.kept_types().of_declaration(declared).kind, Kind::VaList)
                && let used = self.use_of(unit, at, declared)
                && used != Use::Nothing
            {
                *is_only_read.entry(declared.at).or_insert(true) &= used == Use::Read;
            }
        }
        is_only_read.into_values().any(|it| it)
    }

    fn analysed(&self, unit: usize) -> &Analysed<'a> {
        self.units[unit].get_or_init(|| {
            let (leaves, parents) = index(&self.program.asts[unit]);
            Analysed { model: self.program.model(unit), leaves, parents }
        })
    }

    /// What the code around the identifier `at` does with the `declared` object.
    fn use_of(&self, unit: usize, mut at: ExprRef, declared: &Declaration<'_>) -> Use {
        let (ast, analysed) = (&self.program.asts[unit], self.analysed(unit));
        let model = analysed.model.unit(0, ast);
        if declared.spelling.qualifiers().constant {
            return Use::Read;
        }
        loop {
            // The parts of vectors and complex numbers are selected like elements.
            let is_array =
                matches!(model.type_of(at), Type::Array(..) | Type::Vector(..) | Type::Complex(_));
            let Some(&parent) = analysed.parents.get(&at) else {
                return if is_array { Use::Escape } else { Use::Read };
            };
            match *ast.expr(parent) {
                Expr::Member { arrow: false, .. } => {}
                Expr::Member { .. } | Expr::Index(..) | Expr::Unary(Unary::Deref, _)
                    if is_array => {}
                Expr::SizeofValue(_) | Expr::AlignofValue(_) => return Use::Nothing,
                Expr::Assign(None, ..) => return Use::Write(ast.expr_range(parent).1),
                Expr::Assign(Some(_), ..) | Expr::Update { .. } => return Use::Update,
                Expr::Call(..) if model.chosen(parent) == at => {}
                Expr::Call(callee, ref args) if is_array => {
                    let position = args.iter().position(|&arg| arg == at);
                    let is_read = self.library_only_reads(model, callee, position)
                        && !has_pointer(model, &declared.ty);
                    return if is_read { Use::Read } else { Use::Escape };
                }
                Expr::Unary(Unary::AddrOf, _) | Expr::Assembly(_) | Expr::Generic(..) => {
                    return Use::Escape;
                }
                _ => return if is_array { Use::Escape } else { Use::Read },
            }
            at = parent;
        }
    }

    /// Whether `callee` has no body, takes a pointer to `const` at a `position`, and cannot return it.
    fn library_only_reads(
        &self,
        model: UnitModel<'_>,
        callee: ExprRef,
        position: Option<usize>,
    ) -> bool {
        let (Some(id), Some(position)) = (model.resolve(callee), position) else { return false };
        let declared = model.declaration(id);
        matches!(&declared.ty, Type::Function(function) if !has_pointer(model, &function.ret))
            && !self.definitions.contains_key(declared.name)
            && model.read_only_parameters(id).get(position) == Some(&true)
    }

    /// Calls `visit` for each mention in the `open` definitions and in all definitions that they lead to, other
    /// than those in `seen`, until it returns true. Returns whether it has.
    fn search(
        &self,
        mut open: Vec<Definition>,
        seen: &mut BTreeSet<Definition>,
        mut visit: impl FnMut(&Mention<'a>) -> bool,
    ) -> bool {
        while let Some(definition) = open.pop() {
            if !seen.insert(definition) {
                continue;
            }
            for (_, mention) in self.within(definition) {
                if visit(&mention) {
                    return true;
                }
                if let Mention::Function(name) | Mention::Object { object: (name, None), .. } =
                    mention
                {
                    open.extend(self.definitions(name, Some(definition.unit)));
                }
            }
        }
        false
    }

    /// Whether the function `name` of a `unit` leads to an assignment to a static object, even through a
    /// table of functions. The `innocent` definitions lead to none, and those found here are added.
    pub(crate) fn assigns_statics(
        &self,
        name: &str,
        unit: usize,
        innocent: &mut BTreeSet<Definition>,
    ) -> bool {
        let mut seen = innocent.clone();
        let assigns = self.search(self.definitions(name, Some(unit)), &mut seen, |mention| {
            matches!(mention, Mention::Object { used: Use::Write(_) | Use::Update, .. })
        });
        if !assigns {
            *innocent = seen;
        }
        assigns
    }

    /// Whether a call of the function with this `body` may depend on an earlier call. With
    /// `checks_leaks`, so does one that overwrites a pointer.
    pub(crate) fn has_lasting_state(&self, body: Definition, checks_leaks: bool) -> bool {
        let (mut read, mut written, mut seen) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        let is_shared_by_calls = self.search(vec![body], &mut seen, |mention| match *mention {
            Mention::Function(name) => {
                Fact::KeepsState.holds_for(name) && !self.definitions.contains_key(name)
            }
            // It may be read under its other name.
            Mention::Object { object, used: Use::Write(_), .. }
                if self.synonyms.contains_key(object.0) =>
            {
                true
            }
            Mention::Object { object, has_pointer, used } => match used {
                Use::Nothing => false,
                Use::Read => read.insert(object) && written.contains(&object),
                Use::Write(_) => {
                    written.insert(object)
                        && (read.contains(&object) || has_pointer && checks_leaks)
                }
                Use::Update | Use::Escape => true,
            },
        });
        let hooks = self.program.asts.iter().flat_map(|ast| &ast.hooks).map(|(name, _)| *name);
        let around = hooks.chain([FUZZ_INITIALISER]).flat_map(|it| self.definitions(it, None));
        // The start-up may set a pointer, and a destructor may see what different calls have written.
        is_shared_by_calls
            || self.search(around.collect(), &mut seen, |mention| match *mention {
                Mention::Function(_) | Mention::Object { used: Use::Nothing, .. } => false,
                Mention::Object { object, has_pointer, used } => {
                    has_pointer && used != Use::Read && read.contains(&object)
                        || !matches!(used, Use::Write(_)) && written.contains(&object)
                }
            })
    }
}

/// The fields `leaves` and `parents` of [`Analysed`].
fn index(ast: &Ast<'_>) -> (Vec<(u32, ExprRef)>, BTreeMap<ExprRef, ExprRef>) {
    let (mut leaves, mut parents) = (Vec::new(), Vec::new());
    for (at, (expr, (start, _))) in (0..).map(ExprRef).zip(&ast.exprs) {
        match expr {
            Expr::Ident(_) | Expr::Compound(..) => leaves.push((*start, at)),
            Expr::Unary(_, operand)
            | Expr::Index(operand, _)
            | Expr::Assign(_, operand, _)
            | Expr::Update { target: operand, .. }
            | Expr::Member { object: operand, .. }
            | Expr::SizeofValue(operand)
            | Expr::AlignofValue(operand) => parents.push((*operand, at)),
            Expr::Call(_, args) => parents.extend(args.iter().map(|&arg| (arg, at))),
            Expr::Generic(_, cases) => parents.extend(cases.iter().map(|case| (case.1, at))),
            Expr::Assembly(code) => parents.extend(code.outputs.iter().map(|it| (it.1, at))),
            _ => {}
        }
    }
    leaves.sort();
    (leaves, parents.into_iter().collect())
}

/// Whether a value of a type includes a pointer.
fn has_pointer(model: UnitModel<'_>, ty: &Type) -> bool {
    let (mut open, mut seen) = (vec![ty], BTreeSet::new());
    while let Some(ty) = open.pop() {
        match ty {
            Type::Pointer(_) => return true,
            Type::Array(element, _) => open.push(element),
            &Type::Record(index) if seen.insert(index) => {
                open.extend(model.records()[index].members.iter().flatten().map(|it| &it.ty));
            }
            _ => {}
        }
    }
    false
}
