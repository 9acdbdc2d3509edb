// SPDX-License-Identifier: Apache-2.0
//! `qsort` and `bsearch`, with the comparisons that glibc makes.

use std::cmp::Ordering;

use cfa_vm::Address;

use crate::call::{Call, Outcome};
use crate::library::{Definition, function};

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("qsort qsort_r", |call| {
        let [array, count, size, comparator, context] = call.arguments();
        call.sort(array, count, size, comparator, context).map(|()| 0)
    }),
    function("bsearch", bsearch),
];

impl Call<'_> {
    /// Sorts an array. The comparator gets `context` as its third argument.
    pub(crate) fn sort(
        &mut self,
        array: Address,
        count: u64,
        size: u64,
        comparator: Address,
        context: u64,
    ) -> Outcome<()> {
        if count < 2 || size == 0 {
            return Ok(());
        }
        // For an observer, this initialises the elements, whose padding may be moved freely.
        self.machine.memory.bytes_mut(array, count.saturating_mul(size))?;
        let elements = Vec::from_iter((0..count).map(|position| array + position * size));
        let mut sorted = Vec::new();
        for element in self.merge_sort(&elements, comparator, context)? {
            sorted.extend_from_slice(self.machine.memory.read(element, size)?);
        }
        Ok(self.machine.memory.write(array, &sorted)?)
    }

    /// Sorts the addresses `elements` by calling the program's `comparator` on them. Unlike Rust's
    /// sorts, this one tolerates a comparator that is not a total order.
    fn merge_sort(
        &mut self,
        elements: &[Address],
        comparator: Address,
        context: u64,
    ) -> Outcome<Vec<Address>> {
        if elements.len() < 2 {
            return Ok(elements.to_vec());
        }
        let (left, right) = elements.split_at(elements.len() / 2);
        let (left, right) = (
            self.merge_sort(left, comparator, context)?,
            self.merge_sort(right, comparator, context)?,
        );
        let (mut left, mut right, mut merged) =
            (&left[..], &right[..], Vec::with_capacity(elements.len()));
        while let (&[one, ..], &[other, ..]) = (left, right) {
            let is_ordered = self.call_back(comparator, &[one, other, context])? as i32 <= 0;
            merged.extend(if is_ordered { &mut left } else { &mut right }.split_off_first());
        }
        merged.extend(left.iter().chain(right));
        Ok(merged)
    }
}

fn bsearch(call: &mut Call<'_>) -> Outcome {
    let [key, array, count, size, comparator] = call.arguments();
    let (mut low, mut high) = (0, count);
    while low < high {
        let middle = low.midpoint(high);
        let element = array.wrapping_add(middle.wrapping_mul(size));
        match (call.call_back(comparator, &[key, element])? as i32).cmp(&0) {
            Ordering::Less => high = middle,
            Ordering::Greater => low = middle + 1,
            Ordering::Equal => return Ok(element),
        }
    }
    Ok(0)
}
