// SPDX-License-Identifier: Apache-2.0
//! Reads one program from a build, which may have many programs and libraries.
//!
//! A compilation database says how each file is compiled, but not what is linked with what. So the
//! symbols of all files are read, and the program is put together as a linker does from archives.
//!
//! | Module | Role |
//! |---|---|
//! | `members` | preprocesses the files and reads their symbols |
//! | `unlisted` | the flags for a file that is not in the database, such as a fuzz target |
//! | `unity` | the files that stand for others in a unity build |
//! | `linker` | chooses the entry function and the files that it needs |
//! | `account` | tells the user what was chosen and what was left out |
//! | `survey` | reads a build once, and links any number of programs from it |

mod account;
mod linker;
mod members;
mod survey;
mod unity;
mod unlisted;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use c_sema::symbols::Binding;
use c_syntax::tokenize;
use file_io::shown;
use itertools::Itertools;

use self::linker::{Linker, Request};
use self::members::{Member, Reader};
pub use self::survey::{Compilation, Linked, Survey};
use crate::database::{self, Command, REGENERATE};
use crate::paths::{canonical, resolve};
use crate::units::{self, Preprocessed};
use crate::{Remarks, Settings, Unit, assembly, target};

/// What kind of program is wanted from a build.
#[derive(Clone, Copy, Debug)]
pub struct Goal<'a> {
    /// Whether the program must define the entry function.
    pub needs_entry: bool,
    /// Whether a fuzz target may take the place of the entry function.
    pub accepts_fuzz_target: bool,
    /// Whether the caller will rewrite the source files. If so, no further files of the build are
    /// added to those that the user names.
    pub is_rewritten: bool,
    /// Whether the files may be a library, if they do not determine one entry function.
    pub accepts_library: bool,
    /// The public headers of the library that is wanted in place of the build's programs.
    pub headers: &'a [PathBuf],
}

/// The database that `path` names: itself, or the one in that directory.
fn database_file(path: &Path) -> PathBuf {
    if path.is_dir() { path.join("compile_commands.json") } else { path.into() }
}

/// Reads the program that consists of the `named` files and of what they and the entry function
/// need from the database at `path`. Named directories limit the search to them.
///
/// # Errors
///
/// As for [`read_files`](crate::read_files), and if the database does not determine one program.
pub fn read_build(
    path: &Path,
    named: &[PathBuf],
    settings: &Settings<'_>,
    goal: Goal<'_>,
    remarks: &mut Remarks,
) -> Result<Preprocessed, String> {
    let path = database_file(path);
    let database = shown(path.strip_prefix(".").unwrap_or(&path));
    let mut commands = database::commands(&path, settings.ignored_flags)?;
    let (in_assembly, named): (Vec<_>, Vec<_>) =
        units::with_replacements(named).into_iter().partition(|path| assembly::is_assembly(path));
    // What is rewritten must not spread to the other files of a unit.
    if !goal.is_rewritten {
        unity::find_parts(&mut commands);
    }
    let named = unity::with_units(&named, &commands, settings.stubs, remarks);
    let (directories, files): (Vec<_>, Vec<_>) = named.iter().partition(|path| path.is_dir());
    let has_none =
        |path: &Path, test: fn(&Command, &Path) -> bool| !commands.iter().any(|it| test(it, path));
    let unknown = directories.iter().copied().find(|it| has_none(it, has_code_in));
    if let Some(path) =
        unknown.or_else(|| settings.leave_out.iter().find(|it| has_none(it, has_all_code_in)))
    {
        return Err(format!(
            "{database} lists no file in {}; correct the path, or {REGENERATE}",
            shown(path)
        ));
    }
    for file in &files {
        replace_included(file, &mut commands);
    }
    let is_named = |command: &Command| files.iter().any(|file| lies_in(command, file));
    // What is rewritten must not spread beyond what the user has named.
    let searches_all = directories.is_empty() && (!goal.is_rewritten || files.is_empty());
    let is_searched = |command: &Command| {
        (searches_all || directories.iter().any(|directory| has_code_in(command, directory)))
            && !settings.leave_out.iter().any(|excluded| has_all_code_in(command, excluded))
    };
    commands.retain(|command| is_named(command) || is_searched(command));
    if let Some(compiler) = &settings.cc {
        crate::untrusted::drop_programs(&mut commands, compiler);
    }
    for command in &mut commands {
        command.unit.apply_command_line(settings, remarks)?;
    }
    assembly::note_named(in_assembly.iter().map(PathBuf::as_path), remarks)?;
    let table =
        assembly::vector_table(settings, &startup_candidates(&in_assembly, &commands), remarks);
    let vectors = Vec::from_iter(assembly::vectors(settings, &table));
    let unlisted = files.iter().filter(|file| !commands.iter().any(|own| lies_in(own, file)));
    let unlisted = Vec::from_iter(unlisted.unique());

    let entry = settings.entry;
    let mut reader = Reader::new(settings, entry, &vectors, settings.cores);
    let mut members = reader.read(commands);
    for member in &mut members {
        member.is_named = is_named(&member.command);
    }
    for header in goal.headers {
        name_implementation(header, &mut members, &database)?;
    }
    let listed = members.len();
    for file in unlisted {
        let harness = unlisted::read(file, &members[..listed], &database, &mut reader, remarks)?;
        members.push(harness);
    }

    let mut linker = Linker::new(&members, settings, &vectors);
    let entry = linker.link(&Request {
        entry,
        accepts_fuzz_target: goal.accepts_fuzz_target,
        needs_entry: goal.needs_entry && goal.headers.is_empty(),
        accepts_library: goal.accepts_library,
        database: &database,
    })?;
    account::give(&linker, &database, remarks)?;

    // The named files come first, as on the command line of a linker.
    let position = |member: &Member| named.iter().position(|path| lies_in(&member.command, path));
    let is_example =
        |it: &&Member| !goal.headers.is_empty() && it.command.is_c && it.starts_a_program();
    let source = |it: &Member| cfa::Source {
        name: plain_text::from_os(&it.command.unit.path),
        text: it.text.text.clone(),
    };
    let with_helpers = |program: &Member| {
        let is_needed = |it: &&Member| {
            let defines =
                |name: &String| it.binding(name).is_some() && program.binding(name).is_none();
            it.command.is_c
                && !linker.contains(it)
                && !it.starts_a_program()
                && program.interface.references.keys().any(defines)
        };
        let helpers = members.iter().filter(is_needed).unique_by(|it| it.path());
        [program].into_iter().chain(helpers).map(source).collect()
    };
    let programs = members.iter().filter(is_example).map(with_helpers).collect();
    let is_linked = Vec::from_iter(members.iter().map(|member| linker.contains(member)));
    let linked = members.into_iter().zip(is_linked).filter(|(_, is_linked)| *is_linked);
    let (mut units, mut texts) = (Vec::new(), Vec::new());
    for (member, _) in linked.sorted_by_key(|(member, _)| position(member).unwrap_or(named.len())) {
        remarks.assumptions.extend(member.command.assumptions);
        units.push(member.command.unit);
        texts.push(member.text);
    }
    units::require_agreement(&units)?;
    let target = target::decide(&mut units, settings, true, &mut reader.measurements, remarks)?;
    Ok(Preprocessed { units, texts, target, entry, table, programs })
}

/// Treats the files that define the functions of a public `header` as if the user had named them.
fn name_implementation(
    header: &Path,
    members: &mut [Member],
    database: &str,
) -> Result<(), String> {
    let text = crate::read(header)?;
    let words = BTreeSet::from_iter(tokenize(&text).iter().map(|token| token.text));
    let programs = members.iter().filter(|member| member.starts_a_program());
    let programs = BTreeSet::from_iter(programs.flat_map(|it| it.command.products.iter().cloned()));
    // A test may have a mock of a function, so the files of libraries come first.
    let is_in_program = |member: &Member| member.command.products.is_subset(&programs);
    let mut is_found = false;
    for word in words {
        let definers = members
            .iter_mut()
            .filter(|member| member.command.is_c && member.binding(word) > Some(Binding::Local));
        let definers = definers.filter(|member| member.is_named || !member.starts_a_program());
        if let Some(best) = definers.min_by_key(|member| (!member.is_named, is_in_program(member)))
        {
            (best.is_named, is_found) = (true, true);
        }
    }
    if is_found || members.iter().any(|member| member.is_named) {
        return Ok(());
    }
    Err(format!(
        "no file in {database} defines a function of {}; name a file that includes it",
        shown(header)
    ))
}

/// The files in assembly that may have the vector table: those that are `named`, or else those of a build for a Cortex-M. They are
/// given to the compiler of its C files, since a build may call the assembler directly.
fn startup_candidates(named: &[PathBuf], commands: &[Command]) -> Vec<Unit> {
    let is_model = |command: &&Command| {
        command.is_c && (!named.is_empty() || command.unit.compiler.is_for_cortex_m())
    };
    let Some(model) = commands.iter().find(is_model) else { return Vec::new() };
    let listed = commands
        .iter()
        .map(|command| &command.unit.path)
        .filter(|path| assembly::is_assembly(path));
    let paths =
        if named.is_empty() { Vec::from_iter(listed.unique()) } else { Vec::from_iter(named) };
    let unit_for = |path: &PathBuf| {
        let mut unit = Unit { path: path.clone(), ..model.unit.clone() };
        if let Some(own) = commands.iter().find(|command| lies_in(command, path)) {
            unit.compiler.preprocessor.clone_from(&own.unit.compiler.preprocessor);
        }
        unit
    };
    paths.into_iter().map(unit_for).collect()
}

/// Whether `command` compiles the file `path`, or a file below the directory `path`.
fn lies_in(command: &Command, path: &Path) -> bool {
    let own = &command.unit.path;
    // The first test also holds for a file that no longer exists.
    own.starts_with(resolve(path)) || canonical(own).starts_with(canonical(path))
}

/// Whether the file of `command` or one of its parts [lies in](lies_in) `path`.
fn has_code_in(command: &Command, path: &Path) -> bool {
    lies_in(command, path) || command.parts.iter().any(|it| it.starts_with(canonical(path)))
}

/// Whether the file of `command` or all of its parts [lie in](lies_in) `path`.
fn has_all_code_in(command: &Command, path: &Path) -> bool {
    let parts = &command.parts;
    lies_in(command, path)
        || !parts.is_empty() && parts.iter().all(|it| it.starts_with(canonical(path)))
}

/// If `harness` includes a file with [`units::REPLACES`], makes the `commands` for that file
/// compile the harness instead, and drops the harness's own commands.
fn replace_included(harness: &Path, commands: &mut Vec<Command>) {
    let Some(file) = units::replaced_by(harness) else { return };
    if commands.iter().any(|command| lies_in(command, &file)) {
        commands.retain(|command| !lies_in(command, harness));
        let has_main =
            crate::read(harness).is_ok_and(|text| crate::defined_names(&text).contains(&"main"));
        for command in commands.iter_mut().filter(|command| lies_in(command, &file)) {
            command.unit.path = harness.into();
            // A driver is a program of its own, which takes from the library only what it needs.
            if has_main {
                command.products.clear();
            }
        }
    }
}
