// SPDX-License-Identifier: Apache-2.0
//! The values of the variables on one path: numbers in the interpreter, and terms beside it.

use std::collections::BTreeSet;

use cfa::{EdgeId, IntTy, Program, VarId};
use numeric::Interval;
use program_interp::{Interpreter, Setup, Storage};

/// Where a symbol comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Origin {
    /// A havoc edge of this block.
    Input(EdgeId),
    /// An earlier block, or a variable that has no value.
    Earlier,
    /// The range of a variable with many values, or a result that is computed from one. Its values
    /// are never enumerated.
    Hull,
    /// A result that is computed from the given symbol, and perhaps from others.
    Result(usize),
}

/// Any integer in a range, independently of all other symbols.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Symbol {
    pub(crate) range: Interval,
    pub(crate) origin: Origin,
}

/// `symbol + offset`, wrapped into a type that has at least as many values as the symbol.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Term {
    pub(crate) symbol: usize,
    pub(crate) offset: i128,
    pub(crate) ty: IntTy,
}

impl Term {
    /// The offset that is equivalent in the type, and with which the least value of the symbol does
    /// not wrap around.
    #[inline]
    pub(crate) fn shift(self, symbols: &[Symbol]) -> i128 {
        let low = symbols[self.symbol].range.low;
        self.ty.wrap(low + self.offset) - low
    }

    /// The values of the term in the order of those of its symbol; `None` if they wrap around.
    #[inline]
    pub(crate) fn unwrapped(self, symbols: &[Symbol]) -> Option<Interval> {
        let (Interval { low, high }, shift) = (symbols[self.symbol].range, self.shift(symbols));
        (high + shift <= self.ty.max()).then_some(Interval::new(low + shift, high + shift))
    }

    #[inline]
    pub(crate) fn bounds(self, symbols: &[Symbol]) -> Interval {
        self.unwrapped(symbols).unwrap_or(Interval::of_type(self.ty))
    }

    /// Where to cut the symbol so that the term wraps around in neither part, and otherwise so that it
    /// is below the first possible of `thresholds` in exactly one part. `None` if no part would be smaller.
    pub(crate) fn cut(self, symbols: &[Symbol], thresholds: &[i128]) -> Option<Cut> {
        let threshold = match self.unwrapped(symbols) {
            Some(values) => *thresholds.iter().find(|&&at| values.low < at && at <= values.high)?,
            None => self.ty.max() + 1,
        };
        Some(Cut { symbol: self.symbol, at: threshold - self.shift(symbols) })
    }
}

/// Divides the range of a symbol into the values below `at` and the others. Neither part is empty.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub(crate) symbol: usize,
    pub(crate) at: i128,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Value {
    Known(i128),
    Term(Term),
}

impl Value {
    pub(crate) fn bounds(self, symbols: &[Symbol]) -> Interval {
        match self {
            Self::Known(number) => Interval::constant(number),
            Self::Term(term) => term.bounds(symbols),
        }
    }
}

/// A variable that is poison in the interpreter has the value of its term, or any value if it has none.
pub(crate) struct Valuation {
    pub(crate) machine: Interpreter,
    /// By variable. An entry means nothing while the interpreter knows the variable.
    terms: Vec<Option<Term>>,
    pub(crate) symbols: Vec<Symbol>,
}

impl Valuation {
    pub(crate) fn new(program: &Program) -> Self {
        let machine = Interpreter::new(program, &Setup::new(&BTreeSet::new(), Storage::Poison), 0);
        Self { machine, terms: vec![None; program.vars.len()], symbols: Vec::new() }
    }

    /// `None` stands for any value.
    #[inline]
    pub(crate) fn get(&self, var: VarId) -> Option<Value> {
        self.machine
            .known(var)
            .map(Value::Known)
            .or_else(|| self.terms[var.index()].map(Value::Term))
    }

    #[inline]
    pub(crate) fn set(&mut self, var: VarId, value: Option<Value>) {
        let (number, term) = match value {
            Some(Value::Known(number)) => (Some(number), None),
            Some(Value::Term(term)) => (None, Some(term)),
            None => (None, None),
        };
        self.machine.assign(var, number);
        self.terms[var.index()] = term;
    }

    pub(crate) fn forget(&mut self, vars: &[VarId]) {
        vars.iter().for_each(|&var| self.set(var, None));
    }

    /// A term for any value in `range`, which must lie within `ty`.
    pub(crate) fn fresh(&mut self, ty: IntTy, range: Interval, origin: Origin) -> Term {
        self.symbols.push(Symbol { range, origin });
        Term { symbol: self.symbols.len() - 1, offset: 0, ty }
    }

    /// The value of a variable that is about to be read. Without a value it gets a symbol, and if
    /// its term has only one value left, the interpreter gets that number.
    pub(crate) fn read(&mut self, program: &Program, var: VarId) -> Value {
        let value = match self.get(var) {
            Some(known @ Value::Known(_)) => return known,
            Some(Value::Term(term)) => {
                term.bounds(&self.symbols).as_constant().map_or(Value::Term(term), Value::Known)
            }
            None => {
                let ty = program.var(var).ty;
                Value::Term(self.fresh(ty, Interval::of_type(ty), Origin::Earlier))
            }
        };
        self.set(var, Some(value));
        value
    }
}
