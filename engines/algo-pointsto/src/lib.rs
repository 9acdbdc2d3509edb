// SPDX-License-Identifier: Apache-2.0
//! Proves run-time checks by a points-to and range analysis that ends on programs of any size.
//!
//! It is the *floor* of abstract interpretation: it runs before the passes of the memory domain, and
//! its proofs stay if those do not end. Local variables are flow-sensitive. Memory is field-sensitive
//! and flow-insensitive (Andersen, 1994; Pearce, Kelly and Hankin, 2007). There are no relations
//! between numbers, and no strings.
//!
//! ```
//! use std::sync::Arc;
//!
//! use algo_absint::{Floor, blocks::Functions};
//! use cpa_core::domain::Cfg;
//!
//! let text = "void *malloc(unsigned long); int more(void);
//!     struct node { struct node *next; int kind; } *head;
//!     int counts[4];
//!     int main(void) {
//!       for (struct node *new; more() && (new = malloc(sizeof *new)); head = new)
//!         new->next = head, new->kind = more() & 3;
//!       for (struct node *node = head; node; node = node->next) counts[node->kind] = 1;
//!     }";
//! let faults = cfa::Property::of(&cfa::Category::DEFAULT).faults;
//! let source = cfa::Source { name: "list.c".into(), text: text.into() };
//! let loaded = cfa_c::load_module(&[source], &cfa::Options { faults, ..Default::default() })?;
//!
//! let tables = Arc::new(mem_tables::Tables::new(loaded.checked()));
//! let floor = algo_pointsto::PointsTo::new(loaded.checked(), tables).expect("memory is checked");
//! let functions = Functions::new(Cfg::Module(Arc::clone(loaded.checked())));
//! let survey = floor.survey(&cpa_core::Cx::unlimited(), &functions).expect("it ends");
//! assert!(survey.alarms().is_empty());
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `offsets`, `classes`, `targets`, `values` | abstract values |
//! | `state` | what is known at a point |
//! | `memory` | the values of fields; the objects that wild pointers may reach |
//! | `solver`, `units`, `calls`, `effects` | the fixpoint; calling contexts; what calls change |
//! | `transfer`, `expressions`, `conditions`, `accesses`, `blocks`, `lifetimes`, `initialisation` | the meaning of operations |
//! | `concurrency` | threads and handlers |
//! | `checks`, `estimates` | alarms; the values for the memory domain |
//! | `syntax` | variables with a special role |

mod accesses;
mod blocks;
mod calls;
mod checks;
mod classes;
mod concurrency;
mod conditions;
mod effects;
mod estimates;
mod expressions;
mod initialisation;
mod lifetimes;
mod memory;
mod offsets;
mod solver;
mod state;
mod syntax;
mod targets;
mod transfer;
mod units;
mod values;

use std::sync::Arc;

use algo_absint::blocks::Functions;
use algo_absint::{Floor, Survey};
use cfa::{CheckedModule, Fault};
use cpa_core::{Cx, Stop};
use mem_tables::Tables;

use crate::solver::Solver;

/// An operation of the points-to analysis.
const POINTS_TO_OPERATION_COST: steps::Cost = steps::Cost::new(200);
/// A visit of a target or a field by the points-to analysis.
const POINTS_TO_TARGET_COST: steps::Cost = steps::Cost::new(60);

/// The faults at which the analysis takes an execution to end.
const FATAL_FAULTS: [Fault; 9] = [
    Fault::NullDereference,
    Fault::InvalidPointer,
    Fault::OutOfBoundsRead,
    Fault::OutOfBoundsWrite,
    Fault::UseAfterFree,
    Fault::UseAfterScope,
    Fault::WriteToConstant,
    Fault::InvalidFree,
    Fault::DoubleFree,
];

/// The points-to and range analysis of one module.
pub struct PointsTo {
    tables: Arc<Tables>,
}

impl PointsTo {
    /// The analysis of `checked`, whose static properties are `tables`. `None` unless all accesses
    /// and calls of `free` are checked.
    pub fn new(checked: &CheckedModule, tables: Arc<Tables>) -> Option<Self> {
        let is_supported = FATAL_FAULTS.iter().all(|fault| checked.options.faults.contains(fault));
        is_supported.then_some(Self { tables })
    }
}

impl Floor for PointsTo {
    fn survey(&self, cx: &Cx, functions: &Functions) -> Result<Survey, Stop> {
        let mut solver = Solver::new(cx, functions, &self.tables);
        solver.solve()?;
        solver.survey.estimates = solver.estimates();
        Ok(solver.survey)
    }

    fn decides(&self, fault: Fault) -> bool {
        !fault.is_leak()
            && !matches!(fault, Fault::DataRace | Fault::Deadlock)
            && (self.tables.threads.is_none() || cfa::threads::is_checked(fault))
    }
}
