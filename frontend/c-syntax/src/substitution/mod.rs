// SPDX-License-Identifier: Apache-2.0
//! Removes and replaces functions, and makes static functions visible to harnesses.
//!
//! These are edits of preprocessed text that preserve its lines, so that the verifier and the
//! compiler that confirms a counterexample read the same program.
//!
//! As with `goto-cc --export-file-local-symbols`, `__CPROVER_file_local_list_c_grow` denotes the
//! static function `grow` that is written in `list.c`. Such a *mangled name* may be used in any unit
//! and in any request.

mod outline;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use cfa::location::{LineTable, Location};
use cfa::{Options, Source};

use self::outline::{Bytes, Declaration, Occurrences, Outline, extent};
use crate::error::LoadError;
use crate::tokens::tokenize;

pub(crate) const MANGLED: &str = "__CPROVER_file_local_";

/// The mangled name of a static function that is written in the file with this path.
pub fn mangled_name(path: &str, function: &str) -> String {
    let base = path.rsplit('/').next().unwrap_or_default();
    format!("{MANGLED}{}_{function}", base.replace(|c: char| !c.is_ascii_alphanumeric(), "_"))
}

/// A function, written `[PATH:]NAME`.
#[derive(Clone, Debug)]
pub struct Selector {
    /// Selects the units whose paths end with it or lie in a directory that does.
    pub path: Option<PathBuf>,
    /// A plain or mangled name.
    pub name: String,
}

impl From<&str> for Selector {
    fn from(text: &str) -> Self {
        let (path, name) = text.rsplit_once(':').unzip();
        Self { path: path.map(Into::into), name: name.unwrap_or(text).into() }
    }
}

impl Selector {
    fn covers(&self, source: &Source) -> bool {
        self.path.as_ref().is_none_or(|path| lies_in(source, path))
    }
}

/// Whether the path of a unit, or of a directory above it, ends with `path`.
fn lies_in(source: &Source, path: &Path) -> bool {
    let path = path.strip_prefix(".").unwrap_or(path);
    Path::new(&source.name).ancestors().any(|ancestor| ancestor.ends_with(path))
}

/// The requested changes of a program.
#[derive(Clone, Debug, Default)]
pub struct Substitutions {
    /// The definitions that become declarations.
    pub removed: Vec<Selector>,
    /// Uses of the first function, other than in the bodies of the two, refer to the second.
    pub replaced: Vec<(Selector, Selector)>,
    /// The units whose external definitions override those of the others.
    pub stubs: Vec<PathBuf>,
    /// Whether the first of several definitions prevails, and functions to remove need not exist.
    pub links_as_goto_cc: bool,
}

impl Substitutions {
    /// Applies all changes simultaneously and resolves mangled names. Returns the name that the
    /// entry function has afterwards. An exported function never gets a name that `is_reserved`.
    ///
    /// # Errors
    ///
    /// Syntax errors, unknown or ambiguous names, and edits that would capture a name.
    pub fn apply(
        &self,
        sources: &mut [Source],
        options: &Options,
        is_reserved: fn(&str) -> bool,
    ) -> Result<String, LoadError> {
        let texts = sources.iter().map(|source| &source.text).chain([&options.entry]);
        let tokens = texts.filter(|text| text.contains(MANGLED)).flat_map(|text| tokenize(text));
        let mangled: BTreeSet<&str> =
            tokens.map(|token| token.text).filter(|word| word.starts_with(MANGLED)).collect();
        let has_requests =
            !(self.removed.is_empty() && self.replaced.is_empty() && self.stubs.is_empty());
        if mangled.is_empty() && !has_requests && !self.links_as_goto_cc {
            return Ok(options.entry.clone());
        }
        let mut editor = Editor::new(sources, options, is_reserved)?;
        editor.unwanted(self).iter().try_for_each(|function| editor.remove(function))?;
        mangled.iter().try_for_each(|name| editor.resolve(name))?;
        self.replaced.iter().try_for_each(|(old, new)| editor.replace(old, new))?;
        let entry = editor.exported.get(&options.entry).unwrap_or(&options.entry).clone();
        let edits = Vec::from_iter(editor.units.into_iter().map(|unit| unit.edits));
        for (source, edits) in sources.iter_mut().zip(edits) {
            for ((start, end), text) in edits.into_iter().rev() {
                source.text.replace_range(start..end, &text);
            }
        }
        Ok(entry)
    }
}

fn refuse<T>(message: String) -> Result<T, LoadError> {
    Err(LoadError::Substitution(message))
}

struct Unit<'a> {
    source: &'a Source,
    outline: Outline<'a>,
    lines: LineTable,
    /// New spellings of tokens, and insertions, by byte range.
    edits: BTreeMap<(usize, usize), String>,
    /// The removed bodies.
    removed: Vec<Bytes>,
}

impl Unit<'_> {
    fn location(&self, at: usize) -> Location {
        self.lines.location(&self.source.name, at as u32)
    }

    fn mangle(&self, name: &str, at: usize) -> String {
        mangled_name(&self.location(at).file, name)
    }

    fn blank(&mut self, bytes: &Bytes, selects: impl Fn(&str) -> bool) {
        for token in self.outline.within(bytes).iter().filter(|token| selects(token.text)) {
            self.edits.insert((token.start, extent(token).end), " ".repeat(token.text.len()));
        }
    }

    fn insert(&mut self, at: usize, text: &str) {
        self.edits.entry((at, at)).or_default().push_str(text);
    }

    fn rename<'b>(
        &mut self,
        places: impl Iterator<Item = &'b Bytes>,
        name: &str,
    ) -> Result<(), LoadError> {
        let shadowed = self.outline.find(name).shadowed;
        for place in places {
            if self.removed.iter().any(|body| body.contains(&place.start)) {
                continue;
            }
            if shadowed.iter().any(|scope| scope.contains(&place.start)) {
                let at = self.location(place.start);
                return refuse(format!("{at}: a local '{name}' hides the function; rename one"));
            }
            self.edits.insert((place.start, place.end), name.into());
        }
        Ok(())
    }

    /// Makes a function external and not inline.
    fn externalise(&mut self, found: &Occurrences) -> Result<(), LoadError> {
        for declaration in &found.declarations {
            let (specifiers, name) =
                (self.outline.specifiers(declaration.name.start), &declaration.name);
            let is_separable =
                !declaration.is_shared && specifiers.iter().any(|token| token.text == "static");
            if declaration.is_static && !is_separable {
                let at = self.location(name.start);
                return refuse(format!(
                    "{at}: this static function cannot be exported; declare it on its own"
                ));
            }
            let start = specifiers.first().map_or(name.start, |token| token.start);
            let end = declaration.body.as_ref().map_or(self.outline.end(declaration), |b| b.start);
            self.blank(&(start..name.start), |word| word == "static");
            self.blank(&(start..end), |word| {
                matches!(word.trim_matches('_'), "inline" | "always_inline" | "gnu_inline")
            });
        }
        Ok(())
    }

    fn remove_body(&mut self, declaration: &Declaration) {
        let Some(mut body) = declaration.body.clone() else { return };
        let mut ending = ";";
        // An old-style definition also loses its parameters.
        let head = self.outline.within(&(declaration.name.end..body.start));
        if head.last().is_some_and(|token| token.text == ";") {
            (body.start, ending) = (declaration.name.end, "();");
        }
        self.blank(&body, |_| true);
        self.edits.insert((body.end - 1, body.end), ending.into());
        self.removed.push(body);
    }
}

/// What a name denotes in one unit.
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
    fn new(
        sources: &'a [Source],
        options: &Options,
        is_reserved: fn(&str) -> bool,
    ) -> Result<Self, LoadError> {
        let unit = |source: &'a Source| {
            let ast = crate::parse(&source.text)
                .map_err(|error| error.locate(source, options.line_markers))?;
            Ok(Unit {
                source,
                outline: Outline::new(ast, &source.text),
                lines: LineTable::new(&source.text, true),
                edits: BTreeMap::new(),
                removed: Vec::new(),
            })
        };
        let units = sources.iter().map(unit).collect::<Result<_, LoadError>>()?;
        Ok(Self { units, exported: BTreeMap::new(), is_reserved })
    }

    /// The units that spell a name.
    fn spelled(&self, name: &str) -> Vec<Match> {
        let all = self.units.iter().enumerate();
        all.map(|(unit, Unit { outline, .. })| Match {
            unit,
            name: name.into(),
            found: outline.find(name),
        })
        .filter(|one| one.found.all().next().is_some())
        .collect()
    }

    /// The static functions with a mangled name; several if a header defines one.
    fn statics(&self, mangled: &str) -> Vec<Match> {
        let find = |(index, unit): (usize, &Unit<'_>)| {
            let (name, _) = unit
                .outline
                .functions()
                .find(|(name, at)| mangled.ends_with(name) && unit.mangle(name, *at) == mangled)?;
            let found = unit.outline.find(name);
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
            let place = selector.path.as_deref().unwrap_or(Path::new("the program")).display();
            return refuse(format!(
                "there is no function '{name}' in {place}; check the name, and pass its file"
            ));
        }
        Ok(all)
    }

    /// Keeps the definitions, which must all stem from one line.
    fn definitions(&self, mut all: Vec<Match>) -> Result<Vec<Match>, LoadError> {
        let place =
            |one: &Match| Some(self.units[one.unit].location(one.found.definition()?.name.start));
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
            found.declarations.iter().for_each(|one| self.units[*unit].remove_body(one));
        }
        if definitions.first().is_some_and(|one| one.found.is_static()) {
            // An earlier request may have exported other copies.
            let name = self.export(&definitions)?;
            for Match { unit, found, .. } in &definitions {
                self.units[*unit].rename(found.all(), &name)?;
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
        let is_stub = |unit: &Unit<'_>| stubs.iter().any(|path| lies_in(unit.source, path));
        let (of_stubs, others): (Vec<_>, Vec<_>) = self.units.iter().partition(|it| is_stub(it));
        let (mut stubbed, mut defined) = (BTreeSet::new(), BTreeSet::new());
        for unit in of_stubs.into_iter().chain(others) {
            for (plain, at) in unit.outline.functions() {
                let mut specifiers = unit.outline.specifiers(at).iter().map(|token| token.text);
                let is_static = unit.outline.is_static(plain);
                let is_inline = specifiers.any(|word| word.trim_matches('_') == "inline");
                let name = if is_static { unit.mangle(plain, at) } else { plain.into() };
                let is_named = removed.iter().any(|it| it.name == name && it.covers(unit.source));
                let is_repeated = defined.contains(&name) && (is_static || !is_inline);
                if *links_as_goto_cc && (is_named || is_repeated)
                    || !is_static && !is_stub(unit) && stubbed.contains(plain)
                {
                    unwanted.push(Selector { path: Some(unit.source.name.clone().into()), name });
                } else if !is_static {
                    stubbed.extend(is_stub(unit).then_some(plain));
                    defined.extend((!is_inline).then_some(name));
                }
            }
        }
        unwanted
    }

    /// Makes copies of a static function one external function, and returns its name: the plain
    /// one unless that means something else.
    fn export(&mut self, copies: &[Match]) -> Result<String, LoadError> {
        let Match { unit, name, found } = &copies[0];
        let at = found.definition().expect("callers pass definitions").name.start;
        let mangled = self.units[*unit].mangle(name, at);
        if let Some(name) = self.exported.get(&mangled) {
            if self.definitions(self.statics(&mangled)).is_err() {
                let at = self.units[*unit].location(at);
                return refuse(format!("{at}: '{mangled}' denotes several functions; rename one"));
            }
            return Ok(name.clone());
        }
        let mentions = |(index, unit): (usize, &Unit<'_>)| {
            copies.iter().all(|copy| copy.unit != index)
                && unit.outline.within(&(0..usize::MAX)).iter().any(|token| token.text == name)
        };
        let is_taken = (self.is_reserved)(name) || self.units.iter().enumerate().any(mentions);
        let name = if is_taken { &mangled } else { name }.clone();
        for Match { unit, found, .. } in copies {
            self.units[*unit].externalise(found)?;
            self.units[*unit].rename(found.all(), &name)?;
        }
        self.exported.insert(mangled, name.clone());
        Ok(name)
    }

    /// Binds the occurrences of a mangled name to the static function.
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
        references.iter().try_for_each(|one| self.units[one.unit].rename(one.found.all(), &name))
    }

    /// The current spelling of a name.
    fn spelling(&self, one: &Match) -> String {
        let edits = &self.units[one.unit].edits;
        let edited =
            one.found.declarations.first().and_then(|d| edits.get(&(d.name.start, d.name.end)));
        edited.unwrap_or(&one.name).clone()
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
            let bodies = [Some(user), target].map(|one| one?.found.definition()?.body.clone());
            let is_outside = |at: &&Bytes| !bodies.iter().flatten().any(|b| b.contains(&at.start));
            let uses = Vec::from_iter(user.found.uses.iter().filter(is_outside));
            let Some(first) = uses.iter().map(|at| at.start).min() else { continue };
            let visible = unit.outline.find(&name);
            if target.is_none() && visible.is_static() {
                let at = unit.location(first);
                return refuse(format!(
                    "{at}: a static '{name}' hides the replacement; rename one"
                ));
            }
            if visible.declarations.iter().all(|declaration| declaration.name.start > first)
                && let Some(declaration) = user.found.declarations.first()
            {
                let end = unit.outline.end(declaration);
                unit.insert(end, &format!(" extern __typeof__({spelling}) {name};"));
            }
            unit.rename(uses.into_iter(), &name)?;
        }
        Ok(())
    }
}
