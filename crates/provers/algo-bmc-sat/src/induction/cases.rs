// SPDX-License-Identifier: Apache-2.0
//! Divides the paths by the function that the driver chooses.
//!
//! A *case* is one way through the choices of the driver, such as one branch of `switch (any())`.
//! The choices are constants there, which removes the functions of the other branches from all
//! formulas. The cases are the nodes of a decision tree. A path that ends before a choice, as in a
//! constructor, belongs to an inner node, so it is not solved again for each function.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use itertools::Itertools;
use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Kind, Op, Word};

use super::Event;
use super::terms::{operands, subterms};

/// With so many cases, further choices are ignored.
const MAX_CASES: usize = 512;
/// The most words in the condition of a choice. A larger condition is computed by the library.
const MAX_CHOICE_WORDS: usize = 6;

/// A node of the decision tree.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct CaseId(usize);

/// The values of some choices.
pub(super) type Cube = BTreeMap<Word, bool>;

/// How a word is related to the choices.
#[derive(Default)]
struct Dependence {
    /// The last choice from which the word is computed.
    latest: Option<Word>,
    /// The values that choices must have if the word is a bit that holds.
    implied: Rc<Cube>,
}

#[derive(Default)]
struct Node {
    cube: Cube,
    /// The next choice, with the cases in which it is false and true.
    split: Option<(Word, [CaseId; 2])>,
}

pub(super) struct DecisionTree {
    nodes: Vec<Node>,
    words: FxHashMap<Word, Dependence>,
}

/// The bit of which `bit` is a literal, and the value that it has if `bit` holds.
fn literal(circuit: &Circuit, bit: Word) -> (Word, bool) {
    if let Kind::Not(inner) = circuit.kind(bit) { (inner, false) } else { (bit, true) }
}

fn dependences(
    circuit: &Circuit,
    choices: &BTreeSet<Word>,
    roots: impl Iterator<Item = Word>,
) -> FxHashMap<Word, Dependence> {
    let mut found = FxHashMap::<Word, Dependence>::default();
    for word in subterms(circuit, roots, |_| true) {
        let kind = circuit.kind(word);
        let latest = operands(kind).iter().filter_map(|it| found[it].latest).max();
        let mut own = Dependence { latest, ..Dependence::default() };
        let (atom, value) = literal(circuit, word);
        if choices.contains(&atom) {
            own = Dependence { latest: Some(atom), implied: Cube::from([(atom, value)]).into() };
        } else if let Kind::Apply(Op::And, a, b) = kind {
            for part in [a, b].map(|it| &found[&it].implied) {
                if own.implied.is_empty() {
                    own.implied = Rc::clone(part);
                } else if !part.is_empty() {
                    Rc::make_mut(&mut own.implied).extend(part.iter());
                }
            }
        }
        found.insert(word, own);
    }
    found
}

impl DecisionTree {
    /// The tree for the choices among the `events`. It can be asked about their paths and about `paths`.
    pub(super) fn new(
        circuit: &Circuit,
        events: &[Event],
        paths: impl Iterator<Item = Word>,
    ) -> Self {
        let mut choices = Vec::new();
        for event in events {
            if let Event::Choice { path, condition } = *event
                && subterms(circuit, [condition], |_| true).len() <= MAX_CHOICE_WORDS
            {
                choices.push((path, literal(circuit, condition).0));
            }
        }
        let atoms = choices.iter().map(|&(_, atom)| atom).collect();
        let words =
            dependences(circuit, &atoms, events.iter().filter_map(Event::path).chain(paths));
        let mut tree = Self { nodes: vec![Node::default()], words };
        for (path, choice) in choices.into_iter().unique_by(|&(_, atom)| atom) {
            for leaf in tree.descend(path, |_| true) {
                if tree.nodes.len() < MAX_CASES {
                    tree.split(leaf, choice);
                }
            }
        }
        tree
    }

    fn split(&mut self, leaf: CaseId, choice: Word) {
        let children = [false, true].map(|value| {
            let mut cube = self.cube(leaf).clone();
            cube.insert(choice, value);
            self.nodes.push(Node { cube, split: None });
            CaseId(self.nodes.len() - 1)
        });
        self.nodes[leaf.0].split = Some((choice, children));
    }

    pub(super) fn cube(&self, case: CaseId) -> &Cube {
        &self.nodes[case.0].cube
    }

    /// Cases that together have all assignments under which `path` holds.
    pub(super) fn cases_of(&self, path: Word) -> Vec<CaseId> {
        self.descend(path, |choice| Some(choice) <= self.words[&path].latest)
    }

    /// Whether `path` may hold in `case`.
    pub(super) fn permits(&self, case: CaseId, path: Word) -> bool {
        let mut implied = self.words[&path].implied.iter();
        implied.all(|(choice, value)| self.cube(case).get(choice).is_none_or(|own| own == value))
    }

    /// Follows the branches that `path` permits, as far as each choice `matters`.
    fn descend(&self, path: Word, matters: impl Fn(Word) -> bool) -> Vec<CaseId> {
        let (mut found, mut open) = (Vec::new(), vec![CaseId(0)]);
        while let Some(case) = open.pop() {
            let Some((choice, children)) = self.nodes[case.0].split.filter(|it| matters(it.0))
            else {
                found.push(case);
                continue;
            };
            match self.words[&path].implied.get(&choice) {
                Some(&value) => open.push(children[usize::from(value)]),
                None => open.extend(children),
            }
        }
        found
    }
}
