// SPDX-License-Identifier: Apache-2.0
//! Registers shape analysis with symbolic memory graphs.

use cpa_shape::{ShapeCpa, ShapeOptions};

use super::Assembly;
use crate::{Error, Task};

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    let Task { program, config, .. } = task;
    let options = ShapeOptions {
        holes: config.shape_holes,
        coarse: config.shape_coarse as usize,
        ..ShapeOptions::default()
    };
    assembly.composite.add(ShapeCpa::new(program.clone(), options));
    Ok(())
}
