// SPDX-License-Identifier: Apache-2.0
//! Regions: Boolean combinations of predicates as binary decision diagrams (Bryant, 1986).
//!
//! BDDs are canonical, so equality and entailment are cheap. The default back end is OxiDD; the
//! cargo feature `cudd` adds CUDD. Regions live as long as their manager.

use std::cell::LazyCell;
use std::hash::Hash;

use indexmap::IndexSet;
use rustc_hash::FxHashMap;
use thiserror::Error;

#[cfg(any(test, feature = "cudd"))]
mod cudd;
mod oxidd;

/// A set of valuations of the predicates; equal sets have equal ids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RegionId(pub(crate) u32);

/// The root of a region's decision diagram.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RegionNode {
    /// All valuations, or none.
    Constant(bool),
    /// A decision on the predicate with number `var`.
    Decision {
        /// The number of the predicate.
        var: u32,
        /// The cofactor in which the predicate holds.
        high: RegionId,
        /// The cofactor in which the predicate does not hold.
        low: RegionId,
    },
}

/// The BDD library could not complete an operation.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("the BDD library ran out of nodes")]
pub struct OutOfNodes;

impl From<OutOfNodes> for cpa_core::Stop {
    fn from(error: OutOfNodes) -> Self {
        Self::GaveUp(error.to_string())
    }
}

/// A BDD back end. Handles must be canonical: equal functions compare equal.
trait BddLibrary {
    /// A handle to the BDD of a Boolean function.
    type Bdd: Clone + Eq + Hash;
    /// The name of the library, for statistics.
    fn name(&self) -> &'static str;
    /// The constant function.
    fn constant(&self, value: bool) -> Self::Bdd;
    /// The BDD that is true exactly if variable `var` is. Variables are created on first use and
    /// ordered by number.
    fn var(&mut self, var: u32) -> Result<Self::Bdd, OutOfNodes>;
    /// Negation.
    fn not(&self, f: &Self::Bdd) -> Result<Self::Bdd, OutOfNodes>;
    /// Conjunction.
    fn and(&self, f: &Self::Bdd, g: &Self::Bdd) -> Result<Self::Bdd, OutOfNodes>;
    /// Disjunction.
    fn or(&self, f: &Self::Bdd, g: &Self::Bdd) -> Result<Self::Bdd, OutOfNodes>;
    /// Whether `f` implies `g`.
    fn implies(&self, f: &Self::Bdd, g: &Self::Bdd) -> Result<bool, OutOfNodes>;
    /// The top variable and its cofactors (high, low); none for constants.
    fn decision(&self, f: &Self::Bdd) -> Option<(u32, Self::Bdd, Self::Bdd)>;
}

/// Set operations on regions, which here are sets of valuations of the predicates, stored as BDDs.
/// See `new_manager`.
///
/// # Errors
/// Operations fail with [`OutOfNodes`] when the node table is full.
pub trait Regions {
    /// The name of the BDD library.
    fn library(&self) -> &'static str;
    /// All valuations (`true`) or none.
    fn constant(&mut self, value: bool) -> RegionId;
    /// The valuations in which predicate `var` holds.
    fn var(&mut self, var: u32) -> Result<RegionId, OutOfNodes>;
    /// The complement.
    fn not(&mut self, f: RegionId) -> Result<RegionId, OutOfNodes>;
    /// The intersection.
    fn and(&mut self, f: RegionId, g: RegionId) -> Result<RegionId, OutOfNodes>;
    /// The union.
    fn or(&mut self, f: RegionId, g: RegionId) -> Result<RegionId, OutOfNodes>;
    /// Whether `f` is a subset of `g`.
    fn implies(&mut self, f: RegionId, g: RegionId) -> Result<bool, OutOfNodes>;
    /// The root of the region's diagram.
    fn node(&mut self, f: RegionId) -> RegionNode;
    /// If-then-else: `t` within `c`, `e` elsewhere.
    fn ite(&mut self, c: RegionId, t: RegionId, e: RegionId) -> Result<RegionId, OutOfNodes> {
        let (then, not_c) = (self.and(c, t)?, self.not(c)?);
        let otherwise = self.and(not_c, e)?;
        self.or(then, otherwise)
    }
    /// The part of `f` in which predicate `var` has `value`.
    fn and_literal(&mut self, f: RegionId, var: u32, value: bool) -> Result<RegionId, OutOfNodes> {
        let positive = self.var(var)?;
        let literal = if value { positive } else { self.not(positive)? };
        self.and(f, literal)
    }
}

/// Which BDD library to use.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Library {
    /// OxiDD, written in Rust.
    #[default]
    Oxidd,
    /// CUDD; needs the cargo feature `cudd`.
    #[cfg(any(test, feature = "cudd"))]
    Cudd,
}

/// Creates an empty manager of BDD regions that uses `library`.
pub(crate) fn new_manager(library: Library) -> Box<dyn Regions> {
    match library {
        Library::Oxidd => Box::new(Interned::new(oxidd::Oxidd::new)),
        #[cfg(any(test, feature = "cudd"))]
        Library::Cudd => Box::new(Interned::new(cudd::Cudd::new)),
    }
}

/// The number of constant regions, whose ids are 0 for `false` and 1 for `true`.
const CONSTANTS: usize = 2;

/// Implements `Regions` for a BDD library by giving each distinct BDD an id.
struct Interned<L: BddLibrary> {
    /// The BDD library, created on first use. It takes several megabytes, which an analysis with
    /// only constant regions does not need.
    library: LazyCell<L>,
    /// The interned BDDs, other than the two constants.
    functions: IndexSet<L::Bdd>,
    implications: FxHashMap<(RegionId, RegionId), bool>,
}

impl<L: BddLibrary> Interned<L> {
    fn new(library: fn() -> L) -> Self {
        let (functions, implications) = Default::default();
        Self { library: LazyCell::new(library), functions, implications }
    }

    fn intern(&mut self, f: L::Bdd) -> RegionId {
        let constant =
            [false, true].into_iter().position(|value| f == self.library.constant(value));
        let id = constant.unwrap_or_else(|| CONSTANTS + self.functions.insert_full(f).0);
        RegionId(u32::try_from(id).expect("fewer than 2^32 regions"))
    }

    fn get(&self, id: RegionId) -> L::Bdd {
        match (id.0 as usize).checked_sub(CONSTANTS) {
            Some(index) => self.functions[index].clone(),
            None => self.library.constant(id.0 == 1),
        }
    }
}

impl<L: BddLibrary> Regions for Interned<L> {
    fn library(&self) -> &'static str {
        self.library.name()
    }

    fn constant(&mut self, value: bool) -> RegionId {
        RegionId(value.into())
    }

    fn var(&mut self, var: u32) -> Result<RegionId, OutOfNodes> {
        let f = self.library.var(var)?;
        Ok(self.intern(f))
    }

    fn not(&mut self, f: RegionId) -> Result<RegionId, OutOfNodes> {
        let result = self.library.not(&self.get(f))?;
        Ok(self.intern(result))
    }

    fn and(&mut self, f: RegionId, g: RegionId) -> Result<RegionId, OutOfNodes> {
        let result = self.library.and(&self.get(f), &self.get(g))?;
        Ok(self.intern(result))
    }

    fn or(&mut self, f: RegionId, g: RegionId) -> Result<RegionId, OutOfNodes> {
        let result = self.library.or(&self.get(f), &self.get(g))?;
        Ok(self.intern(result))
    }

    fn implies(&mut self, f: RegionId, g: RegionId) -> Result<bool, OutOfNodes> {
        if f == g {
            return Ok(true);
        }
        if let Some(&known) = self.implications.get(&(f, g)) {
            return Ok(known);
        }
        let result = self.library.implies(&self.get(f), &self.get(g))?;
        self.implications.insert((f, g), result);
        Ok(result)
    }

    fn node(&mut self, f: RegionId) -> RegionNode {
        if (f.0 as usize) < CONSTANTS {
            return RegionNode::Constant(f == self.constant(true));
        }
        let (var, high, low) = self.library.decision(&self.get(f)).expect("it is not constant");
        RegionNode::Decision { var, high: self.intern(high), low: self.intern(low) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIBRARIES: [Library; 2] = [Library::Oxidd, Library::Cudd];

    /// Whether the BDD `f` is true if each variable `i` has the value of bit `i` of `valuation`.
    fn holds(regions: &mut dyn Regions, mut f: RegionId, valuation: u32) -> bool {
        loop {
            match regions.node(f) {
                RegionNode::Constant(value) => return value,
                RegionNode::Decision { var, high, low } => {
                    f = if valuation >> var & 1 == 1 { high } else { low }
                }
            }
        }
    }

    #[test]
    fn each_library_is_the_one_that_was_asked_for() {
        assert_eq!(LIBRARIES.map(|library| new_manager(library).library()), ["OxiDD", "CUDD"]);
    }

    /// BDDs stay correct while the library's tables grow. The test builds the equality of two
    /// words, which needs exponentially many nodes if one word is ordered before the other.
    #[test]
    fn regions_survive_the_growth_of_the_tables() {
        const BITS: u32 = 12;
        for library in LIBRARIES {
            let mut regions = new_manager(library);
            let mut prefixes = vec![regions.constant(true)];
            for bit in 0..BITS {
                let (x, y) = (regions.var(bit).unwrap(), regions.var(BITS + bit).unwrap());
                let (both, either) = (regions.and(x, y).unwrap(), regions.or(x, y).unwrap());
                let neither = regions.not(either).unwrap();
                let same = regions.or(both, neither).unwrap();
                prefixes.push(regions.and(prefixes[bit as usize], same).unwrap());
            }
            for (length, &equal) in (0..).zip(&prefixes) {
                let word = 0b1010_0110_1101;
                for flipped in 0..BITS {
                    let valuation = (word ^ 1 << flipped) << BITS | word;
                    assert_eq!(holds(&mut *regions, equal, valuation), flipped >= length);
                }
                assert!(regions.implies(prefixes[BITS as usize], equal).unwrap());
            }
        }
    }

    #[test]
    fn operations_agree_with_truth_tables() {
        for library in LIBRARIES {
            let mut regions = new_manager(library);
            let mut pool: Vec<(RegionId, u16)> = Vec::new();
            for var in 0..4 {
                let table = (0..16u32).filter(|v| v >> var & 1 == 1).fold(0u16, |t, v| t | 1 << v);
                pool.push((regions.var(var).unwrap(), table));
            }
            for i in 0..60 {
                let (f, tf) = pool[(i * 7) % pool.len()];
                let (g, tg) = pool[(i * 13 + 3) % pool.len()];
                pool.push((regions.not(f).unwrap(), !tf));
                pool.push((regions.and(f, g).unwrap(), tf & tg));
                pool.push((regions.or(f, g).unwrap(), tf | tg));
                assert_eq!(regions.implies(f, g).unwrap(), tf & !tg == 0);
            }
            for &(f, table) in &pool {
                for valuation in 0..16 {
                    assert_eq!(holds(&mut *regions, f, valuation), table >> valuation & 1 == 1);
                }
                for &(g, other) in &pool {
                    assert_eq!(f == g, table == other, "canonical in {}", regions.library());
                }
            }
        }
    }
}
