// SPDX-License-Identifier: Apache-2.0
//! The permitted crate graph: it is acyclic, domains do not depend on algorithms, and each
//! replaceable third-party library is confined to one crate.

use std::collections::BTreeSet;

use crate::{Finding, manifests::Workspace};

/// Any crate may depend on these.
const FOUNDATIONS: [&str; 2] = ["steps", "plain-text"];

/// Each crate with its permitted dependencies, in topological order. Tests may use any crate.
const ALLOWED: &[(&str, &[&str])] = &[
    ("steps", &[]),
    ("plain-text", &[]),
    ("file-io", &[]),
    ("subprocess", &[]),
    ("numeric", &["steps"]),
    ("houdini", &[]),
    ("candidates", &["numeric"]),
    ("smt", &["numeric", "steps"]),
    ("smt-candidates", &["numeric", "candidates", "smt"]),
    ("sat-circuit", &["numeric", "steps"]),
    ("smt-z3", &["smt", "steps"]),
    ("smt-algebra", &["numeric", "smt"]),
    ("smt-bv", &["smt", "sat-circuit", "smt-z3", "smt-algebra", "steps"]),
    (
        "smt-itp",
        &[
            "numeric",
            "houdini",
            "candidates",
            "smt-candidates",
            "smt",
            "smt-z3",
            "smt-algebra",
            "smt-bv",
            "steps",
        ],
    ),
    ("cfa", &["numeric"]),
    ("cfa-analysis", &["numeric", "cfa"]),
    ("board", &["cfa"]),
    ("cfa-termination", &["cfa", "cfa-analysis", "numeric"]),
    ("cfa-firmware", &["cfa", "cfa-analysis"]),
    ("cfa-flatten", &["cfa", "cfa-analysis"]),
    ("cfa-passes", &["cfa", "cfa-analysis", "cfa-termination", "cfa-firmware", "cfa-flatten"]),
    ("cpa-core", &["numeric", "cfa", "cfa-analysis", "steps"]),
    ("c-syntax", &["cfa"]),
    ("c-spec", &[]),
    ("c-sema", &["cfa", "c-syntax", "c-spec"]),
    ("c-bounds", &["cfa", "c-syntax", "c-sema", "c-spec"]),
    ("c-candidates", &["candidates", "cfa", "c-syntax", "c-sema"]),
    ("c-contracts", &["cfa", "c-syntax", "c-sema"]),
    ("c-harness", &["cfa", "c-syntax", "c-sema", "c-spec"]),
    ("c-expand", &["cfa", "c-syntax", "c-sema"]),
    ("c-assembly", &["cfa", "c-syntax", "c-sema", "c-expand"]),
    ("c-libc", &["cfa", "c-syntax", "c-sema", "c-spec", "c-bounds", "c-expand"]),
    (
        "cfa-c",
        &[
            "numeric",
            "cfa",
            "cfa-analysis",
            "cfa-passes",
            "c-syntax",
            "c-sema",
            "c-spec",
            "c-bounds",
            "c-expand",
            "c-assembly",
            "c-libc",
            "cfa-firmware",
        ],
    ),
    ("c-rtos", &["cfa", "cfa-c"]),
    (
        "c-build",
        &[
            "file-io",
            "subprocess",
            "cfa",
            "cfa-c",
            "board",
            "c-harness",
            "c-libc",
            "c-sema",
            "c-syntax",
        ],
    ),
    ("cfa-replay", &["cfa", "cpa-core", "numeric", "steps"]),
    ("cfa-interp", &["cfa", "cpa-core", "cfa-replay", "steps"]),
    ("test-case", &["file-io"]),
    ("test-recorder", &["test-case"]),
    ("cfa-vm", &["cfa", "cfa-passes", "steps"]),
    ("confined-libs", &["subprocess", "steps"]),
    ("concrete-libc", &["c-spec", "cfa", "cfa-passes", "cfa-vm", "confined-libs", "test-case"]),
    ("cfa-smt", &["numeric", "smt", "smt-z3", "cfa", "cpa-core", "steps"]),
    (
        "cpa-predicate",
        &[
            "smt",
            "smt-algebra",
            "smt-z3",
            "smt-bv",
            "smt-itp",
            "cfa",
            "cfa-analysis",
            "cpa-core",
            "cfa-smt",
            "steps",
        ],
    ),
    ("cpa-value", &["numeric", "cfa", "cfa-analysis", "cpa-core", "steps"]),
    ("cpa-interval", &["numeric", "cfa", "cfa-analysis", "cpa-core", "cfa-interp", "steps"]),
    ("mem-numbers", &["numeric", "cfa", "steps"]),
    ("mem-values", &["numeric", "cfa", "mem-numbers"]),
    ("mem-checks", &["cfa", "cpa-core"]),
    ("mem-tables", &["cfa", "cfa-analysis", "mem-values", "numeric"]),
    (
        "mem-unknowns",
        &["cfa", "cfa-analysis", "cpa-core", "mem-tables", "mem-values", "numeric", "steps"],
    ),
    (
        "cpa-memory",
        &[
            "numeric",
            "cfa",
            "cfa-analysis",
            "cpa-core",
            "mem-numbers",
            "mem-values",
            "mem-checks",
            "mem-tables",
            "mem-unknowns",
            "cfa-replay",
            "steps",
        ],
    ),
    ("cpa-octagon", &["numeric", "cfa", "cfa-analysis", "cpa-core", "steps"]),
    ("cpa-shape", &["numeric", "cfa", "cpa-core", "steps"]),
    ("algo-absint", &["numeric", "cfa", "cfa-analysis", "cpa-core", "cfa-replay", "steps"]),
    (
        "algo-pointsto",
        &[
            "numeric",
            "cfa",
            "cfa-analysis",
            "cpa-core",
            "mem-values",
            "mem-checks",
            "mem-tables",
            "steps",
        ],
    ),
    ("algo-intervals", &["cfa", "cpa-core", "cpa-interval", "algo-absint"]),
    ("algo-cegar", &["cfa", "cpa-core", "cfa-interp"]),
    ("algo-bam", &["cfa", "cfa-analysis", "cpa-core", "cfa-interp"]),
    (
        "algo-bmc",
        &[
            "smt",
            "smt-algebra",
            "cfa",
            "cpa-core",
            "cfa-interp",
            "cfa-smt",
            "cpa-predicate",
            "steps",
        ],
    ),
    (
        "invgen",
        &[
            "numeric",
            "houdini",
            "candidates",
            "smt-candidates",
            "smt",
            "smt-algebra",
            "cfa",
            "cpa-core",
            "cfa-interp",
            "cfa-smt",
            "cpa-predicate",
            "cpa-interval",
            "algo-absint",
            "algo-bmc",
            "steps",
        ],
    ),
    (
        "algo-kind",
        &[
            "smt",
            "smt-algebra",
            "cfa",
            "cpa-core",
            "cfa-smt",
            "cpa-predicate",
            "algo-bmc",
            "invgen",
            "steps",
        ],
    ),
    ("algo-schedules", &["cfa", "cpa-core", "cfa-replay", "steps"]),
    ("driver-runs", &["c-harness", "cfa", "cfa-passes", "cfa-vm", "concrete-libc", "test-case"]),
    ("algo-concolic", &["sat-circuit", "cfa", "cfa-vm", "concrete-libc", "test-case", "steps"]),
    (
        "algo-campaign",
        &[
            "cfa",
            "cfa-passes",
            "cpa-core",
            "cfa-interp",
            "cfa-replay",
            "cfa-vm",
            "concrete-libc",
            "test-case",
            "algo-concolic",
            "steps",
        ],
    ),
    ("algo-recurrences", &["numeric", "smt", "smt-z3", "cfa", "cfa-analysis", "cpa-core", "steps"]),
    (
        "algo-bmc-sat",
        &[
            "numeric",
            "houdini",
            "candidates",
            "sat-circuit",
            "cfa",
            "cpa-core",
            "cfa-interp",
            "steps",
        ],
    ),
    (
        "loopabs",
        &[
            "numeric",
            "candidates",
            "c-candidates",
            "cfa",
            "cfa-analysis",
            "cfa-passes",
            "cpa-core",
            "c-syntax",
            "c-sema",
            "c-libc",
        ],
    ),
    (
        "verifier",
        &[
            "file-io",
            "numeric",
            "smt",
            "smt-z3",
            "smt-itp",
            "cfa",
            "cfa-analysis",
            "cfa-passes",
            "cpa-core",
            "cfa-interp",
            "cfa-smt",
            "cpa-predicate",
            "cpa-value",
            "cpa-interval",
            "cpa-memory",
            "cpa-octagon",
            "cpa-shape",
            "algo-absint",
            "algo-intervals",
            "algo-pointsto",
            "algo-cegar",
            "algo-bam",
            "algo-bmc",
            "invgen",
            "algo-kind",
            "algo-campaign",
            "cfa-vm",
            "algo-schedules",
            "algo-recurrences",
            "algo-bmc-sat",
            "loopabs",
            "steps",
        ],
    ),
    ("baseline", &["file-io", "subprocess", "test-case"]),
    ("lsp", &["file-io", "subprocess"]),
    ("report", &["file-io", "baseline", "cfa", "cpa-core", "c-syntax", "c-libc", "cfa-interp"]),
    ("cli-docs", &[]),
    ("cluster", &["file-io", "subprocess"]),
    ("project", &["file-io", "subprocess", "baseline", "cluster", "report"]),
    (
        "cli",
        &[
            "file-io",
            "subprocess",
            "baseline",
            "board",
            "lsp",
            "cli-docs",
            "smt-z3",
            "cfa",
            "cfa-analysis",
            "cpa-core",
            "c-syntax",
            "c-sema",
            "c-harness",
            "driver-runs",
            "houdini",
            "c-candidates",
            "c-contracts",
            "project",
            "c-libc",
            "c-rtos",
            "c-build",
            "cfa-c",
            "test-case",
            "test-recorder",
            "cfa-vm",
            "confined-libs",
            "concrete-libc",
            "algo-campaign",
            "loopabs",
            "verifier",
            "report",
            "steps",
        ],
    ),
    ("bench-harness", &["file-io", "subprocess", "cli-docs", "cluster", "report"]),
    ("random-tests", &[]),
    ("workspace-features", &["smt"]),
    ("xtask", &[]),
];

/// Foreign crates that only one crate may name, so that they can be replaced.
const OWNED: &[(&str, &str)] = &[
    ("tree-sitter", "c-syntax"),
    ("lang-c", "c-syntax"),
    ("tree-sitter-c", "c-syntax"),
    ("cadical", "sat-circuit"),
    ("z3", "smt-z3"),
    ("z3-sys", "smt-z3"),
    ("oxidd", "cpa-predicate"),
    ("cudd-sys", "cpa-predicate"),
];

pub(crate) fn check(workspace: &Workspace) -> Vec<Finding> {
    let members: BTreeSet<&str> = workspace.crates.iter().map(|c| c.name.as_str()).collect();
    let mut findings = Vec::new();
    for member in &workspace.crates {
        let place = format!("{}/Cargo.toml", member.folder);
        let Some((_, allowed)) = ALLOWED.iter().find(|(name, _)| *name == member.name) else {
            findings.push(Finding::new(
                place,
                "the crate has no place in the crate graph, see ALLOWED in xtask/src/graph.rs",
            ));
            continue;
        };
        for dependency in &member.dependencies {
            let known = dependency.name.as_str();
            if !dependency.dev
                && members.contains(known)
                && known != member.name
                && !FOUNDATIONS.contains(&known)
                && !allowed.contains(&known)
            {
                findings.push(Finding::new(
                    &place,
                    format!("{} must not depend on {known}", member.name),
                ));
            }
            if let Some((_, owner)) =
                OWNED.iter().find(|(name, owner)| *name == known && *owner != member.name)
            {
                findings.push(Finding::new(&place, format!("only {owner} may depend on {known}")));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifests::{Crate, Dependency};

    fn workspace(crates: &[(&str, &[&str])]) -> Workspace {
        let dependency =
            |name: &&str| Dependency { name: name.to_string(), local: false, dev: false };
        let crates = crates.iter().map(|(name, dependencies)| Crate {
            name: name.to_string(),
            folder: name.to_string(),
            dependencies: dependencies.iter().map(dependency).collect(),
            build_script: None,
        });
        Workspace { crates: crates.collect() }
    }

    fn messages(crates: &[(&str, &[&str])]) -> Vec<String> {
        check(&workspace(crates)).iter().map(Finding::to_string).collect()
    }

    #[test]
    fn the_allowed_graph_has_no_cycle() {
        let known: Vec<&str> = ALLOWED.iter().map(|(name, _)| *name).collect();
        for (position, (name, allowed)) in ALLOWED.iter().enumerate() {
            for dependency in *allowed {
                assert!(known[..position].contains(dependency), "{name} -> {dependency}");
            }
        }
    }

    #[test]
    fn domains_and_algorithms_do_not_know_each_other() {
        for (name, allowed) in ALLOWED {
            if name.starts_with("cpa-") {
                assert!(!allowed.iter().any(|other| other.starts_with("algo-")), "{name}");
            }
            if ["algo-absint", "algo-cegar", "algo-bam"].contains(name) {
                assert!(
                    !allowed.iter().any(|other| other.starts_with("cpa-") && *other != "cpa-core"),
                    "{name}"
                );
            }
        }
    }

    #[test]
    fn findings() {
        assert!(
            messages(&[("cfa", &["thiserror"]), ("cpa-core", &["cfa", "cpa-core"])]).is_empty()
        );
        assert_eq!(
            messages(&[
                ("cfa", &[]),
                ("cpa-core", &["cfa"]),
                ("algo-cegar", &["cpa-core", "cpa-predicate"]),
                ("cpa-predicate", &[])
            ]),
            ["algo-cegar/Cargo.toml: algo-cegar must not depend on cpa-predicate"]
        );
        assert_eq!(messages(&[("cli", &["z3"])]), ["cli/Cargo.toml: only smt-z3 may depend on z3"]);
        assert_eq!(messages(&[("new", &[])]).len(), 1);
    }
}
