// SPDX-License-Identifier: Apache-2.0
//! What a translation unit offers to other units and needs from them: the symbol table of its
//! object file (System V ABI, chapter 4, "Symbol Table").

use std::collections::BTreeMap;

use c_syntax::ast::{Ast, Expr, ExprRef, Item, Range, Storage};
use c_syntax::error::LoadError;
use c_syntax::{Annotation, mangled_name};
use cfa::ir::Linkage;
use cfa::{LineTable, Options, Source};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use super::unit::{self, Unit};
use super::{Strength, identifiers};
use crate::SemanticModel;

/// How a unit defines a symbol. A greater binding overrides a lesser one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Binding {
    /// A static function. Only an option or its [mangled name](c_syntax::mangled_name) refers to it
    /// from outside.
    Local,
    /// A definition with the attribute `weak`.
    Weak,
    /// A tentative definition that merges with those of other units.
    Common,
    /// Any other external definition.
    Strong,
}

/// The use of a symbol that the unit does not define.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Reference {
    /// Whether the program may be linked without a definition.
    pub is_weak: bool,
    /// Whether a system header declares the symbol, so that an installed library defines it.
    pub is_from_system: bool,
}

/// The symbols of a unit, by their names in the object file.
#[derive(Default, Debug, Serialize, Deserialize)]
pub struct Interface {
    /// The symbols that the unit defines.
    pub definitions: BTreeMap<String, Binding>,
    /// The symbols that the unit uses without defining them.
    pub references: BTreeMap<String, Reference>,
    /// Whether the unit may affect a program that does not refer to it: the unit has a constructor,
    /// a destructor, an interrupt handler, or something in a section of its own.
    pub acts_without_reference: bool,
}

impl Interface {
    /// Collects the symbols that `source` defines and refers to, from its syntax tree.
    ///
    /// # Errors
    ///
    /// Declarations of the unit that conflict with each other.
    pub fn of(source: &Source, ast: &Ast<'_>, options: &Options) -> Result<Self, LoadError> {
        let unit = unit::read(0, ast, &source.text)
            .map_err(|conflict| conflict.error(std::slice::from_ref(source), options))?;
        let is_unsupported =
            |(_, link): &(u32, Annotation)| matches!(link, Annotation::Unsupported(_));
        Ok(Self {
            definitions: definitions(source, &unit),
            references: references(source, ast, &unit, options),
            acts_without_reference: !ast.hooks.is_empty()
                || !ast.handlers.is_empty()
                || !ast.in_sections.is_empty()
                || ast.links.iter().any(is_unsupported),
        })
    }
}

/// Makes the tentative definitions of a unit common symbols, as `-fcommon` does.
pub fn make_common(ast: &mut Ast<'_>) {
    for item in &ast.items {
        let Item::Decl(decl) = item else { continue };
        if decl.storage != Storage::None {
            continue;
        }
        for (_, (start, _)) in decl.items.iter().filter_map(|(declarator, ..)| declarator.name()) {
            ast.annotations.entry(start).or_default().push(Annotation::Common);
        }
    }
}

fn definitions(source: &Source, unit: &Unit<'_>) -> BTreeMap<String, Binding> {
    let lines = LineTable::new(&source.text, true);
    let mut found = BTreeMap::new();
    for (&name, entry) in unit {
        let Some(definition) = entry.definition else { continue };
        if entry.linkage != Linkage::Internal {
            let binding = match definition.strength {
                Strength::Weak => Binding::Weak,
                Strength::Common => Binding::Common,
                Strength::Strong => Binding::Strong,
            };
            found.insert(entry.label.unwrap_or(name).to_owned(), binding);
        } else if entry.is_function {
            let file = lines.location(&source.name, definition.span.start).file;
            found.insert(mangled_name(&file, name), Binding::Local);
            found.entry(name.to_owned()).or_insert(Binding::Local);
        }
    }
    found
}

fn references(
    source: &Source,
    ast: &Ast<'_>,
    unit: &Unit<'_>,
    options: &Options,
) -> BTreeMap<String, Reference> {
    let model = SemanticModel::of_unit(ast, &source.text, options);
    let model = model.unit(0, ast);
    let called = FxHashSet::from_iter(ast.calls_by_name().map(|(name, _)| name));
    let unused = unused_inline_bodies(ast, unit);
    let mut found = BTreeMap::new();
    for (index, (expr, (at, _))) in (0..).zip(&ast.exprs) {
        let Expr::Ident(name) = *expr else { continue };
        let entry = unit.get(name);
        let has_linkage = match model.referent(ExprRef(index)) {
            Some(declaration) => declaration.has_linkage(),
            None => entry.is_some() || called.contains(name),
        };
        let is_own = entry
            .is_some_and(|entry| entry.definition.is_some() || entry.linkage == Linkage::Internal);
        let symbol = entry.and_then(|entry| entry.label).unwrap_or(name);
        if !has_linkage
            || is_own
            || found.contains_key(symbol)
            || unused.iter().any(|(start, end)| (start..end).contains(&at))
        {
            continue;
        }
        let reference = Reference {
            is_weak: entry.is_some_and(|entry| entry.weak),
            is_from_system: entry
                .is_some_and(|entry| system_header_at(&source.text, entry.span.start).is_some()),
        };
        found.insert(symbol.to_owned(), reference);
    }
    for (_, link) in &ast.links {
        if let &Annotation::WeakReference((start, end)) = link {
            let target = &source.text[start as usize..end as usize];
            if unit.get(target).is_none_or(|entry| entry.definition.is_none()) {
                let reference = Reference { is_weak: true, is_from_system: false };
                found.entry(target.to_owned()).or_insert(reference);
            }
        }
    }
    found
}

/// The bodies of the inline definitions that the unit never names. No code is emitted for them.
fn unused_inline_bodies(ast: &Ast<'_>, unit: &Unit<'_>) -> Vec<Range> {
    let named = FxHashSet::from_iter(identifiers(ast));
    let unused = unit.iter().filter(|(name, _)| !named.contains(*name));
    unused.filter_map(|(_, entry)| entry.inline?.body).collect()
}

/// The folders whose headers are those of installed libraries, even if `-I` names one of their
/// subfolders, as the options from `pkg-config` do.
const SYSTEM_FOLDERS: [&str; 3] = ["/usr/include/", "/usr/local/include/", "/usr/lib/"];

/// The extensions of the files that count as headers.
const HEADER_EXTENSIONS: [&str; 7] = ["h", "H", "hh", "hpp", "inc", "inl", "def"];

/// The path in the last line marker before an offset, if the marker has the flag 3 of system headers
/// (The C Preprocessor, "Preprocessor Output"), or the path lies in a folder of the system.
pub fn system_header_at(text: &str, at: u32) -> Option<&str> {
    file_at(text, at).and_then(|(path, is_of_system)| is_of_system.then_some(path))
}

/// Whether an offset lies in a header that is no [system header](system_header_at).
pub fn is_in_project_header(text: &str, at: u32) -> bool {
    file_at(text, at).is_some_and(|(path, is_of_system)| {
        !is_of_system && path.rsplit_once('.').is_some_and(|it| HEADER_EXTENSIONS.contains(&it.1))
    })
}

/// The path in the last line marker before an offset, and whether it is that of a system header.
fn file_at(text: &str, at: u32) -> Option<(&str, bool)> {
    // A file may have no markers, so the search skips from one `#` to the next instead of reading each line.
    let text = text.get(..at as usize)?;
    let is_marker = |&start: &usize| {
        text[start..].starts_with("# ") && (start == 0 || text[..start].ends_with('\n'))
    };
    let start = text.rmatch_indices('#').map(|(start, _)| start).find(is_marker)?;
    let (path, flags) = text[start..].lines().next()?.split_once('"')?.1.rsplit_once('"')?;
    let is_in_system_folder = SYSTEM_FOLDERS.iter().any(|folder| path.starts_with(folder));
    Some((path, flags.contains('3') || is_in_system_folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(text: &str) -> Interface {
        let source = Source { name: "a.c".into(), text: text.into() };
        Interface::of(&source, &c_syntax::parse(text).unwrap(), &Options::default()).unwrap()
    }

    #[test]
    fn only_uses_with_linkage_are_references() {
        let found = interface(
            "extern int used, hidden, unused; int renamed(void) __asm__(\"label\"); int never(void);
             inline int spare(void) { return never(); }
             int f(int (*compare)(void)) {
               int hidden = 0;
               return used + hidden + compare() + renamed() + implicit();
             }",
        );
        assert_eq!(Vec::from_iter(found.references.keys()), ["implicit", "label", "used"]);
    }

    #[test]
    fn the_target_of_a_weakref_is_a_weak_reference() {
        let found = interface("static int f(void) __attribute__((weakref(\"target\")));");
        assert!(found.references["target"].is_weak);
    }

    #[test]
    fn definitions_have_their_bindings() {
        let found = interface(
            "int strong; __attribute__((common)) int common; __attribute__((weak)) int weak;
             static int object; static void local(void) {} inline void copy(void) {}",
        );
        let expected = [
            ("__CPROVER_file_local_a_c_local", Binding::Local),
            ("common", Binding::Common),
            ("local", Binding::Local),
            ("strong", Binding::Strong),
            ("weak", Binding::Weak),
        ];
        assert_eq!(
            found.definitions,
            expected.map(|(name, binding)| (name.into(), binding)).into()
        );
    }
}
