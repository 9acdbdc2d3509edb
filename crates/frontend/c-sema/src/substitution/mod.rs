// SPDX-License-Identifier: Apache-2.0
//! Removes and replaces functions, and makes static functions visible to harnesses.
//!
//! [`Substitutions::decide`] finds the changes by the semantic model. They are made in the syntax
//! trees; the compiler that confirms a counterexample reads the same changes as text. A
//! [mangled name](c_syntax::mangled_name) may be used in any unit and in any request.

mod changes;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Item, Storage};
use c_syntax::error::LoadError;
use c_syntax::{Annotation, MANGLED, mangled_name, tokenize};
use cfa::{LineTable, Location, Options, Source};

pub use self::changes::Changes;
use self::changes::{Occurrence, Renaming, Site};
use crate::{SemanticModel, UnitModel};

/// A function as an option names it, `[PATH:]NAME`, optionally restricted to some source files.
#[derive(Clone, Debug)]
pub struct Selector {
    /// Selects the units whose path, or the path of a directory above them, ends with this path.
    pub path: Option<PathBuf>,
    /// A plain or mangled name.
    pub name: String,
}

impl From<&str> for Selector {
    fn from(text: &str) -> Self {
        let (path, name) = text.rsplit_once(':').unzip();
        Self { path: path.map(plain_text::to_path), name: name.unwrap_or(text).into() }
    }
}

impl Selector {
    fn covers(&self, source: &Source) -> bool {
        self.covers_file(&plain_text::to_path(&source.name))
    }

    /// Whether the selector's path, if it has one, selects the unit in `file`.
    pub fn covers_file(&self, file: &Path) -> bool {
        self.path.as_ref().is_none_or(|path| lies_in(file, path))
    }
}

/// Whether the path of a unit, or of a directory above it, ends with `path`.
fn lies_in(unit: &Path, path: &Path) -> bool {
    let path = path.strip_prefix(".").unwrap_or(path);
    unit.ancestors().any(|ancestor| ancestor.ends_with(path))
}

/// The user's requests to remove function bodies, redirect calls and override definitions by stubs.
#[derive(Clone, Debug, Default)]
pub struct Substitutions {
    /// The definitions that become declarations.
    pub removed: Vec<Selector>,
    /// Pairs `(old, new)`: each use of the function `old`, except in the bodies of the two
    /// functions, becomes a use of `new`.
    pub replaced: Vec<(Selector, Selector)>,
    /// The units whose external definitions override those of the others.
    pub stubs: Vec<PathBuf>,
    /// Whether the first of several definitions prevails, and functions to remove need not exist.
    pub links_as_goto_cc: bool,
}

/// The edits that carry out the substitutions, as returned by [`Substitutions::decide`].
#[derive(Clone, Default, Debug)]
pub struct Decisions {
    /// The changes of each unit.
    pub units: Vec<Changes>,
    /// The name of the entry function after the substitutions.
    pub entry: String,
}

impl Decisions {
    /// The sources with the changes as C text, for a compiler or another tool.
    ///
    /// # Errors
    ///
    /// Those of [`Changes::print`].
    pub fn print(&self, sources: &[Source], options: &Options) -> Result<Vec<Source>, LoadError> {
        let print = |(changes, source): (&Changes, &Source)| match changes.print(&source.text) {
            Ok(text) => Ok(Source { name: source.name.clone(), text }),
            Err(error) => Err(error.locate(source, options.line_markers)),
        };
        self.units.iter().zip(sources).map(print).collect()
    }
}

impl Substitutions {
    /// The names of the functions that the substitutions remove or replace by name.
    pub fn changed_names(&self) -> impl Iterator<Item = &str> {
        let replaced = self.replaced.iter().map(|(old, _)| old);
        self.removed.iter().chain(replaced).map(|selector| selector.name.as_str())
    }

    /// Whether substitutions are requested or a mangled name occurs, so that the program may have
    /// to be changed. If so, all function bodies must be parsed.
    pub fn may_change(&self, sources: &[Source], options: &Options) -> bool {
        !(self.removed.is_empty() && self.replaced.is_empty() && self.stubs.is_empty())
            || self.links_as_goto_cc
            || options.entry.starts_with(MANGLED)
            || sources.iter().any(|source| source.text.contains(MANGLED))
    }

    /// Decides all changes simultaneously and resolves mangled names, given the trees of the
    /// sources. An exported function never gets a name that `is_reserved`.
    ///
    /// # Errors
    ///
    /// Unknown or ambiguous names, and changes that would capture a name.
    pub fn decide(
        &self,
        sources: &[Source],
        asts: &[Ast<'_>],
        options: &Options,
        is_reserved: fn(&str) -> bool,
    ) -> Result<Decisions, LoadError> {
        let entry = options.entry.clone();
        if !self.may_change(sources, options) {
            return Ok(Decisions { units: vec![Changes::default(); sources.len()], entry });
        }
        let model = SemanticModel::of_program(sources, asts, options);
        let unit = |(index, source)| Unit::new(source, model.unit(index, &asts[index]));
        let units = Vec::from_iter(sources.iter().enumerate().map(unit));
        let mut mangled = BTreeSet::from_iter(units.iter().flat_map(Unit::mangled_names));
        mangled.extend(entry.starts_with(MANGLED).then_some(&*options.entry));
        let mut editor = Editor { units, exported: BTreeMap::new(), is_reserved };
        if self.links_as_goto_cc {
            editor.units.iter_mut().try_for_each(Unit::tolerate_conflicts)?;
        }
        editor.unwanted(self).iter().try_for_each(|function| editor.remove(function))?;
        mangled.iter().try_for_each(|name| editor.resolve(name))?;
        self.replaced.iter().try_for_each(|(old, new)| editor.replace(old, new))?;
        Ok(Decisions {
            entry: editor.exported.remove(&entry).unwrap_or(entry),
            units: editor.units.into_iter().map(|unit| unit.changes).collect(),
        })
    }
}

fn refuse<T>(message: String) -> Result<T, LoadError> {
    Err(LoadError::Substitution(message))
}

/// A declaration or definition at file scope.
#[derive(Clone, Copy)]
struct Declaration {
    site: Site,
    /// Whether the declaration shares its specifiers with other declarators.
    is_shared: bool,
    /// The number of parameters, if the declaration is a prototype.
    arity: Option<usize>,
}

/// The occurrences of one identifier with linkage.
#[derive(Default)]
struct Occurrences {
    declarations: Vec<Declaration>,
    /// All declarators, also those in blocks.
    declarators: Vec<Occurrence>,
    uses: Vec<Occurrence>,
}

impl Occurrences {
    fn sites(&self) -> impl DoubleEndedIterator<Item = Site> {
        self.declarations.iter().map(|declaration| declaration.site)
    }

    fn definition(&self) -> Option<Site> {
        self.sites().rfind(|site| site.body.is_some())
    }

    fn is_static(&self) -> bool {
        self.sites().any(|site| site.is_static)
    }

    fn all(&self) -> impl Iterator<Item = Occurrence> {
        self.declarators.iter().chain(&self.uses).copied()
    }
}

struct Unit<'a> {
    source: &'a Source,
    model: UnitModel<'a>,
    lines: LineTable,
    changes: Changes,
}

impl<'a> Unit<'a> {
    fn new(source: &'a Source, model: UnitModel<'a>) -> Self {
        Self {
            source,
            model,
            lines: LineTable::new(&source.text, true),
            changes: Changes::default(),
        }
    }

    fn location(&self, at: u32) -> Location {
        self.lines.location(&self.source.name, at)
    }

    fn mangle(&self, name: &str, at: u32) -> String {
        mangled_name(&self.location(at).file, name)
    }

    /// The identifiers in expressions, with their expressions.
    fn identifiers(&self) -> impl Iterator<Item = (&'a str, Occurrence)> + use<'a> {
        (0..).zip(&self.model.ast().exprs).filter_map(|(at, &(ref expr, range))| match *expr {
            Expr::Ident(name) => Some((name, Occurrence { range, expr: Some(ExprRef(at)) })),
            _ => None,
        })
    }

    fn mangled_names(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let declared = self.model.declarations().map(|(_, declaration)| declaration.name);
        let used = self.identifiers().map(|(name, _)| name);
        declared.chain(used).filter(|name| name.starts_with(MANGLED))
    }

    /// Whether a name is written anywhere, in any role.
    fn mentions(&self, name: &str) -> bool {
        let text = &self.source.text;
        text.contains(name) && tokenize(text).iter().any(|token| token.text == name)
    }

    /// The defined functions with the offsets of their names.
    fn functions(&self) -> impl Iterator<Item = (&'a str, u32)> + use<'a> {
        self.model.ast().items.iter().filter_map(|item| match item {
            Item::Function { declarator, .. } => declarator.name().map(|(name, at)| (name, at.0)),
            Item::Decl(_) => None,
        })
    }

    fn is_inline(&self, name_offset: u32) -> bool {
        let annotations = self.model.ast().annotations.get(&name_offset);
        annotations.is_some_and(|all| all.contains(&Annotation::Inline))
    }

    /// Resolves two conflicts as `goto-cc` does: a definition replaces an earlier inline one, and a static
    /// function is external if its first declaration says so.
    fn tolerate_conflicts(&mut self) -> Result<(), LoadError> {
        let mut inline = BTreeSet::new();
        for (name, at) in self.functions() {
            if self.is_inline(at) {
                inline.insert(name);
            } else if inline.remove(name) {
                let earlier = self.find(name).sites().find(|site| site.body.is_some());
                self.changes.removed.extend(earlier);
            }
            let history =
                self.model.at_file_scope(name).into_iter().flat_map(|id| self.model.history(id));
            let first = history.map(|id| self.model.declaration(id)).min_by_key(|it| it.at);
            if self.is_static(name) && first.is_some_and(|it| it.storage != Storage::Static) {
                self.externalise(&self.find(name))?;
            }
        }
        Ok(())
    }

    /// Whether a function is declared `static` anywhere at file scope.
    fn is_static(&self, name: &str) -> bool {
        let mut all =
            self.model.at_file_scope(name).into_iter().flat_map(|id| self.model.history(id));
        all.any(|id| self.model.declaration(id).storage == Storage::Static)
    }

    fn find(&self, wanted: &str) -> Occurrences {
        let (model, ast, mut found) = (self.model, self.model.ast(), Occurrences::default());
        let written_at = |at: u32| Occurrence { range: (at, at + wanted.len() as u32), expr: None };
        for (_, declaration) in model.declarations() {
            if declaration.name == wanted
                && (declaration.has_linkage() || declaration.has_file_scope())
            {
                found.declarators.push(written_at(declaration.at));
            }
        }
        for (position, item) in ast.items.iter().enumerate() {
            let mut add = |declarator: &Declarator<'_>, storage, body, is_shared| {
                let Some((_, name)) = declarator.name().filter(|(own, _)| *own == wanted) else {
                    return;
                };
                let site =
                    Site { item: position, name, body, is_static: storage == Storage::Static };
                let arity = declarator.params().map(<[_]>::len).filter(|count| *count > 0);
                found.declarations.push(Declaration { site, is_shared, arity });
            };
            match item {
                Item::Decl(decl) => {
                    for (declarator, ..) in &decl.items {
                        add(declarator, decl.storage, None, decl.items.len() > 1);
                    }
                }
                Item::Function { storage, declarator, body, .. } => {
                    add(declarator, *storage, Some(ast.stmt_range(*body)), false);
                }
            }
        }
        for (_, occurrence) in self.identifiers().filter(|(name, _)| *name == wanted) {
            let referent = occurrence.expr.and_then(|at| model.referent(at));
            if referent.is_none_or(|declaration| declaration.has_linkage()) {
                found.uses.push(occurrence);
            }
        }
        // The call of a cleanup function has the range of its variable.
        for (_, link) in &ast.links {
            if let Annotation::Cleanup(at) = *link
                && model.text()[at as usize..].starts_with(wanted)
            {
                found.uses.push(written_at(at));
            }
        }
        found
    }

    fn rename(
        &mut self,
        places: impl Iterator<Item = Occurrence>,
        old: &str,
        new: &str,
    ) -> Result<(), LoadError> {
        let declarations = self.model.declarations().map(|(_, declaration)| declaration);
        let locals = Vec::from_iter(
            declarations
                .filter(|one| one.name == new && !one.has_linkage() && !one.has_file_scope()),
        );
        for place in places {
            let at = place.range.0;
            if self.changes.is_removed(at) {
                continue;
            }
            if locals.iter().any(|local| (local.at..local.scope.1).contains(&at)) {
                let at = self.location(at);
                return refuse(format!("{at}: a local '{new}' hides the function; rename one"));
            }
            self.changes.renamed.insert(place, Renaming { old: old.into(), new: new.into() });
        }
        Ok(())
    }

    /// Makes a function external and not inline.
    fn externalise(&mut self, found: &Occurrences) -> Result<(), LoadError> {
        for &Declaration { site, is_shared, .. } in &found.declarations {
            if site.is_static && is_shared {
                let at = self.location(site.name.0);
                return refuse(format!(
                    "{at}: this static function cannot be exported; declare it on its own"
                ));
            }
            self.changes.externalised.push(site);
        }
        Ok(())
    }
}

/// The declarations and uses of one name in one unit.
struct Match {
    unit: usize,
    name: String,
    found: Occurrences,
}

struct Editor<'a> {
    units: Vec<Unit<'a>>,
    /// The external names of static functions, by mangled name.
    exported: BTreeMap<String, String>,
    is_reserved: fn(&str) -> bool,
}

impl<'a> Editor<'a> {
    /// The occurrences of the identifier `name` with linkage, for each unit that has any.
    fn spelled(&self, name: &str) -> Vec<Match> {
        let all = self.units.iter().enumerate();
        all.map(|(index, unit)| Match { unit: index, name: name.into(), found: unit.find(name) })
            .filter(|one| one.found.all().next().is_some())
            .collect()
    }

    /// The static functions with a mangled name; several if a header defines one.
    fn statics(&self, mangled: &str) -> Vec<Match> {
        let find = |(index, unit): (usize, &Unit<'_>)| {
            let (name, _) = unit
                .functions()
                .find(|(name, at)| mangled.ends_with(name) && unit.mangle(name, *at) == mangled)?;
            let found = unit.find(name);
            found.is_static().then(|| Match { unit: index, name: name.into(), found })
        };
        self.units.iter().enumerate().filter_map(find).collect()
    }

    fn select(&self, selector: &Selector) -> Result<Vec<Match>, LoadError> {
        let name = &selector.name;
        let mut all =
            if name.starts_with(MANGLED) { self.statics(name) } else { self.spelled(name) };
        all.retain(|one| selector.covers(self.units[one.unit].source));
        if all.is_empty() {
            let place = selector.path.as_ref().map_or("the program".into(), plain_text::from_os);
            let place = plain_text::one_line(&place);
            return refuse(format!(
                "there is no function '{name}' in {place}; check the name, and pass its file"
            ));
        }
        Ok(all)
    }

    /// Keeps those matches in `all` that have a definition. Fails as ambiguous unless all
    /// definitions come from the same source line, as with a header that several units include.
    fn definitions(&self, mut all: Vec<Match>) -> Result<Vec<Match>, LoadError> {
        let place =
            |one: &Match| Some(self.units[one.unit].location(one.found.definition()?.name.0));
        all.retain(|one| one.found.definition().is_some());
        let places = Vec::from_iter(all.iter().filter_map(place));
        // Units may reach a header by different paths.
        let key = |at: &Location| (Path::new(&at.file).file_name().map(ToOwned::to_owned), at.line);
        let is_unit = |at: &Location| self.units.iter().any(|unit| unit.source.name == at.file);
        let differs =
            |at: &&Location| key(at) != key(&places[0]) || (is_unit(at) && **at != places[0]);
        match places.iter().find(differs) {
            Some(second) => refuse(format!(
                "{second}: '{0}' is also defined at {1}; select one as FILE:{0}",
                all[0].name, places[0]
            )),
            None => Ok(all),
        }
    }

    fn remove(&mut self, selector: &Selector) -> Result<(), LoadError> {
        let definitions = self.definitions(self.select(selector)?)?;
        for Match { unit, found, .. } in &definitions {
            self.units[*unit].externalise(found)?;
            self.units[*unit]
                .changes
                .removed
                .extend(found.sites().filter(|site| site.body.is_some()));
        }
        if definitions.first().is_some_and(|one| one.found.is_static()) {
            // An earlier request may have exported other copies.
            let name = self.export(&definitions)?;
            for Match { unit, name: old, found } in &definitions {
                self.units[*unit].rename(found.all(), old, &name)?;
            }
        }
        Ok(())
    }

    /// The definitions that are to be removed: those that are named, and those that give way to a
    /// stub's or, as with `goto-cc`, to an earlier one.
    fn unwanted(&self, request: &Substitutions) -> Vec<Selector> {
        let Substitutions { removed, stubs, links_as_goto_cc, .. } = request;
        let mut unwanted = if *links_as_goto_cc { Vec::new() } else { removed.clone() };
        if stubs.is_empty() && !links_as_goto_cc {
            return unwanted;
        }
        let is_stub = |unit: &Unit<'_>| {
            stubs.iter().any(|path| lies_in(&plain_text::to_path(&unit.source.name), path))
        };
        let (of_stubs, others): (Vec<_>, Vec<_>) = self.units.iter().partition(|it| is_stub(it));
        let (mut stubbed, mut defined) = (BTreeSet::new(), BTreeSet::new());
        for unit in of_stubs.into_iter().chain(others) {
            for (plain, at) in unit.functions() {
                let (is_static, is_inline) = (unit.is_static(plain), unit.is_inline(at));
                let name = if is_static { unit.mangle(plain, at) } else { plain.into() };
                let is_named = removed.iter().any(|it| it.name == name && it.covers(unit.source));
                let is_repeated = defined.contains(&name) && (is_static || !is_inline);
                if *links_as_goto_cc && (is_named || is_repeated)
                    || !is_static && !is_stub(unit) && stubbed.contains(plain)
                {
                    unwanted.push(Selector {
                        path: Some(plain_text::to_path(&unit.source.name)),
                        name,
                    });
                } else if !is_static {
                    stubbed.extend(is_stub(unit).then_some(plain));
                    defined.extend((!is_inline).then_some(name));
                }
            }
        }
        unwanted
    }

    /// Turns the `copies` of a static function, one for each unit that defines it, into one
    /// external function. Returns its name: the plain name, unless that is taken or reserved.
    fn export(&mut self, copies: &[Match]) -> Result<String, LoadError> {
        let Match { unit, name, found } = &copies[0];
        let at = found.definition().expect("callers pass definitions").name.0;
        let mangled = self.units[*unit].mangle(name, at);
        if let Some(name) = self.exported.get(&mangled) {
            if self.definitions(self.statics(&mangled)).is_err() {
                let at = self.units[*unit].location(at);
                return refuse(format!("{at}: '{mangled}' denotes several functions; rename one"));
            }
            return Ok(name.clone());
        }
        let mentions = |(index, unit): (usize, &Unit<'_>)| {
            copies.iter().all(|copy| copy.unit != index) && unit.mentions(name)
        };
        let is_taken = (self.is_reserved)(name) || self.units.iter().enumerate().any(mentions);
        let name = if is_taken { &mangled } else { name }.clone();
        for Match { unit, name: old, found } in copies {
            self.units[*unit].externalise(found)?;
            self.units[*unit].rename(found.all(), old, &name)?;
        }
        self.exported.insert(mangled, name.clone());
        Ok(name)
    }

    /// Makes the static function that `mangled` denotes external, and renames all occurrences of
    /// `mangled` to refer to it. Does nothing if there is no such function.
    fn resolve(&mut self, mangled: &str) -> Result<(), LoadError> {
        let references = self.spelled(mangled);
        let mut copies = self.definitions(self.statics(mangled))?;
        if copies.is_empty() {
            // It stays undefined, which matters only if it is called.
            return Ok(());
        }
        // A unit that has a copy of its own refers to that one.
        copies.sort_by_key(|copy| references.iter().all(|one| one.unit != copy.unit));
        let name = self.export(&copies[..1])?;
        references
            .iter()
            .try_for_each(|one| self.units[one.unit].rename(one.found.all(), mangled, &name))
    }

    /// The name that the matched identifier has after the renamings so far.
    fn spelling(&self, one: &Match) -> String {
        let renamed = &self.units[one.unit].changes.renamed;
        let renaming = one.found.declarators.first().and_then(|place| renamed.get(place));
        renaming.map_or(&one.name, |renaming| &renaming.new).clone()
    }

    fn replace(&mut self, old: &Selector, new: &Selector) -> Result<(), LoadError> {
        let (mut users, candidates) = (self.select(old)?, self.select(new)?);
        if old.name.starts_with(MANGLED) && old.path.is_none() {
            users.extend(self.spelled(&old.name));
        }
        let arity = |all: &[Match]| {
            all.iter().flat_map(|one| &one.found.declarations).find_map(|d| d.arity)
        };
        if let Some((ours, theirs)) = arity(&users).zip(arity(&candidates))
            && ours != theirs
        {
            return refuse(format!(
                "'{}' and '{}' have {ours} and {theirs} parameters; give them the same type",
                old.name, new.name
            ));
        }
        let targets = self.definitions(candidates)?;
        let target = targets.first();
        let name = match target {
            Some(target) if target.found.is_static() => self.export(&targets[..1])?,
            _ => new.name.clone(),
        };
        for user in &users {
            let spelling = self.spelling(user);
            let (unit, target) =
                (&mut self.units[user.unit], target.filter(|t| t.unit == user.unit));
            let bodies = [Some(user), target].map(|one| one?.found.definition()?.body);
            let is_outside = |place: &Occurrence| {
                !bodies.iter().flatten().any(|body| (body.0..body.1).contains(&place.range.0))
            };
            let mut uses = Vec::from_iter(user.found.uses.iter().copied().filter(is_outside));
            let Some(first) = uses.iter().map(|place| place.range.0).min() else { continue };
            let visible = unit.find(&name);
            if target.is_none() && visible.is_static() {
                let at = unit.location(first);
                return refuse(format!(
                    "{at}: a static '{name}' hides the replacement; rename one"
                ));
            }
            if visible.sites().all(|site| site.name.0 > first) {
                let (site, new) = (user.found.sites().next(), name.clone());
                unit.changes
                    .declared
                    .extend(site.map(|site| (site, Renaming { old: spelling, new })));
                // Earlier uses have their declarations in blocks.
                let is_earlier =
                    |place: &Occurrence| site.is_none_or(|site| place.range < site.name);
                let declarators = user.found.declarators.iter().copied();
                uses.extend(declarators.filter(is_earlier).filter(is_outside));
            }
            unit.rename(uses.into_iter(), &user.name, &name)?;
        }
        Ok(())
    }
}
