// SPDX-License-Identifier: Apache-2.0
//! What a client knows about one place of a program. It leaves empty what it does not know, and none of the rest
//! has to be exact.

use numeric::{CmpOp, Interval};

use crate::formula::{Atom, Comparison, Sum};

/// An index into [`Vocabulary::quantities`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct QuantityId(pub usize);

/// An index into [`Vocabulary::branches`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct BranchId(pub usize);

/// The terms from which the candidates at one place are built.
#[derive(Clone, Debug)]
pub struct Vocabulary<T> {
    /// The variables, cells and the like, the most relevant first.
    pub quantities: Vec<Quantity<T>>,
    /// Boolean terms on which the program branches.
    pub conditions: Vec<T>,
    /// Comparisons that the program makes.
    pub tests: Vec<Test<T>>,
    /// At the head of a loop: the branches that may lead to the next iteration.
    pub branches: Vec<Branch<T>>,
    /// At the head of a loop: the reads through a pointer or at an index that the loop changes.
    pub scans: Vec<Scan<T>>,
    /// At the head of a loop: a ghost variable for the number of completed iterations. It must be unsigned, and the
    /// candidates then describe the states after at least one iteration.
    pub counter: Option<Atom<T>>,
}

impl<T> Vocabulary<T> {
    /// The vocabulary that has nothing but the `quantities`.
    pub fn of(quantities: impl IntoIterator<Item = Quantity<T>>) -> Self {
        Self {
            quantities: Vec::from_iter(quantities),
            conditions: Vec::new(),
            tests: Vec::new(),
            branches: Vec::new(),
            scans: Vec::new(),
            counter: None,
        }
    }

    pub(crate) fn quantity(&self, id: QuantityId) -> &Quantity<T> {
        &self.quantities[id.0]
    }

    pub(crate) fn numbered(&self) -> impl Iterator<Item = (QuantityId, &Quantity<T>)> + Clone {
        (0..).map(QuantityId).zip(&self.quantities)
    }

    pub(crate) fn subjects(&self) -> impl Iterator<Item = (QuantityId, &Quantity<T>)> + Clone {
        self.numbered().filter(|(_, quantity)| quantity.is_subject)
    }

    pub(crate) fn numbered_branches(&self) -> impl Iterator<Item = (BranchId, &Branch<T>)> {
        (0..).map(BranchId).zip(&self.branches)
    }
}

/// An integer or a pointer that candidates may mention.
#[derive(Clone, Debug)]
pub struct Quantity<T> {
    /// Its current value. The number of a pointer is its address or its offset.
    pub atom: Atom<T>,
    /// Whether it is a pointer.
    pub is_pointer: bool,
    /// Whether it is worth guesses for which nothing else speaks, such as its sign or its order with other quantities.
    pub is_subject: bool,
    /// Whether the client can write it down. Otherwise it does not count the iterations for other quantities.
    pub has_name: bool,
    /// It is compared with the integers that have the same number here (O'Callahan and Jackson, 1997).
    pub comparability: Option<usize>,
    /// Its value in each sampled state in which it has one. All quantities must have equally many samples.
    pub samples: Vec<Option<i128>>,
    /// The constants that may bound it: those that it is compared with, or the lengths of arrays.
    pub constants: Vec<i128>,
    /// Terms that are assigned to it.
    pub sources: Vec<Atom<T>>,
    /// How the loop changes it.
    pub motion: Motion<T>,
}

impl<T> Quantity<T> {
    /// An integer subject that is comparable with all others, and about which nothing else is known.
    pub fn new(atom: Atom<T>) -> Self {
        Self {
            atom,
            is_pointer: false,
            is_subject: true,
            has_name: true,
            comparability: Some(0),
            samples: Vec::new(),
            constants: Vec::new(),
            sources: Vec::new(),
            motion: Motion::default(),
        }
    }

    /// The values that it has in the samples.
    pub(crate) fn values(&self) -> impl Iterator<Item = i128> {
        self.samples.iter().flatten().copied()
    }

    /// The step, unless it is unknown or 0.
    pub(crate) fn pace(&self) -> Option<i128> {
        self.motion.step.filter(|&step| step != 0)
    }
}

/// How one iteration of a loop changes a quantity.
#[derive(Clone, Debug)]
pub struct Motion<T> {
    /// The value at the entry of the loop.
    pub entry: Option<Atom<T>>,
    /// What each iteration adds, if that is a constant.
    pub step: Option<i128>,
    /// The range of what an iteration may add. It includes 0.
    pub increments: Option<Interval>,
    /// The sum of what all assignments add, with the monomials in an order that is the same for all quantities.
    pub amount: Option<Sum<T>>,
    /// Constants that some iterations may add.
    pub rates: Vec<i128>,
    /// The only values that it takes, if it is assigned nothing else.
    pub values: Option<Vec<Atom<T>>>,
}

impl<T> Default for Motion<T> {
    fn default() -> Self {
        Self {
            entry: None,
            step: None,
            increments: None,
            amount: None,
            rates: Vec::new(),
            values: None,
        }
    }
}

/// A comparison that the program makes.
#[derive(Clone, Debug)]
pub struct Test<T> {
    /// The comparison, or its negation.
    pub comparison: Comparison<T>,
    /// The quantity that a loop changes before it makes the comparison, if there is one.
    pub cursor: Option<QuantityId>,
}

/// Where the other side of a branch leads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Alternative {
    /// The other side of the branch also leads to the next iteration.
    Repeats,
    /// The other side of the branch leaves the loop.
    Leaves,
    /// The other side of the branch ends the execution, as a failed check does.
    Fails,
}

/// An expression over the values at the head of a loop.
#[derive(Clone, Debug)]
pub struct Operand<T> {
    /// The expression.
    pub atom: Atom<T>,
    /// The quantities that occur in it.
    pub reads: Vec<QuantityId>,
    /// What each iteration adds to it, if that is a constant.
    pub slope: Option<i128>,
}

/// A side of a branch that may lead to the next iteration.
#[derive(Clone, Debug)]
pub struct Branch<T> {
    /// What holds on this side.
    pub condition: Operand<T>,
    /// The parts of the condition, if it is a comparison.
    pub comparison: Option<(Operand<T>, CmpOp, Operand<T>)>,
    /// Where the other side leads.
    pub alternative: Alternative,
    /// Whether each complete iteration takes this side.
    pub is_certain: bool,
    /// Whether it is a part of the condition of the loop.
    pub is_loop_condition: bool,
    /// Whether the client can write down all that the condition reads.
    pub has_name: bool,
}

/// A read such as `*p` or `text[i]`, whose pointer or index the loop changes.
#[derive(Clone, Debug)]
pub struct Scan<T> {
    /// The pointer.
    pub pointer: T,
    /// The index, if there is one.
    pub index: Option<T>,
    /// The index, or else the pointer.
    pub cursor: QuantityId,
    /// Whether exactly this element is read whenever the loop comes to its head.
    pub is_unconditional: bool,
}
