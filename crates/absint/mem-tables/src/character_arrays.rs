// SPDX-License-Identifier: Apache-2.0
//! The arrays of characters within objects, according to their types.
//!
//! An allocated object has no declared type, so it is taken for a structure of its size. The result only
//! tells where to look for the end of a string.

use cfa::types::{RecordId, Type};
use cfa::{CheckedModule, Module, ObjectId};
use rustc_hash::{FxHashMap, FxHashSet};

/// An array of characters in an object, such as `name` in `struct { int id; char name[32]; } users[8]`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CharacterArray {
    /// The offset of its first instance, here 4.
    pub offset: i64,
    /// Its length, here 32.
    pub length: i64,
    /// The distance between its instances, here 36; 0 if there is only one.
    pub stride: i64,
    /// The number of its instances, here 8.
    pub count: i64,
}

/// The [`CharacterArray`]s of all declared objects and structures.
#[derive(Default)]
pub struct CharacterArrays {
    of_objects: FxHashMap<ObjectId, Vec<CharacterArray>>,
    by_size: FxHashMap<u64, Vec<CharacterArray>>,
    arrays_of_pointers: FxHashSet<ObjectId>,
}

/// The most arrays that are listed for one type.
const MAX_ARRAYS: usize = 256;

impl CharacterArrays {
    pub(crate) fn new(checked: &CheckedModule) -> Self {
        let (module, mut all) = (&checked.module, Self::default());
        let mut known = FxHashMap::default();
        for declaration in &checked.declarations {
            if let Some(object) = declaration.object
                && declaration.ty.is_transparent()
            {
                all.of_objects.insert(object, arrays_of(module, &declaration.ty, &mut known));
                if declaration.ty.element().is_some_and(Type::is_pointer) {
                    all.arrays_of_pointers.insert(object);
                }
            }
        }
        for record in (0..module.records.len()).map(RecordId) {
            let Some(size) = module.record(record).size else { continue };
            let listed = all.by_size.entry(size).or_default();
            for array in arrays_of_record(module, record, &mut known) {
                if !listed.contains(&array) {
                    listed.push(array);
                }
            }
        }
        all
    }

    /// Whether a declared object is an array of pointers, which a null pointer may end.
    pub fn is_array_of_pointers(&self, object: ObjectId) -> bool {
        self.arrays_of_pointers.contains(&object)
    }

    /// The arrays in a declared object.
    pub fn of_object(&self, object: ObjectId) -> &[CharacterArray] {
        self.of_objects.get(&object).map_or(&[], Vec::as_slice)
    }

    /// The arrays in all structures of `size` bytes.
    pub fn of_structures(&self, size: u64) -> &[CharacterArray] {
        self.by_size.get(&size).map_or(&[], Vec::as_slice)
    }
}

/// The arrays in an object of type `ty`, except those that are repeated in two dimensions.
fn arrays_of(
    module: &Module,
    ty: &Type,
    known: &mut FxHashMap<RecordId, Vec<CharacterArray>>,
) -> Vec<CharacterArray> {
    if let Some(record) = ty.record() {
        return arrays_of_record(module, record.id, known);
    }
    let (Some(element), Some(length @ 2..)) = (ty.element(), ty.length()) else {
        return Vec::new();
    };
    let (Some(size), length) = (module.size_of(element), length as i64) else {
        return Vec::new();
    };
    if size == 1 {
        return vec![CharacterArray { offset: 0, length, stride: 0, count: 1 }];
    }
    let single = arrays_of(module, element, known).into_iter().filter(|it| it.count == 1);
    single.map(|array| CharacterArray { stride: size as i64, count: length, ..array }).collect()
}

/// Like [`arrays_of`], for a structure or union. `known` has the results so far.
fn arrays_of_record(
    module: &Module,
    record: RecordId,
    known: &mut FxHashMap<RecordId, Vec<CharacterArray>>,
) -> Vec<CharacterArray> {
    if let Some(arrays) = known.get(&record) {
        return arrays.clone();
    }
    let mut arrays = Vec::new();
    for member in &module.record(record).members {
        let Some(offset) = member.offset else { continue };
        let moved = |it: CharacterArray| CharacterArray { offset: it.offset + offset as i64, ..it };
        arrays.extend(arrays_of(module, &member.ty, known).into_iter().map(moved));
    }
    arrays.truncate(MAX_ARRAYS);
    known.insert(record, arrays.clone());
    arrays
}
