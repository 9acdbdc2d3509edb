// SPDX-License-Identifier: Apache-2.0
//! A points-to analysis ahead of the other passes, which tells what each edge accesses.

use cfa::{Module, Options};
use cfa_analysis::memory::{self, Survey};

use crate::{Annotations, NeedsExternalsInMemory, copies, regions, stubs};

/// Computes what each edge of `original` accesses, for passes that run before the real points-to
/// analysis. Runs the passes `copies`, `points_to`, `stubs` and `regions` on a copy of the module.
pub(crate) fn survey(
    original: &Module,
    annotations: &Annotations,
    options: &Options,
) -> Result<Survey, NeedsExternalsInMemory> {
    let mut module = original.clone();
    let expansions = copies::expand_units(&mut module);
    let partition = memory::regions(&module, &annotations.environment(options))
        .ok_or(NeedsExternalsInMemory)?;
    stubs::define(&mut module, &annotations.stubs, annotations.frame_state(), &partition);
    regions::assign(&mut module, &partition);
    Ok(Survey::new(original, module, partition, expansions))
}
