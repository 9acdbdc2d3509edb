// SPDX-License-Identifier: Apache-2.0
//! The functions of the C library that belong to a scenario: they make its streams, and free what the library returns.

use c_harness::signature::{Meaning, Parameter, Purpose, Signature};
use cfa::IntTy;
use cfa::types::{Kind, Type};

/// The signature of such a function.
pub(crate) fn signature(name: &str) -> Option<Signature> {
    let named = |name: &str, kind: Kind| Type { name: Some(name.into()), ..Type::unnamed(kind) };
    let (file, void) = (named("FILE", Kind::Stream).pointer(), named("void", Kind::Void));
    let mut constant = void.clone();
    constant.qualifiers.constant = true;
    let parameter = |name: &str, ty: &Type, meaning: Meaning, measure: Option<usize>| Parameter {
        name: name.into(),
        ty: ty.clone(),
        meaning,
        measure,
        members: Vec::new(),
    };
    let stream = || parameter("stream", &file, Meaning::Other, None);
    let word = |name: &str| parameter(name, &constant.pointer(), Meaning::Name, None);
    let size = |name: &str| {
        parameter(name, &Type::size(IntTy { bits: 64, signed: false }), Meaning::Size, None)
    };
    let data = |measure: Option<usize>| {
        let meaning = Meaning::Bytes { may_be_string: measure.is_none() };
        parameter("contents", &constant.pointer(), meaning, measure)
    };
    let (parameters, result, purpose) = match name {
        "fopen" => (vec![word("path"), word("mode")], &file, Purpose::Other),
        "fmemopen" => (vec![data(Some(1)), size("size"), word("mode")], &file, Purpose::Other),
        "tmpfile" => (Vec::new(), &file, Purpose::Other),
        "fputs" => (vec![data(None), stream()], &void, Purpose::Other),
        "fwrite" => {
            (vec![data(Some(2)), size("size"), size("count"), stream()], &void, Purpose::Other)
        }
        "fflush" | "rewind" => (vec![stream()], &void, Purpose::Other),
        "fseek" => (vec![stream(), size("offset"), size("whence")], &void, Purpose::Other),
        "fclose" => (vec![stream()], &void, Purpose::CleanUp),
        "free" => (
            vec![parameter("block", &void.pointer(), Meaning::Other, None)],
            &void,
            Purpose::CleanUp,
        ),
        _ => return None,
    };
    let (name, result) = (name.into(), result.clone());
    Some(Signature { unit: 0, offset: 0, name, parameters, result, is_variadic: false, purpose })
}
