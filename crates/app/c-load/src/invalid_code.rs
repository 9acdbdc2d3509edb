// SPDX-License-Identifier: Apache-2.0
//! Uses the compiler's diagnostics to tell invalid C from C that the front end does not support.
//!
//! A compiler error alone does not make a program invalid, since the front end also accepts
//! extensions and newer standards that the installed compiler may lack. The first error in a unit
//! counts if the front end could not translate the same code either, or if the error concerns one
//! of the [`CONSTRAINTS`]. Later errors may be consequences of the first, and are ignored.

use c_build::Mode;
use cfa::{CheckedModule, Construct, Span};

use crate::{Failure, Input};

/// Up to this total size after preprocessing, all units are compiled. In a larger program, that
/// would slow down loading, so only the units with untranslated code are compiled.
const SMALL_PROGRAM_BYTES: usize = 256 << 10;

/// Parts of the messages of gcc and clang for constraints that hold in all versions of C, and that
/// the front end does not enforce.
const CONSTRAINTS: [&str; 9] = [
    "read-only",
    "const-qualified",
    "conflicting types",
    "redeclaration of '",
    "redefinition of",
    "too few arguments",
    "too many arguments",
    "lvalue required",
    "not assignable",
];

/// Parts of the messages for repeated type definitions, which C23 allows, and the tag of a warning
/// that some compilers turn into an error.
const TOLERATED: [&str; 4] = [" of 'struct ", " of 'union ", " of 'enum ", "[-W"];

/// Words that mark a dialect with typing rules of its own: that of CBMC, and clang's overloading.
const OTHER_DIALECTS: [&str; 2] = ["__CPROVER_", "overloadable"];

/// Lets recent compilers continue after obsolete C that the front end accepts.
const LENIENT_FLAGS: [&str; 4] = [
    "-Wno-implicit-function-declaration",
    "-Wno-implicit-int",
    "-Wno-int-conversion",
    "-Wno-incompatible-pointer-types",
];

impl Input {
    /// Fails with the compiler's message if the loaded program is invalid C.
    pub fn reject_invalid_code(&self, checked: &CheckedModule) -> Result<(), Failure> {
        // These programs need not be written for the installed compiler.
        if !self.is_measured || self.spec.is_some() || self.options.links_as_goto_cc {
            return Ok(());
        }
        let size: usize = self.sources.iter().map(|source| source.text.len()).sum();
        let owner = subprocess::Owner::current();
        let errors = c_syntax::parallel::map(self.options.cores, self.units.len(), |index| {
            let untranslated = Untranslated::in_unit(checked, index);
            if size > SMALL_PROGRAM_BYTES && untranslated.is_empty() {
                return None;
            }
            let error = owner.act(|| self.first_compiler_error(index))?;
            let (place, message) = error.split_once(": error: ")?;
            let is_invalid = contains_any(message, &CONSTRAINTS)
                || untranslated.iter().any(|code| code.is_explained_by(checked, place, message));
            (is_invalid && !contains_any(message, &TOLERATED)).then(|| {
                format!(
                    "{place}: the C compiler rejects this code: {message}; correct it, or pass the \
                     options of its build (-p, -D, --std, --cc)"
                )
            })
        });
        errors.into_iter().flatten().next().map_or(Ok(()), |error| Err(Failure::Input(error)))
    }

    /// Compiles the unit with this index, unless the unit may be meant for another compiler.
    fn first_compiler_error(&self, index: usize) -> Option<String> {
        let (unit, text) = (&self.units[index], &self.sources[index].text);
        if unit.path.extension() == Some("i".as_ref()) || contains_any(text, &OTHER_DIALECTS) {
            return None;
        }
        let mut compiler = unit.compiler.clone();
        compiler.target.extend(LENIENT_FLAGS.map(String::from));
        compiler.run(Mode::CheckSyntax, &unit.path, Some(text)).err()
    }
}

/// Code that the front end could not translate, and that may therefore be invalid.
enum Untranslated {
    /// An expression or a statement that was parsed.
    Operation(Span),
    /// A function with an unknown effect, such as one whose body could not be parsed.
    Function(Span),
}

impl Untranslated {
    /// The reachable untranslated code of the unit with this index.
    fn in_unit(checked: &CheckedModule, index: usize) -> Vec<Self> {
        let mut found = Vec::new();
        for (construct, point, span) in &checked.unsupported {
            if span.file as usize != index {
                continue;
            }
            if let Construct::Other(_) = construct {
                found.push(Self::Operation(*span));
            } else if let Construct::Interfering(inner) = construct
                && let Construct::Other(_) = **inner
            {
                found.push(Self::Function(checked.func(checked.flow.func(*point)).span));
            }
        }
        found
    }

    /// Whether a compiler error at `place`, given as `FILE:LINE:COLUMN`, concerns this code.
    fn is_explained_by(&self, checked: &CheckedModule, place: &str, message: &str) -> bool {
        let span = match *self {
            // The front end knows syntax that the compiler does not.
            Self::Operation(_) if message.starts_with("expected ") => return false,
            Self::Operation(span) | Self::Function(span) => span,
        };
        let first = checked.location(span);
        let last = checked.location(Span { start: span.end, ..span });
        let line = place
            .strip_prefix(&first.file.replace('\n', "\\n"))
            .and_then(|rest| rest.split(':').nth(1)?.parse().ok());
        line.is_some_and(|line: u32| (first.line..=last.line).contains(&line))
    }
}

fn contains_any(text: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| text.contains(part))
}
