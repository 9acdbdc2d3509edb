// SPDX-License-Identifier: Apache-2.0
//! Translation validation of emitted C with the system's compiler.
//!
//! The reference form (see [`Emitter::preprocessed`]) must compile, and the text that is written
//! must preprocess to the same tokens. That one comparison covers macro capture, `__LINE__`,
//! `__COUNTER__`, `_Pragma`, and headers that are not found from the destination.

use std::path::Path;

use c_build::Mode;
use c_load::Input;
use loopabs::{Emitter, same_tokens};

/// Where an emitted text will be compiled.
#[derive(Clone, Copy)]
pub(super) enum Destination<'a> {
    /// In place of the original, as the result of a patch.
    InPlace,
    File(&'a Path),
}

/// The C code of a file with abstracted loops, after it has passed validation.
pub(super) struct Emitted {
    pub(super) text: String,
    /// The emitted code in preprocessed form. The text that is written must preprocess to the same
    /// tokens.
    pub(super) preprocessed: String,
    /// Remarks for the user.
    pub(super) notes: Vec<String>,
}

/// A translation unit.
pub(super) struct Unit<'a> {
    /// What the front end read.
    pub(super) source: &'a cfa::Source,
    /// The file as the user wrote it.
    pub(super) original: &'a str,
    pub(super) input: &'a Input,
    /// The position of the unit among the input files.
    pub(super) index: usize,
}

impl Unit<'_> {
    /// Emits the unit in the valid form that is closest to the user's file. The error says why no
    /// form is valid.
    pub(super) fn emit(
        &self,
        emitter: &Emitter<'_>,
        to: Destination<'_>,
    ) -> Result<Emitted, String> {
        let preprocessed = emitter.preprocessed().map_err(|error| error.to_string())?;
        let path = match to {
            Destination::InPlace => &plain_text::to_path(&self.source.name),
            Destination::File(path) => path,
        };
        let compiler = |mode, text: &str| {
            let result = self.input.units[self.index].compiler.run(mode, path, Some(text));
            // The location would refer to a text that the user does not see.
            result.map_err(|line| {
                line.split_once("error: ").map_or(&*line, |(_, rest)| rest).to_owned()
            })
        };
        let mut notes = emitter.notes();
        if !emitter.keeps_loops()
            && let Err(error) = compiler(Mode::CheckSyntax, &preprocessed)
        {
            match compiler(Mode::CheckSyntax, &self.source.text) {
                Ok(_) => return Err(format!("the replacement does not compile: {error}")),
                Err(error) => {
                    notes.push(format!("neither it nor the original could be compiled: {error}"))
                }
            }
        }
        if self.source.text == self.original {
            return Ok(Emitted { text: emitter.preprocessed_with_header(), preprocessed, notes });
        }
        let is_valid = |text: &String| {
            let Ok(read) = compiler(Mode::Preprocess, text) else { return false };
            if same_tokens(&read, &preprocessed) {
                return true;
            }
            let mut sources = self.input.sources.clone();
            sources[self.index] = cfa::Source { name: self.source.name.clone(), text: read };
            let printed = self.input.printed(&sources, &self.input.options);
            printed.is_ok_and(|(sources, _)| same_tokens(&sources[self.index].text, &preprocessed))
        };
        let obstacle = "macros or directives prevent an equivalent edit of the source file";
        let text = match emitter.candidates(self.original).into_iter().find(is_valid) {
            Some(text) => text,
            None if matches!(to, Destination::File(_)) && is_valid(&preprocessed) => {
                notes.push(format!("written in preprocessed form, because {obstacle}"));
                emitter.preprocessed_with_header()
            }
            None => return Err(obstacle.to_owned()),
        };
        Ok(Emitted { text, preprocessed, notes })
    }
}
