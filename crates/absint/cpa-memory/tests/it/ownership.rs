// SPDX-License-Identifier: Apache-2.0
//! Initialisation, leaks, alignment and shapes, on the programs in `tests/it/ownership`.
//!
//! Each program is safe. A comment `// MUTANT: old => new` says how to make its line faulty.

use std::path::Path;

use algo_absint::{Analyser, PRECISIONS};
use cfa::{Category, MachineModel, Options, Property, Source};
use cpa_core::domain::Detail;
use cpa_core::{Check, Cx};
use cpa_memory::MemoryDomain;

use crate::PRELUDE;

/// Whether the passes up to "shapes" prove all checks of `text`.
fn is_proved(text: &str) -> bool {
    let optional = [Category::Uninitialized, Category::Leaks, Category::Alignment];
    let property = Property::of(&[&Category::DEFAULT[..], &optional].concat());
    let (machine, faults) = (MachineModel::LP64, property.faults.clone());
    let source = Source { name: "t.c".into(), text: format!("{PRELUDE}{text}") };
    let program =
        cfa_c::load(&[source], &Options { machine, faults, ..Options::default() }).unwrap();
    let mut analyser = Analyser::with_domain(MemoryDomain::of(&program.checked));
    for precision in PRECISIONS {
        analyser.refine(&Cx::unlimited(), precision).unwrap();
        if precision.detail == Detail::Shapes {
            break;
        }
    }
    let (reachable, checks) = (analyser.reachable(), Check::all(&program.checked, &property));
    checks.iter().flat_map(|check| &check.targets).all(|&target| !reachable.reaches(target))
}

#[test]
fn programs_are_proved_and_their_mutants_are_not() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/ownership");
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(is_proved(&text), "{}", path.display());
        for line in text.lines() {
            let Some((code, mutation)) = line.split_once("// MUTANT: ") else { continue };
            let (old, new) = mutation.split_once(" => ").unwrap();
            let mutant = text.replace(line, &code.replace(old, new));
            assert!(!is_proved(&mutant), "{}: {line}", path.display());
        }
    }
}
