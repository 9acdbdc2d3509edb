// SPDX-License-Identifier: Apache-2.0
//! The analyses of a whole program's syntax on which the lowering relies.
//!
//! They do not depend on where variables are stored, so a program that is [lowered again](super::lower) keeps them.

use std::cell::OnceCell;
use std::rc::Rc;

use c_bounds::Flows;
use c_libc::{FormatFlow, Obstacks, ProgramFacts};
use c_sema::{FunctionCasts, Preanalysis};
use c_spec::Specifications;
use cfa::Options;

use super::Units;
use crate::LoadError;
use crate::ast::{Ast, ExprRef};

/// What a module is made for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Proof,
    Execution,
}

/// The results of the analyses, which the lowerings of one program share.
pub(crate) struct SourceFacts<'a> {
    pub(super) specifications: Rc<Specifications>,
    pub(super) preanalysis: Rc<Preanalysis<'a>>,
    pub(super) function_casts: Rc<FunctionCasts<'a>>,
    pub(super) formats: Rc<FormatFlow<'a>>,
    pub(super) use_of_library: ProgramFacts,
    pub(super) obstacks: Rc<Obstacks>,
    /// Where pointers into member arrays flow. The first lowering that needs to know finds out.
    pub(super) member_flows: OnceCell<Rc<Flows>>,
}

impl<'a> SourceFacts<'a> {
    /// Analyses the `units`. Fails if semantic analysis has found an error in one of them.
    pub(crate) fn new(
        Units { sources, asts, symbols, model, library }: Units<'a>,
        options: &'a Options,
        purpose: Purpose,
    ) -> Result<Self, LoadError> {
        for (file, ast) in asts.iter().enumerate() {
            if let Some(error) = model.unit(file, ast).error() {
                return Err(error.clone().locate(&sources[file], options.line_markers));
            }
        }
        let specifications = Rc::new(c_libc::specifications(options)?);
        // Frame conditions are checked for writes to memory, so then `scanf` assigns no variable directly.
        // Neither does that of the concrete library.
        let places_read = if options.has_frames || purpose == Purpose::Execution {
            |_: &Ast<'_>, _: &str, _: &[ExprRef]| Vec::new()
        } else {
            c_libc::places_read
        };
        Ok(Self {
            preanalysis: Preanalysis::new(asts, symbols, options, places_read).into(),
            function_casts: FunctionCasts::new(&asts[..library], model).into(),
            formats: FormatFlow::new(&asts[..library], symbols, model).into(),
            use_of_library: ProgramFacts::new(asts, &specifications),
            obstacks: Obstacks::new(&asts[..library], model).into(),
            member_flows: OnceCell::new(),
            specifications,
        })
    }
}
