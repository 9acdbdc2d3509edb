// SPDX-License-Identifier: Apache-2.0
//! A copy of the program with inserted statements.

use c_candidates::Site;
use c_load::Entry;
use c_syntax::edit::{self, Edit};
use c_syntax::lazy_parsing::Skipped;
use cfa::{Source, Span};
use cfa_c::link::Kept;
use cfa_c::{Executable, Loaded};

use crate::Failure;
use crate::session::Session;

/// Parsing and lowering a variant, for each operation of its module.
const LOADED_OPERATION_COST: steps::Cost = steps::Cost::new(20_000);

pub(super) struct Variant {
    pub(super) loaded: Loaded,
    pub(super) executable: Option<std::sync::Arc<Executable>>,
    /// The insertions into each source, in ascending order.
    edits: Vec<Vec<Edit>>,
}

impl Variant {
    /// Loads the program of `session` with some statements at each site. If `is_tested`, it is
    /// also lowered for concrete execution.
    pub(super) fn load(
        session: &Session,
        insertions: &[(Site, String)],
        is_tested: bool,
    ) -> Result<Self, Failure> {
        let Session { input, request, .. } = session;
        let (mut sources, mut unused, mut edits) = (Vec::new(), Vec::new(), Vec::new());
        for (file, source) in input.sources.iter().enumerate() {
            let own = insertions.iter().filter(|(site, _)| site.statement.file as usize == file);
            let own = edit::wrapping(&Vec::from_iter(own.map(|(site, code)| site.inserting(code))));
            let skipped = input.unused.get(file).into_iter().flat_map(|it| &it.declarations);
            let skipped = skipped.map(|&(start, end)| (moved(start, &own), moved(end, &own)));
            unused.push(Skipped::new(skipped.collect()));
            sources.push(Source {
                name: source.name.clone(),
                text: edit::applied(&source.text, own.clone()),
            });
            edits.push(own);
        }
        let lowered =
            input.with_trees(&sources, &unused, &input.options, Kept::Reachable, |parsed| {
                Entry::new(input, parsed, request.entry_options())?.load(
                    Kept::Reachable,
                    is_tested,
                    |_| true,
                )
            })?;
        let (loaded, executable) = lowered.expect("loading was told to proceed");
        steps::charge(LOADED_OPERATION_COST, loaded.checked().flow.size());
        Ok(Self { loaded, executable, edits })
    }

    /// The offset in the original source at which `span` starts; `None` for inserted code.
    pub(super) fn original_start(&self, span: Span) -> Option<u32> {
        let mut offset = span.start as usize;
        for Edit { at, text, .. } in self.edits.get(span.file as usize).into_iter().flatten() {
            if offset < *at {
                break;
            }
            offset = offset.checked_sub(text.len()).filter(|offset| offset >= at)?;
        }
        Some(offset as u32)
    }
}

/// Where the byte at `offset` lies after some insertions.
fn moved(offset: u32, insertions: &[Edit]) -> u32 {
    let earlier = insertions.iter().filter(|edit| edit.at <= offset as usize);
    offset + earlier.map(|edit| edit.text.len() as u32).sum::<u32>()
}
