// SPDX-License-Identifier: Apache-2.0
//! Checks a module between two passes.

use cfa::verify::{InvalidCfa, verify_module};
use cfa::{CopyShape, EdgeId, ObjectOp};
use itertools::Itertools;

use super::{Properties, Property, State};

/// Checks that the module is well formed, and has those of the `properties` that can be checked
/// syntactically. Takes linear time.
pub(super) fn validate(
    State { module, results, .. }: &State<'_>,
    properties: &Properties,
) -> Result<(), InvalidCfa> {
    let regions = properties.contains(Property::Regions).then_some(&results.partition.regions[..]);
    verify_module(module, regions)?;
    let violated = |place: String, property: Property| {
        Err(InvalidCfa { place, problem: format!("{property:?} does not hold") })
    };
    if properties.contains(Property::Addresses) {
        for (lower, upper) in module.objects.iter().tuple_windows() {
            if upper.addr < lower.addr + lower.size.max(1) {
                return violated(upper.name.to_string(), Property::Addresses);
            }
        }
    }
    for (at, edge) in module.graph.edges.iter().enumerate() {
        let contradicted = match edge.op.as_object() {
            Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }) => Property::ExpandedPrefixes,
            Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. }) => Property::ExpandedCopies,
            Some(ObjectOp::StorageLive(object))
                if results.escaping_locals.binary_search(object).is_ok() =>
            {
                Property::DynamicLocals
            }
            _ => continue,
        };
        if properties.contains(contradicted) {
            return violated(EdgeId::new(at).to_string(), contradicted);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use cfa::{Options, Source};

    use super::*;
    use crate::pipeline::{PASSES, Pass, PassResult};

    /// Runs the pipeline on a small fixed program, with `run` in place of the pass `name`.
    fn run_with(name: &str, run: fn(&mut State<'_>) -> PassResult) {
        let text = "struct { int cells[999]; } a, b; int main(void) { a = b; return a.cells[1]; }";
        let (source, options) =
            (Source { name: "a.c".into(), text: text.into() }, Options::default());
        let module = cfa_c::before_passes(&[source], &options).unwrap().module;
        let replace = |&pass: &Pass| if pass.name == name { Pass { run, ..pass } } else { pass };
        let mut state = State::new(module, Default::default(), Default::default(), &options);
        state.run_list(&Vec::from_iter(PASSES.iter().map(replace)), |_, _| {}).unwrap();
    }

    #[test]
    #[should_panic(expected = "the module is invalid after `overflows`")]
    fn names_the_pass_that_breaks_the_graph() {
        run_with("overflows", |state| {
            state.module.graph.edges.extend_from_within(..);
            Ok(())
        });
    }

    #[test]
    #[should_panic(expected = "after `addresses`: b: Addresses does not hold")]
    fn objects_must_be_placed() {
        run_with("addresses", |_| Ok(()));
    }

    #[test]
    #[should_panic(expected = "ExpandedCopies does not hold")]
    fn copies_must_be_expanded() {
        run_with("copies", |_| Ok(()));
    }
}
