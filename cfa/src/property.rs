// SPDX-License-Identifier: Apache-2.0
//! Reachability properties and SV-COMP property files.

use std::collections::BTreeSet;
use std::fmt;

use thiserror::Error;

use crate::assertions::REPLACEABLE_HANDLERS;
use crate::checks::{Category, Fault, Faults};
use crate::ids::NodeId;
use crate::program::Program;

/// The formulas of SV-COMP's property files, each with the faults that violate it. `valid-deref`
/// bounds accesses by whole objects and permits any pointer arithmetic.
const FORMULAS: [(&str, &[Fault]); 7] = {
    use Fault::*;
    [
        ("G valid-free", &[InvalidFree, DoubleFree, UnknownPointer]),
        (
            "G valid-deref",
            &[
                NullDereference,
                InvalidPointer,
                UnknownPointer,
                UncheckedCall,
                UseAfterFree,
                UseAfterScope,
                OutOfBoundsRead,
                OutOfBoundsWrite,
                WriteToConstant,
            ],
        ),
        ("G valid-memtrack", &[MemoryLeak]),
        ("G valid-memcleanup", &[UnfreedMemory]),
        ("G ! overflow", &[SignedOverflow, DivisionOverflow, ShiftOverflow]),
        ("F end", &[NonTermination]),
        ("G ! data-race", &[DataRace]),
    ]
};

impl Fault {
    /// The SV-COMP property or subproperty that the fault violates, if there is one.
    pub fn subproperty(self) -> Option<&'static str> {
        let (formula, _) = FORMULAS.iter().find(|(_, faults)| faults.contains(&self))?;
        Some(match *formula {
            "G ! overflow" => "no-overflow",
            "F end" => "termination",
            "G ! data-race" => "no-data-race",
            formula => formula.trim_start_matches("G "),
        })
    }
}

/// A safety property: none of the calls, labels, marks and faults is ever reached.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Property {
    /// Functions that must not be called.
    pub calls: Vec<String>,
    /// Labels that must not be reached.
    pub labels: Vec<String>,
    /// Marks that must not be reached.
    pub marks: Vec<crate::Mark>,
    /// Faults that must not occur. The program must be loaded with them in [`crate::Options`].
    pub faults: Faults,
}

/// Why a property cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum PropertyError {
    /// A property that is known but not supported.
    #[error(
        "property {0} is not supported; use unreach-call, valid-memsafety, valid-memcleanup, no-overflow, no-data-race or termination"
    )]
    NotSupported(String),
    /// A syntax error.
    #[error("'{0}' is not a property such as CHECK( init(main()), LTL(G ! call(reach_error())) )")]
    Malformed(String),
}

impl Property {
    /// Parses a property file, one property per line.
    ///
    /// # Errors
    ///
    /// If a line is malformed or names an unsupported property.
    pub fn parse(text: &str) -> Result<Self, PropertyError> {
        let mut property = Property::default();
        for line in text.lines() {
            let line = line.split("//").next().unwrap_or("");
            let compact: String = line.chars().filter(|c| !c.is_whitespace()).collect();
            if compact.is_empty() {
                continue;
            }
            let malformed = || PropertyError::Malformed(line.trim().to_owned());
            let body = compact
                .strip_prefix("CHECK(init(main()),LTL(")
                .and_then(|rest| rest.strip_suffix("))"))
                .ok_or_else(malformed)?;
            if let Some(call) = body.strip_prefix("G!call(").and_then(|rest| rest.strip_suffix(')'))
            {
                let name = call.split('(').next().unwrap_or("");
                if !is_name(name) {
                    return Err(malformed());
                }
                property.calls.push(name.to_owned());
            } else if let Some(label) =
                body.strip_prefix("G!label(").and_then(|rest| rest.strip_suffix(')'))
            {
                if !is_name(label) {
                    return Err(malformed());
                }
                property.labels.push(label.to_owned());
            } else if let Some((_, faults)) =
                FORMULAS.iter().find(|(formula, _)| formula.replace(' ', "") == body)
            {
                property.faults.extend(*faults);
            } else {
                return Err(PropertyError::NotSupported(body.into()));
            }
        }
        if property == Property::default() {
            return Err(PropertyError::Malformed(text.trim().to_owned()));
        }
        Ok(property)
    }

    /// The property that no fault of the given categories occurs. The category of assertions also
    /// forbids calls of error functions such as `reach_error`.
    pub fn of(categories: &[Category]) -> Self {
        let calls = ["reach_error", "__VERIFIER_error"].into_iter().chain(REPLACEABLE_HANDLERS);
        let calls = calls.filter(|_| categories.contains(&Category::Assertions));
        let faults = categories.iter().flat_map(|category| category.faults()).collect();
        Self { calls: calls.map(str::to_owned).collect(), faults, ..Self::default() }
    }

    /// The errors of verification benchmarks: assertions, error functions and the label `ERROR`.
    pub fn default_errors() -> Self {
        let labels = vec!["ERROR".to_owned()];
        Self { labels, faults: Faults::new(), ..Self::of(&[Category::Assertions]) }
    }

    /// The SV-COMP name of the property's first part, such as `unreach-call` or `valid-memsafety`.
    pub fn name(&self) -> &'static str {
        match self.faults.iter().find_map(|fault| fault.subproperty()) {
            _ if !self.calls.is_empty() => "unreach-call",
            Some("valid-free" | "valid-deref" | "valid-memtrack") => "valid-memsafety",
            name => name.unwrap_or("unreach-label"),
        }
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let calls = self.calls.iter().map(|name| format!("G ! call({name}())"));
        let labels = self.labels.iter().map(|name| format!("G ! label({name})"));
        let formulas =
            FORMULAS.iter().filter(|(_, all)| all.iter().all(|f| self.faults.contains(f)));
        let formulas = formulas.map(|(formula, _)| formula.to_string());
        let all: Vec<String> = calls
            .chain(labels)
            .chain(formulas)
            .map(|ltl| format!("CHECK( init(main()), LTL({ltl}) )"))
            .collect();
        f.write_str(&all.join("\n"))
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
}

impl Program {
    /// The nodes where the property is violated: call sites, labels, marks and the targets of guards.
    pub fn targets(&self, property: &Property) -> BTreeSet<NodeId> {
        let calls = self
            .calls
            .iter()
            .filter(|(name, ..)| property.calls.iter().any(|wanted| **wanted == **name));
        let labels = self
            .labels
            .iter()
            .filter(|(name, _)| property.labels.iter().any(|wanted| **wanted == **name));
        let guards = self.guards.iter().filter(|guard| property.faults.contains(&guard.fault));
        let named = calls.map(|(_, node, _)| *node).chain(labels.map(|(_, node)| *node));
        let marked = property.marks.iter().flat_map(|mark| mark.sites(self)).map(|(node, _)| node);
        named.chain(marked).chain(guards.filter_map(|guard| guard.target)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_property_files() {
        let property =
            Property::parse("CHECK( init(main()), LTL(G ! call(reach_error())) )\n\n").unwrap();
        assert_eq!(property.calls, ["reach_error"]);
        assert_eq!(property.name(), "unreach-call");
        assert_eq!(property.to_string(), "CHECK( init(main()), LTL(G ! call(reach_error())) )");
        let property = Property::parse("CHECK( init(main()), LTL(G ! label(ERROR)) )").unwrap();
        assert_eq!(property.labels, ["ERROR"]);
        for (formula, name) in [
            ("G ! overflow", "no-overflow"),
            ("G valid-deref", "valid-memsafety"),
            ("F end", "termination"),
            ("G ! data-race", "no-data-race"),
        ] {
            let text = format!("CHECK( init(main()), LTL({formula}) )");
            let property = Property::parse(&text).unwrap();
            assert_eq!((property.name(), property.to_string()), (name, text));
        }
    }

    #[test]
    fn names_what_is_not_supported() {
        let error = Property::parse("CHECK( init(main()), LTL(G def-behavior) )").unwrap_err();
        assert_eq!(error, PropertyError::NotSupported("Gdef-behavior".into()));
        assert!(matches!(Property::parse("hello"), Err(PropertyError::Malformed(_))));
        assert!(matches!(Property::parse(""), Err(PropertyError::Malformed(_))));
    }
}
