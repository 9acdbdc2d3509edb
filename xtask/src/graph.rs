// SPDX-License-Identifier: Apache-2.0
//! The permitted crate graph: the order of the layers holds, domains do not depend on algorithms,
//! and each replaceable third-party library is confined to one crate.

use crate::Finding;
use crate::manifests::{Crate, Workspace};

/// The folders in `crates`. A crate may depend on its own layer and on earlier ones; its tests may
/// use any crate.
const LAYERS: [&str; 9] =
    ["base", "solvers", "ir", "frontend", "absint", "fuzz", "provers", "app", "dev"];

/// The crates at the top level, by their layers.
const TOP_LEVEL: [(&str, &[&str]); 4] = [
    ("ir", &["cfa", "cpa-core"]),
    (
        "provers",
        &[
            "cpa-predicate",
            "cpa-value",
            "cpa-octagon",
            "algo-cegar",
            "algo-bmc",
            "algo-kind",
            "algo-bam",
            "loopabs",
        ],
    ),
    ("app", &["cli", "bench-harness"]),
    ("dev", &["xtask"]),
];

/// The algorithms that work with any domain.
const GENERIC_ALGORITHMS: [&str; 3] = ["algo-absint", "algo-cegar", "algo-bam"];
/// The interpreters check the results of the SMT encoding, so neither side may use the other.
const INTERPRETERS: [&str; 2] = ["program-interp", "module-interp"];
const ENCODING: &str = "cfa-smt";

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

/// The position of the crate's layer in [`LAYERS`].
fn layer(member: &Crate) -> Option<usize> {
    let name = match member.folder.split('/').collect::<Vec<_>>()[..] {
        ["crates", layer, _] => layer,
        // An example may use any crate, as one outside the repository does.
        ["examples", _] => return Some(LAYERS.len()),
        [folder] => TOP_LEVEL.iter().find(|(_, crates)| crates.contains(&folder))?.0,
        _ => return None,
    };
    LAYERS.iter().position(|&layer| layer == name)
}

/// Why the crate `user` must not depend on the crate `used`, if there is a reason.
fn objection(user: &Crate, used: &Crate) -> Option<&'static str> {
    let is_domain = |name: &str| name.starts_with("cpa-") && name != "cpa-core";
    let checks = |one: &str, other: &str| INTERPRETERS.contains(&one) && other == ENCODING;
    let (from, to) = (user.name.as_str(), used.name.as_str());
    let rules = [
        (layer(user).is_some() && layer(user) < layer(used), "it is in a later layer"),
        (from.starts_with("cpa-") && to.starts_with("algo-"), "domains know no algorithm"),
        (GENERIC_ALGORITHMS.contains(&from) && is_domain(to), "that algorithm knows no domain"),
        (checks(from, to) || checks(to, from), "each checks the other"),
    ];
    rules.into_iter().find_map(|(is_broken, reason)| is_broken.then_some(reason))
}

pub(crate) fn check(workspace: &Workspace) -> Vec<Finding> {
    let mut findings = Vec::new();
    for member in &workspace.crates {
        let mut report = |message: String| {
            findings.push(Finding::new(format!("{}/Cargo.toml", member.folder), message))
        };
        if layer(member).is_none() {
            report(format!("move the crate into one of crates/{{{}}}", LAYERS.join(",")));
        }
        for dependency in &member.dependencies {
            let name = &dependency.name;
            let used = workspace.crates.iter().find(|it| it.name == *name && !dependency.dev);
            if let Some(reason) = used.and_then(|used| objection(member, used)) {
                report(format!("{} must not depend on {name}: {reason}", member.name));
            }
            if let Some((_, owner)) =
                OWNED.iter().find(|(owned, owner)| owned == name && *owner != member.name)
            {
                report(format!("only {owner} may depend on {name}"));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifests::Dependency;

    /// The findings if the crate in the folder `user` depends on that in `used`.
    fn messages(user: &str, used: &str) -> String {
        let member = |folder: &str, dependencies| Crate {
            name: folder.rsplit('/').next().unwrap().into(),
            folder: folder.into(),
            dependencies,
        };
        let used = member(used, Vec::new());
        let dependency = Dependency { name: used.name.clone(), local: true, dev: false };
        let workspace = Workspace { crates: vec![member(user, vec![dependency]), used] };
        check(&workspace).iter().map(|finding| finding.message.clone()).collect()
    }

    #[test]
    fn a_crate_uses_its_own_layer_and_earlier_ones() {
        assert_eq!(messages("cpa-core", "cfa"), "");
        assert_eq!(messages("crates/fuzz/a", "crates/base/b"), "");
        assert_eq!(
            messages("cfa", "crates/frontend/a"),
            "cfa must not depend on a: it is in a later layer"
        );
        assert!(messages("new", "cfa").starts_with("move the crate into one of crates/{base,"));
    }

    #[test]
    fn some_crates_of_a_layer_stay_apart() {
        assert!(messages("cpa-value", "algo-cegar").ends_with("domains know no algorithm"));
        assert!(messages("algo-cegar", "cpa-predicate").ends_with("knows no domain"));
        assert_eq!(messages("algo-cegar", "cpa-core"), "");
        assert!(
            messages("crates/ir/cfa-smt", "crates/ir/program-interp").ends_with("checks the other")
        );
        assert_eq!(messages("cli", "crates/base/z3"), "only smt-z3 may depend on z3");
    }
}
