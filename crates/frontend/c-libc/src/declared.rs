// SPDX-License-Identifier: Apache-2.0
//! The types that models take from the program, because their layout depends on its headers.
//!
//! A structure is declared for the models with one member for each of its scalars, at the program's
//! offsets. Pointers become `char *`, and a nested member such as `st_mtim.tv_sec` gets a flat name.

use std::fmt::Write;

use c_sema::layout::{Leaf, leaves, size_align};
use c_sema::types::Type;
use c_sema::{SemanticModel, Tag};
use cfa::IntTy;

/// A library structure whose layout the C models take from the program's headers, with the members
/// that the models require.
pub(crate) struct Imported {
    pub(crate) tag: &'static str,
    /// Integer members that not every definition has under that name.
    integers: &'static [&'static str],
    pointers: &'static [&'static str],
    /// The name of the `char` array member, if any, that is kept as an array and not flattened into
    /// scalars.
    text: Option<&'static str>,
}

impl Imported {
    const fn new(tag: &'static str) -> Self {
        Self { tag, integers: &[], pointers: &[], text: None }
    }
}

/// The structures whose definitions the C models take from the program.
pub(crate) const STRUCTURES: [Imported; 14] = [
    Imported::new("stat"),
    Imported::new("pollfd"),
    Imported::new("in_addr"),
    Imported::new("termios"),
    Imported { integers: &["tv_sec", "tv_usec"], ..Imported::new("timeval") },
    Imported { integers: &["tv_sec", "tv_nsec"], ..Imported::new("timespec") },
    Imported { pointers: &["name", "flag"], ..Imported::new("option") },
    Imported { integers: &["tm_gmtoff"], pointers: &["tm_zone"], ..Imported::new("tm") },
    Imported { text: Some("d_name"), ..Imported::new("dirent") },
    Imported { text: Some("d_name"), ..Imported::new("dirent64") },
    Imported {
        integers: &["pw_uid", "pw_gid"],
        pointers: &["pw_name", "pw_passwd", "pw_gecos", "pw_dir", "pw_shell"],
        ..Imported::new("passwd")
    },
    Imported {
        integers: &["gr_gid"],
        pointers: &["gr_name", "gr_passwd", "gr_mem"],
        ..Imported::new("group")
    },
    Imported {
        integers: &["ai_flags", "ai_family", "ai_socktype", "ai_protocol", "ai_addrlen"],
        pointers: &["ai_addr", "ai_canonname", "ai_next"],
        ..Imported::new("addrinfo")
    },
    Imported {
        integers: &["avail_in", "total_in", "avail_out", "total_out", "data_type", "adler"],
        pointers: &["next_in", "next_out", "msg", "state", "zalloc", "zfree", "opaque"],
        ..Imported::new("z_stream_s")
    },
];

/// The integer typedefs whose definitions the C models take from the program.
pub(crate) const TYPEDEFS: [&str; 2] = ["off_t", "time_t"];

/// The tags and typedef names whose definitions the models take from the program.
pub(crate) fn imported_types() -> impl Iterator<Item = &'static str> {
    STRUCTURES.into_iter().map(|imported| imported.tag).chain(TYPEDEFS)
}

/// The maximum number of scalar leaves in an imported structure; `struct dirent` has 260.
const MAX_SCALARS: usize = 300;

/// Generated C code that gives the models a flattened version of one of the program's structures.
pub(crate) struct Structure {
    /// The definition of the structure, in one line.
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

/// Generates the C code for an `imported` structure from the program's definition; `None` if no
/// file defines the structure, a required member is missing, or two files disagree.
pub(crate) fn structure(model: &SemanticModel<'_>, imported: &Imported) -> Option<Structure> {
    let (records, machine) = (model.records(), model.machine());
    let mut defined = model.tags(imported.tag).filter_map(|declared| {
        let &Tag::Record(index) = declared else { return None };
        let (size, _) = size_align(&Type::Record(index), records, machine)?;
        let scalars = leaves(&Type::Record(index), records, machine, MAX_SCALARS);
        Some(scalars.and_then(|scalars| flattened(imported, size, &scalars)))
    });
    let first = defined.next()??;
    defined
        .all(|other| other.is_some_and(|other| other.definition == first.definition))
        .then_some(first)
}

/// The member name in a flattened structure for the leaf at `path`: `.a.b` becomes `a_b`. The name
/// `__tm_zone`, which glibc uses under a strict standard, becomes `tm_zone`.
fn flat_name(path: &str) -> String {
    let path = path.replace(".__tm_", ".tm_");
    path.trim_start_matches('.').replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

fn flattened(imported: &Imported, size: u64, scalars: &[Leaf]) -> Option<Structure> {
    let Imported { tag, integers, pointers, text } = imported;
    let has_member = |name: &&str| scalars.iter().any(|scalar| flat_name(&scalar.path) == *name);
    let is_in_text = |path: &str| text.is_some_and(|text| path.starts_with(&format!(".{text}[")));
    let text_length = scalars.iter().filter(|scalar| is_in_text(&scalar.path)).count() as u64;
    if !integers.iter().chain(*pointers).all(has_member) || text.is_some() && text_length == 0 {
        return None;
    }
    let mut definition = format!("struct {tag} {{");
    let mut filler = format!("void __fill_{tag}(struct {tag} *to) {{\n");
    let mut end = 0;
    for Leaf { offset, ty, path, .. } in scalars {
        if *offset < end {
            continue;
        }
        if *offset > end {
            let _ = write!(definition, " char __gap{end}[{}];", offset - end);
        }
        if let Some(text) = text
            && is_in_text(path)
        {
            let _ = write!(definition, " char {text}[{text_length}];");
            end = offset + text_length;
            continue;
        }
        end = offset + u64::from(ty.bits / 8);
        let name = flat_name(path);
        let is_pointer = pointers.contains(&name.as_str());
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
    Some(Structure { definition: definition + " };\n", filler: filler + "}" })
}
