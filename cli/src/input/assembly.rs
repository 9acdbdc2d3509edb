// SPDX-License-Identifier: Apache-2.0
//! The files of a program that are in assembly. Their code is not analysed, but one may have the vector table.

use std::path::Path;

use board::VectorTable;
use itertools::Itertools;

use super::{Remarks, Unit};

/// Whether a file has a name that compilers take for one of assembly.
pub(super) fn is_assembly(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ["s", "S", "sx"].iter().any(|known| ending == *known))
}

/// The vector table of a Cortex-M, if exactly one of some files has one.
pub(super) fn vector_table(units: &[Unit], remarks: &mut Remarks) -> Option<VectorTable> {
    let (mut files, mut objects) = (Vec::new(), Vec::new());
    for unit in units {
        let file = unit.path.display();
        match unit.compiler.assemble(&unit.path) {
            Ok(object) => {
                files.push(file);
                objects.push(object);
            }
            Err(error) => {
                remarks.notes.insert(format!("{file} is not searched for a vector table: {error}"));
            }
        }
    }
    let with_table = |(index, file)| Some((file, board::startup::parse(&objects, index)?));
    let found = Vec::from_iter(files.into_iter().enumerate().filter_map(with_table));
    if !found.iter().map(|(_, table)| table).all_equal() {
        let files = found.iter().map(|(file, _)| file).join(", ");
        remarks
            .notes
            .insert(format!("the vector tables in {files} differ; name the file of the program"));
        return None;
    }
    let (file, table) = found.into_iter().next()?;
    remarks
        .assumptions
        .insert(format!("the vector table and the reset handler are those in {file}"));
    Some(table)
}
