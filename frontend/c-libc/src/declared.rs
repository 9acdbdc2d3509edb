// SPDX-License-Identifier: Apache-2.0
//! The types that models take from the program, because their layout depends on its headers.
//!
//! A structure is declared for the models with one member for each of its scalars, at the program's
//! offsets. Pointers become `char *`, and a nested member such as `st_mtim.tv_sec` gets a flat name.

use std::fmt::Write;

use c_sema::SemanticModel;
use c_sema::layout::{Leaf, leaves, size_align};
use c_sema::model::Tag;
use c_sema::types::Type;
use cfa::IntTy;

/// The tags of the structures, each with its members that are pointers.
pub(crate) const STRUCTURES: [(&str, &[&str]); 5] = [
    ("stat", &[]),
    ("timeval", &[]),
    ("pollfd", &[]),
    ("in_addr", &[]),
    ("option", &[".name", ".flag"]),
];

/// The names of the integer types.
pub(crate) const TYPEDEFS: [&str; 2] = ["off_t", "time_t"];

/// The tags and typedef names whose definitions the models take from the program.
pub fn imported_types() -> impl Iterator<Item = &'static str> {
    STRUCTURES.into_iter().map(|(tag, _)| tag).chain(TYPEDEFS)
}

/// The most scalars of a structure.
const MAX_SCALARS: usize = 64;

/// The C text for a structure of the program.
pub(crate) struct Structure {
    /// Its definition, in one line.
    pub(crate) definition: String,
    /// The function `__fill_TAG`, which stores an input in each member.
    pub(crate) filler: String,
}

/// The name of an integer type in a model.
pub(crate) fn integer_name(ty: IntTy) -> String {
    format!("{}int{}_t", if ty.signed { "" } else { "u" }, ty.bits)
}

/// The integer type of a typedef name, by default `long`; `None` if the files disagree.
pub(crate) fn integer(model: &SemanticModel<'_>, typedef: &str) -> Option<IntTy> {
    let machine = model.machine();
    let mut types = model.typedefs(typedef).map(|ty| ty.storage(machine));
    let first = types.next().unwrap_or(Some(IntTy { bits: machine.long_bits, signed: true }));
    if types.all(|other| other == first) { first } else { None }
}

/// The structure with a tag; `None` if no file defines it, or if two disagree.
pub(crate) fn structure(
    model: &SemanticModel<'_>,
    tag: &str,
    pointers: &[&str],
) -> Option<Structure> {
    let (records, machine) = (model.records(), model.machine());
    let mut defined = model.tags(tag).filter_map(|declared| {
        let &Tag::Record(index) = declared else { return None };
        let (size, _) = size_align(&Type::Record(index), records, machine)?;
        let scalars = leaves(&Type::Record(index), records, machine, MAX_SCALARS);
        Some(scalars.map(|scalars| flattened(tag, pointers, size, &scalars)))
    });
    let first = defined.next()??;
    defined
        .all(|other| other.is_some_and(|other| other.definition == first.definition))
        .then_some(first)
}

fn flattened(tag: &str, pointers: &[&str], size: u64, scalars: &[Leaf]) -> Structure {
    let mut definition = format!("struct {tag} {{");
    let mut filler = format!("void __fill_{tag}(struct {tag} *to) {{\n");
    let mut end = 0;
    for Leaf { offset, ty, path, .. } in scalars {
        if *offset > end {
            let _ = write!(definition, " char __gap{end}[{}];", offset - end);
        }
        end = offset + u64::from(ty.bits / 8);
        let name = path.trim_start_matches('.').replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let is_pointer = pointers.contains(&path.as_str());
        let type_name = if is_pointer { "char *".to_owned() } else { integer_name(*ty) };
        let _ = write!(definition, " {type_name} {name};");
        let suffix = format!("{}{}", if ty.signed { "s" } else { "u" }, ty.bits);
        let _ = writeln!(filler, "  {type_name} {name} = __VERIFIER_nondet_{suffix}();");
        if name.ends_with("nsec") {
            let _ = writeln!(filler, "  if ({name} < 0 || {name} > 999999999) {name} = 0;");
        }
        let _ = writeln!(filler, "  to->{name} = {name};");
    }
    if size > end {
        let _ = write!(definition, " char __gap{end}[{}];", size - end);
    }
    Structure { definition: definition + " };\n", filler: filler + "}" }
}
