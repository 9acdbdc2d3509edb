// SPDX-License-Identifier: Apache-2.0
//! Reads the rules of a Makefile or a Ninja file, without running anything.
//!
//! Only variables are expanded. Functions stand for nothing, both branches of a condition count, and
//! included files are not read. So a rule may lack words.

use std::collections::HashMap;
use std::path::Path;

/// The most variables that are expanded for one text. It ends a cycle.
const MAX_EXPANSIONS: usize = 500;

/// The names under which make looks for its rules, in its order.
pub const MAKEFILES: [&str; 3] = ["GNUmakefile", "makefile", "Makefile"];

/// A rule, in words.
pub(crate) struct Rule {
    pub(crate) targets: Vec<String>,
    pub(crate) prerequisites: Vec<String>,
    pub(crate) recipe: Vec<String>,
}

/// The rules in a `file`; none if it cannot be read.
pub(crate) fn read(file: &Path) -> Vec<Rule> {
    parse(&file_io::read_text(file).unwrap_or_default())
}

fn parse(text: &str) -> Vec<Rule> {
    let text = text.replace("\\\n", " ");
    let (mut variables, mut rules) = (HashMap::<&str, String>::new(), Vec::new());
    for line in text.lines() {
        if line.starts_with('\t') {
            if let Some((_, _, recipe)) = rules.last_mut() {
                Vec::push(recipe, line);
            }
            continue;
        }
        let line = line.split('#').next().unwrap_or(line);
        let assignment = line.split_once('=').map(|(left, value)| {
            (left.trim_end_matches([':', '+', '?']).trim(), left.ends_with('+'), value.trim())
        });
        match assignment.filter(|(name, ..)| !name.contains(':')) {
            Some((name, true, value)) => variables.entry(name).or_default().extend([" ", value]),
            Some((name, false, value)) => _ = variables.insert(name, value.into()),
            // Ninja's order-only dependencies are all that any dependency needs.
            None => rules.extend(line.split_once(':').map(|(targets, rest)| {
                (targets, rest.split("||").next().unwrap_or(rest), Vec::new())
            })),
        }
    }
    let words = |text: &str| {
        let text = expand(text, &variables, &mut { MAX_EXPANSIONS });
        let words = text.split(|c: char| c.is_whitespace() || "'\";".contains(c));
        Vec::from_iter(words.filter(|it| !it.is_empty()).map(String::from))
    };
    let rule = |(targets, prerequisites, recipe): (&str, &str, Vec<&str>)| Rule {
        targets: words(targets),
        prerequisites: words(prerequisites),
        recipe: words(&recipe.join(" ").replace("$^", prerequisites).replace("$<", prerequisites)),
    };
    rules.into_iter().map(rule).collect()
}

fn expand(mut text: &str, variables: &HashMap<&str, String>, budget: &mut usize) -> String {
    let mut result = String::new();
    while let Some(start) = ["$(", "${"].iter().filter_map(|it| text.find(it)).min() {
        result += &text[..start];
        let (name, rest) = text[start + 2..].split_once([')', '}']).unwrap_or_default();
        if let Some(value) = variables.get(name).filter(|_| *budget > 0) {
            *budget -= 1;
            result += &expand(value, variables, budget);
        }
        text = rest;
    }
    result + text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_are_expanded_in_all_parts_of_a_rule() {
        let text = "TOOL := gen$(EXE)\nH = a.h \\\n b.h\nH += ${H2}\nH2 = c.h\nLOOP = $(LOOP)\n\
            p.c: p.y $(TOOL) $(LOOP) # why: this\ninstall: $(H)\n\tlist='$^'; cp\n\
            build t.h: CUSTOM in | tool || other\n";
        let shown = parse(text).into_iter().map(|it| {
            [it.targets, it.prerequisites, it.recipe].map(|words| words.join(" ")).join(" / ")
        });
        assert_eq!(
            Vec::from_iter(shown),
            [
                "p.c / p.y gen / ",
                "install / a.h b.h c.h / list= a.h b.h c.h cp",
                "build t.h / CUSTOM in | tool / "
            ]
        );
    }
}
