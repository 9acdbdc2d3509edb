// SPDX-License-Identifier: Apache-2.0
//! The translation units of a program, each with its compiler options.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use c_syntax::ParseTree;
use c_syntax::lines::{self, Phases};
use c_syntax::unused_declarations::Unused;
use file_io::shown;
use plain_text::to_path;

use crate::target::{self, Measurements, Target};
use crate::{
    Compiler, Mode, Preprocess, PreprocessorCache, Remarks, Settings, assembly, flags, is_clang,
    line_directives, read,
};

/// The comment after `#include "FILE"` by which a harness takes the place of that file.
pub const REPLACES: &str = "/* cpa-verify: replaces this file */";

/// The extensions by which gcc and clang recognise C++.
const CPP_EXTENSIONS: [&str; 11] =
    ["cc", "cp", "cpp", "cxx", "c++", "C", "CPP", "ii", "hh", "hpp", "hxx"];

/// A source file and how it is compiled.
#[derive(Clone, Debug)]
pub struct Unit {
    /// The source file.
    pub path: PathBuf,
    /// The compiler of the unit, with all options.
    pub compiler: Compiler,
    /// The directory in which a build compiles the unit; empty without a compilation database.
    pub directory: PathBuf,
}

/// The text of a unit.
#[derive(Default)]
pub struct Text {
    /// The contents of the file, or the output of the preprocessor.
    pub text: String,
    /// Whether the file is read through the preprocessor.
    pub is_preprocessed: bool,
    /// The parse tree, if the text has been parsed to choose the files of a build.
    pub tree: Option<Arc<ParseTree>>,
    /// The declarations that this tree lacks.
    pub unused: Option<Unused>,
}

/// The units of a program in link order, with their texts.
pub struct Preprocessed {
    /// If public headers are named, the files of the build that start programs, such as tests. Each is followed by
    /// the files outside the library that it needs, such as a testing framework.
    pub programs: Vec<Vec<cfa::Source>>,
    /// The translation units. There is at least one, and all agree on `-fwrapv`.
    pub units: Vec<Unit>,
    /// The text of each unit.
    pub texts: Vec<Text>,
    /// The target for which the units are compiled.
    pub target: Target,
    /// The name of the entry function.
    pub entry: String,
    /// What the program's linked image or assembly files say about the vector table.
    pub table: board::VectorTable,
}

/// Reads the program that consists of exactly these files.
///
/// # Errors
///
/// If a file cannot be read or preprocessed, an option is unsupported, or the targets differ.
pub fn read_files(
    paths: &[PathBuf],
    settings: &Settings<'_>,
    remarks: &mut Remarks,
) -> Result<Preprocessed, String> {
    let mut units = Vec::new();
    for path in with_replacements(paths) {
        require_c_file(&path)?;
        let mut unit = Unit { path, compiler: Compiler::default(), directory: PathBuf::new() };
        unit.apply_command_line(settings, remarks)?;
        units.push(unit);
    }
    let mut in_assembly =
        Vec::from_iter(units.extract_if(.., |unit| assembly::is_assembly(&unit.path)));
    assembly::note_named(in_assembly.iter().map(|unit| &*unit.path), remarks)?;
    require_agreement(&units)?;
    let texts = units.iter().map(|unit| unit.read(settings.preprocess));
    let mut texts = texts.collect::<Result<Vec<_>, _>>()?;
    let preprocesses = texts.iter().any(|text| text.is_preprocessed);
    let target =
        target::decide(&mut units, settings, preprocesses, &mut Measurements::default(), remarks)?;
    // The compiler has only now been told the target.
    in_assembly.iter_mut().for_each(|unit| unit.compiler.clone_from(&units[0].compiler));
    let table = assembly::vector_table(settings, &in_assembly, remarks);
    let owner = subprocess::Owner::current();
    let outputs = c_syntax::parallel::map(settings.cores, units.len(), |index| {
        texts[index].is_preprocessed.then(|| owner.act(|| units[index].preprocess(settings.cache)))
    });
    for (text, output) in texts.iter_mut().zip(outputs) {
        if let Some(output) = output {
            text.text = output?;
        }
    }
    let entry = settings.entry.to_owned();
    Ok(Preprocessed { units, texts, target, entry, table, programs: Vec::new() })
}

/// Fails if a path that should name a C file names a directory or a C++ file.
pub(crate) fn require_c_file(path: &Path) -> Result<(), String> {
    let name = shown(path);
    if path.is_dir() {
        let advice = if path.join("compile_commands.json").is_file() {
            format!("to use its compile_commands.json, write `-p {name}`")
        } else {
            format!(
                "name the C files of one program, as in `{}`, or pass a compile_commands.json with -p",
                shown(path.join("*.c"))
            )
        };
        return Err(format!("{name} is a directory; {advice}"));
    }
    if path.extension().is_some_and(|own| CPP_EXTENSIONS.iter().any(|extension| own == *extension))
    {
        return Err(format!(
            "{name} is a C++ file, and only C is supported; leave it out, or rename it to end in \
             .c if it contains C"
        ));
    }
    Ok(())
}

/// Fails unless there is a unit, and all agree on `-fwrapv`.
pub(crate) fn require_agreement(units: &[Unit]) -> Result<(), String> {
    let first = units.first().ok_or("there is no input file in C")?;
    if let Some(other) = units.iter().find(|unit| unit.compiler.wrapv != first.compiler.wrapv) {
        let [ours, theirs] =
            [first, other].map(|it| if it.compiler.wrapv { "-fwrapv" } else { "-fno-wrapv" });
        let (one, other) = (shown(&first.path), shown(&other.path));
        return Err(format!(
            "{one} is compiled with {ours} but {other} with {theirs}; pass one of the two to \
             apply it to all files"
        ));
    }
    Ok(())
}

/// The canonical path of the file that a harness includes with [`REPLACES`].
pub(crate) fn replaced_by(harness: &Path) -> Option<PathBuf> {
    let text = read(harness).ok()?;
    let line = text.split_once(REPLACES)?.0.lines().next_back()?;
    harness.with_file_name(to_path(line.split('"').nth(1)?)).canonicalize().ok()
}

/// The files, with each harness in the position of the file that it replaces.
pub(crate) fn with_replacements(paths: &[PathBuf]) -> Vec<PathBuf> {
    let mut result = paths.to_vec();
    if paths.len() == 1 {
        return result;
    }
    for harness in paths {
        let Some(file) = replaced_by(harness) else { continue };
        let is_replaced =
            |path: &PathBuf| path != harness && path.canonicalize().is_ok_and(|path| path == file);
        if result.iter().any(is_replaced) {
            result.retain(|path| path != harness);
            for path in result.iter_mut().filter(|path| is_replaced(path)) {
                path.clone_from(harness);
            }
        }
    }
    result
}

impl Unit {
    /// Adds the options of the command line, which override those of a database.
    pub(crate) fn apply_command_line(
        &mut self,
        settings: &Settings<'_>,
        remarks: &mut Remarks,
    ) -> Result<(), String> {
        remarks.assumptions.extend(flags::about_optimisation(&settings.flags));
        let compiler = &mut self.compiler;
        compiler.executable = settings.cc.clone().or(compiler.executable.take());
        compiler.standard = settings.std.clone().or(compiler.standard.take());
        compiler.preprocessor.extend_from_slice(settings.preprocessor);
        flags::interpret(compiler, &settings.flags, Path::new("")).map_err(|flag| {
            format!("{flag} is not supported and may change the meaning of the program")
        })
    }

    /// The text of the file, and whether it must be replaced by that of [`Unit::preprocess`].
    pub(crate) fn read(&self, when: Preprocess) -> Result<Text, String> {
        let text = c_syntax::expand_embedded_data(read(&self.path)?);
        let is_source = self.path.extension().is_none_or(|ending| ending != "i");
        // For gcc, a preprocessed file is past the phases that deal with lines.
        let has_phases = is_source || self.compiler.executable.as_deref().is_some_and(is_clang);
        // Whether the latest standards have trigraphs depends on the version of the compiler.
        let asks_compiler = is_source
            && self.compiler.standard.as_ref().is_some_and(|it| !it.starts_with("gnu"))
            && lines::has_trigraph(&text);
        let has_trigraphs = has_phases && self.compiler.has_trigraphs();
        let text = lines::translated(
            text,
            Phases {
                has_trigraphs,
                continues_lines: has_phases,
                has_line_comments: !self.compiler.is_iso_c90(),
            },
        );
        let has_options = is_source && !self.compiler.preprocessor.is_empty();
        let is_built = is_source && !self.directory.as_os_str().is_empty();
        let is_preprocessed = match when {
            Preprocess::Auto => {
                has_options || is_built || asks_compiler || c_syntax::needs_preprocessor(&text)
            }
            Preprocess::Always => true,
            Preprocess::Never if has_options => {
                return Err("options such as -I and -D contradict --preprocess never".into());
            }
            Preprocess::Never => false,
        };
        Ok(Text { text, is_preprocessed, ..Text::default() })
    }

    /// The output of the preprocessor for the file followed by `appendix`.
    ///
    /// # Errors
    ///
    /// If the file cannot be read or preprocessed.
    pub fn preprocess_with(&self, appendix: &str) -> Result<String, String> {
        let text = read(&self.path)?;
        // A backslash in the last line must not join the appendix to it.
        let end = if text.trim_end().ends_with('\\') { "\n\n" } else { "\n" };
        let text = [&text, end, appendix].concat();
        let text = self.compiler.run(Mode::Preprocess, &self.path, Some(&text))?;
        Ok(c_syntax::expand_embedded_data(line_directives::resolve_paths(text, &self.directory)))
    }

    /// The output of the preprocessor.
    pub(crate) fn preprocess(
        &self,
        cache: Option<&dyn PreprocessorCache>,
    ) -> Result<String, String> {
        let preprocess = || {
            Ok(line_directives::resolve_paths(
                self.compiler.preprocess(&self.path)?,
                &self.directory,
            ))
        };
        let text = cache.map_or_else(preprocess, |cache| cache.preprocessed(self, &preprocess))?;
        Ok(c_syntax::expand_embedded_data(text))
    }
}
