// SPDX-License-Identifier: Apache-2.0
//! Generates the driver of a library: a `main` that calls its public functions in any order.
//!
//! For a library with `ring_new`, `ring_put` and `ring_free`, the driver is:
//!
//! ```c
//! int main(void) {
//!   struct ring *ring = ring_new();
//!   if (!ring) return 0;
//!   while (cpa_nondet_bool()) {
//!     char c = cpa_nondet_char();
//!     ring_put(ring, c);
//!   }
//!   ring_free(ring);
//!   return 0;
//! }
//! ```
//!
//! The protocol is a guess, which [`Driver::assumptions`] states. No proof relies on the analyses
//! here, since the driver is verified like any other code. A wrong guess gives a violation that no
//! real caller causes, so a function whose rules are unclear is [left out](Driver::left_out).
//!
//! | Modules | Role |
//! |---|---|
//! | `interface`, `extent`, `conditions` | the public functions; the code behind them; what must hold before a call |
//! | `effects`, `status`, `words` | what a body does; how it reports failure; what a name suggests |
//! | `handles`, `calls`, `arguments`, `callbacks` | the types of objects; what is passed for each parameter |
//! | `protocol`, `description` | constructors, operations and destructors; the same in words |
//! | `writer`, `statements` | the driver as a tree; the tree as C |
//! | `replay` | one execution of the driver as a C program |

mod arguments;
mod callbacks;
mod calls;
mod conditions;
mod description;
mod effects;
mod extent;
mod handles;
mod interface;
mod protocol;
mod replay;
mod statements;
mod status;
mod words;
mod writer;

use std::collections::{BTreeMap, BTreeSet};

pub use replay::Event;

use crate::Trees;
use crate::unit::Unit;

/// The greatest length, size or index that a driver passes, unless the user chooses another.
const DEFAULT_MAX_LENGTH: u32 = 65_535;

/// The start of those [assumptions](Driver::assumptions) that state the order of calls.
pub const PROTOCOL: &str = "protocol: ";

/// Which functions of a library are public.
#[derive(Clone, Copy)]
pub enum Public<'a> {
    /// The functions that are declared in the files whose names satisfy the predicate.
    DeclaredIn(&'a dyn Fn(&str) -> bool),
    /// The functions with external linkage that the units with these indices define.
    ExportedBy(&'a [usize]),
}

/// A public function that the driver does not call.
#[derive(Clone, Debug)]
pub struct LeftOut {
    /// The name of the function.
    pub function: String,
    /// A clause such as "it takes variable arguments".
    pub reason: String,
}

/// A generated driver.
pub struct Driver {
    /// The index of the unit whose source file must precede the driver.
    pub unit: usize,
    /// The headers that must precede the driver too, because that unit does not include them.
    pub headers: Vec<String>,
    /// Phrases that tell the user the protocol and the arguments.
    pub assumptions: Vec<String>,
    /// The public functions that the driver calls.
    pub called: BTreeSet<String>,
    /// The number of lines with code of each public function, and of each function that one may call.
    pub code: BTreeMap<String, usize>,
    /// The public functions that the driver does not call.
    pub left_out: Vec<LeftOut>,
    program: statements::Program,
}

impl Driver {
    /// Guesses the protocol of a library. `max_length` bounds lengths, sizes and indices.
    ///
    /// # Errors
    ///
    /// No function can be called. The error lists all public functions, of which there may be none.
    pub fn generate(
        trees: Trees<'_>,
        public: Public<'_>,
        max_length: Option<u32>,
    ) -> Result<Self, Vec<LeftOut>> {
        let models = Vec::from_iter((0..trees.asts.len()).map(|unit| trees.model(unit)));
        let units = models.iter().zip(trees.asts);
        let units = Vec::from_iter(units.map(|(model, ast)| Unit::new(model.unit(0, ast), trees)));
        let interface = interface::Interface::new(&units, public);
        let protocol = protocol::Protocol::guess(&interface);
        let left_out = [&interface.left_out[..], &protocol.left_out].concat();
        if protocol.calls().next().is_none() {
            return Err(left_out);
        }
        let max_length = max_length.unwrap_or(DEFAULT_MAX_LENGTH);
        let called = BTreeSet::from_iter(protocol.calls().map(|it| it.function.name.to_owned()));
        let public = called.iter().chain(left_out.iter().map(|it| &it.function));
        Ok(Self {
            unit: interface.host,
            headers: interface.missing_headers.clone(),
            assumptions: description::of(&protocol, max_length),
            code: extent::of(trees, public.map(String::as_str).collect()),
            called,
            left_out,
            program: writer::write(&units[interface.host], &protocol, max_length),
        })
    }

    /// The driver as C code that uses `<cpa.h>`.
    pub fn text(&self) -> String {
        self.program.text()
    }

    /// The lines of a C program without choices that does what the driver does, given the `events`
    /// of one execution.
    pub fn replay(&self, events: &[Event]) -> Vec<String> {
        replay::program(&self.program, events)
    }
}
