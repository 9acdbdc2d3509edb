// SPDX-License-Identifier: Apache-2.0
//! Precision and soundness tests of loop summaries.

mod mixed;
mod multidimensional;
mod proofs;
mod random;

use std::sync::Arc;

use algo_recurrences::Summaries;
use cfa::{Options, Property, Source};
use cfa_c::load;
use cpa_core::{Cx, Engine, Verdict};

/// Whether summaries prove that `reach_error` is not called.
fn proved(text: &str) -> bool {
    proved_within(&mut Cx::unlimited(), text)
}

fn proved_within(cx: &mut Cx, text: &str) -> bool {
    let source = Source { name: "t.c".into(), text: text.into() };
    let program =
        load(&[source], &Options::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let targets = program.targets(&Property::default_errors());
    let mut summaries = Summaries::new(Arc::new(program), targets);
    match summaries.run(cx).verdict() {
        Verdict::True => true,
        Verdict::Unknown(_) => false,
        Verdict::False(_) => panic!("summaries refute nothing"),
    }
}
