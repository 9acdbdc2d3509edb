// SPDX-License-Identifier: Apache-2.0
//! The files of a program that are in assembly. Their code is not analysed, but one may have the vector table.

use std::path::Path;

use board::VectorTable;
use file_io::shown;
use itertools::Itertools;

use crate::{Remarks, Settings, Unit};

/// Whether a file has a name that compilers take for one of assembly.
pub(crate) fn is_assembly(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ["s", "S", "sx"].iter().any(|known| ending == *known))
}

/// The vector table of the linked image, or else what can be learned about the table by assembling
/// the assembly files `units`.
pub(crate) fn vector_table(
    settings: &Settings<'_>,
    units: &[Unit],
    remarks: &mut Remarks,
) -> VectorTable {
    let (mut files, mut objects, mut unread) = (Vec::new(), Vec::new(), None);
    for unit in units {
        let file = shown(&unit.path);
        match unit.compiler.assemble(&unit.path) {
            Ok(object) => {
                files.push(file);
                objects.push(object);
            }
            Err(error) => {
                remarks.notes.insert(format!("{file} is not searched for a vector table: {error}"));
                unread.get_or_insert(file);
            }
        }
    }
    let with_table = |(index, file)| Some((file, board::startup::parse(&objects, index)?));
    let found = Vec::from_iter(files.into_iter().enumerate().filter_map(with_table));
    if let Some(linked) = settings.linked_table {
        let mut table = linked.clone();
        if let [(_, own)] = &found[..] {
            // Unlike the image, the file tells an object from the section that begins with it.
            if own.reset == table.reset {
                table.start.suspected_objects.clear();
            }
            let mut start = own.start.clone();
            start
                .names
                .retain(|it| Some(it) != own.reset.as_ref() && !table.start.names.contains(it));
            table.start.add(&start);
        }
        return table;
    }
    let mut table = match &found[..] {
        [(file, table), others @ ..] if others.iter().all(|(_, other)| other == table) => {
            let text = format!("the vector table and the reset handler are those in {file}");
            remarks.assumptions.insert(text);
            table.clone()
        }
        [] => board::startup::without_table(&objects),
        _ => {
            let files = found.iter().map(|(file, _)| file).join(", ");
            let text = format!("the vector tables in {files} differ; name the file of the program");
            remarks.notes.insert(text);
            board::startup::without_table(&objects)
        }
    };
    if table.reset.is_none() {
        table.unread = unread;
    }
    table.handlers.retain(|it| it.irq.is_some() || !c_libc::names::is_function(&it.name));
    table
}

/// Adds to `remarks` the assumption that the assembly files `paths`, which the command line names,
/// add no constructor and override no definition. Fails if one of the files cannot be read.
pub(crate) fn note_named<'p>(
    paths: impl IntoIterator<Item = &'p Path>,
    remarks: &mut Remarks,
) -> Result<(), String> {
    for path in paths {
        crate::read(path)?;
        remarks.assumptions.insert(format!(
            "{}, whose assembly is not analysed, adds no constructor and overrides no definition",
            shown(path)
        ));
    }
    Ok(())
}

/// The functions that the hardware or the start-up code calls if the program defines them.
pub(crate) fn vectors<'a>(
    settings: &Settings<'a>,
    table: &'a VectorTable,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let described = settings.device.into_iter().flat_map(|device| &device.handlers);
    let core = settings
        .device
        .into_iter()
        .flat_map(|_| board::CORE_HANDLERS.iter())
        .map(|(name, _)| *name);
    let startup = table.routines.values().chain([&table.start]).flat_map(|it| &it.names);
    let startup = startup.map(String::as_str).filter(|&name| name != "main");
    let startup = startup.chain([cfa::firmware::SYSTEM_INIT]);
    table.handlers.iter().chain(described).map(|handler| &*handler.name).chain(core).chain(startup)
}
