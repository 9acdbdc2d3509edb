// SPDX-License-Identifier: Apache-2.0
//! What the user says about how the files of a program are compiled and chosen.

use std::path::PathBuf;

use board::VectorTable;
use board::svd::Device;
use c_sema::Selector;
use c_sema::symbols::Interface;

use crate::Unit;

/// The user's options. Compiler options override those of a compilation database.
pub struct Settings<'a> {
    /// The executable of the compiler.
    pub cc: Option<String>,
    /// The value of `-std`.
    pub std: Option<String>,
    /// The options of the preprocessor, such as `-D` and `-I`, in their order.
    pub preprocessor: &'a [String],
    /// All other compiler options, in gcc's spelling.
    pub flags: Vec<String>,
    /// The target triple.
    pub target: Option<&'a str>,
    /// Whether `--32` is given.
    pub ilp32: bool,
    /// Whether `--64` is given.
    pub lp64: bool,
    /// When the preprocessor runs.
    pub preprocess: Preprocess,
    /// Where the output of the preprocessor is kept between runs.
    pub cache: Option<&'a dyn PreprocessorCache>,
    /// The patterns of the options in a database that are dropped.
    pub ignored_flags: &'a [String],
    /// The files and directories of a database that are not searched.
    pub leave_out: &'a [PathBuf],
    /// The files whose definitions replace those of the program.
    pub stubs: &'a [PathBuf],
    /// The name of the entry function.
    pub entry: &'a str,
    /// The names of the functions, other than the entry function, that the user's options mention.
    pub functions: Vec<&'a str>,
    /// The functions that are removed or replaced, and their replacements.
    pub selectors: Vec<&'a Selector>,
    /// The description of the microcontroller.
    pub device: Option<&'a Device>,
    /// The vector table of the linked image.
    pub linked_table: Option<&'a VectorTable>,
    /// The most cores to use; 0 stands for all.
    pub cores: u32,
    /// The stack size in bytes for the semantic analysis.
    pub stack_size: usize,
}

/// When files are preprocessed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Preprocess {
    /// Files are preprocessed if they have directives, or if options such as `-D` are given.
    Auto,
    /// Every file is preprocessed.
    Always,
    /// No file is preprocessed; each is parsed as it is.
    Never,
}

/// Keeps the output of the preprocessor, and the symbols in it, between runs.
pub trait PreprocessorCache: Sync {
    /// The preprocessed text of `unit`: the cached text if nothing that the preprocessor read has
    /// changed, and otherwise the result of calling `preprocess`.
    ///
    /// # Errors
    ///
    /// If `preprocess` fails.
    fn preprocessed(
        &self,
        unit: &Unit,
        preprocess: &dyn Fn() -> Result<String, String>,
    ) -> Result<String, String>;

    /// The symbols that have been kept for a preprocessed `text` that is read with these `options`.
    fn symbols(&self, text: &str, options: &str) -> Option<Interface>;

    /// Keeps the `symbols` of a `text`.
    fn keep_symbols(&self, text: &str, options: &str, symbols: &Interface);
}
