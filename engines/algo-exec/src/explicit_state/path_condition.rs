// SPDX-License-Identifier: Apache-2.0
//! Path conditions over integer symbols: intervals, excluded values, equalities, disequalities and
//! order constraints.
//!
//! Orders are closed under transitivity and propagated to the intervals. This is incomplete but
//! sound: an undetected contradiction only keeps an infeasible state.

use numeric::Interval;

/// Names an input or another unknown value.
pub(crate) type Symbol = u32;

/// The maximum number of assignments tried in the search for a model.
const MAX_TRIES: usize = 20_000;
/// Above this many order constraints, the transitive closure is no longer maintained.
const MAX_CLOSED: usize = 2000;
/// The maximum number of excluded values in a stored state.
const MAX_HOLES: usize = 256;

/// How the first symbol of a pair compares with the second one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    Less,
    LessOrEqual,
    Different,
    GreaterOrEqual,
    Greater,
}

impl Order {
    fn flipped(self) -> Order {
        match self {
            Order::Less => Order::Greater,
            Order::LessOrEqual => Order::GreaterOrEqual,
            Order::Different => Order::Different,
            Order::GreaterOrEqual => Order::LessOrEqual,
            Order::Greater => Order::Less,
        }
    }
}

/// The constraints contradict each other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Contradiction;

/// A conjunction of constraints on symbols.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct PathCondition {
    bounds: Vec<Interval>,
    /// Union-find parents.
    same: Vec<Symbol>,
    /// At most one entry for each pair.
    orders: Vec<(Symbol, Symbol, Order)>,
    /// Excluded values of representatives.
    holes: Vec<(Symbol, i128)>,
}

impl PathCondition {
    /// A new symbol.
    pub(crate) fn add(&mut self, bounds: Interval) -> Symbol {
        let symbol = self.bounds.len() as Symbol;
        self.bounds.push(bounds);
        self.same.push(symbol);
        symbol
    }

    pub(crate) fn count(&self) -> usize {
        self.bounds.len()
    }

    /// The representative of the symbol's equivalence class.
    pub(crate) fn representative(&self, mut symbol: Symbol) -> Symbol {
        while self.same[symbol as usize] != symbol {
            symbol = self.same[symbol as usize];
        }
        symbol
    }

    pub(crate) fn bounds(&self, symbol: Symbol) -> Interval {
        self.bounds[self.representative(symbol) as usize]
    }

    /// Whether the value is explicitly excluded for this representative.
    pub(crate) fn excludes(&self, symbol: Symbol, value: i128) -> bool {
        self.holes.contains(&(symbol, value))
    }

    /// The explicit constraint between two distinct representatives.
    pub(crate) fn order(&self, a: Symbol, b: Symbol) -> Option<Order> {
        self.orders.iter().find_map(|&(x, y, order)| {
            if (x, y) == (a, b) {
                Some(order)
            } else if (x, y) == (b, a) {
                Some(order.flipped())
            } else {
                None
            }
        })
    }

    /// Assumes `a < b` if `strict`, otherwise `a <= b`.
    pub(crate) fn less(&mut self, a: Symbol, b: Symbol, strict: bool) -> Result<(), Contradiction> {
        let (a, b) = (self.representative(a), self.representative(b));
        if a == b {
            return if strict { Err(Contradiction) } else { Ok(()) };
        }
        let (mut below, mut above) = (vec![(a, false)], vec![(b, false)]);
        for &(x, y, order) in &self.orders {
            let (x, y, order) = match order {
                Order::Less | Order::LessOrEqual => (x, y, order),
                Order::Greater | Order::GreaterOrEqual => (y, x, order.flipped()),
                Order::Different => continue,
            };
            if y == a {
                below.push((x, order == Order::Less));
            }
            if x == b {
                above.push((y, order == Order::Less));
            }
        }
        if self.orders.len() > MAX_CLOSED {
            below.truncate(1);
            above.truncate(1);
        }
        let mut equal = Vec::new();
        for &(x, first) in &below {
            for &(y, second) in &above {
                let strict = strict || first || second;
                if x == y {
                    // A cycle; the pair `(a, b)` handles the implied equality.
                    if strict {
                        return Err(Contradiction);
                    }
                    continue;
                }
                let order = match (self.order(x, y), strict) {
                    (Some(Order::Greater), _) | (Some(Order::GreaterOrEqual), true) => {
                        return Err(Contradiction);
                    }
                    (Some(Order::GreaterOrEqual), false) => {
                        equal.push((x, y));
                        continue;
                    }
                    (Some(Order::Less), _) => continue,
                    (Some(Order::Different), _) | (_, true) => Order::Less,
                    (Some(Order::LessOrEqual) | None, false) => Order::LessOrEqual,
                };
                self.set(x, y, order);
            }
        }
        for (x, y) in equal {
            self.equal(x, y)?;
        }
        self.propagate()
    }

    /// Assumes `a == b`.
    pub(crate) fn equal(&mut self, a: Symbol, b: Symbol) -> Result<(), Contradiction> {
        let (a, b) = (self.representative(a), self.representative(b));
        if a == b {
            return Ok(());
        }
        if matches!(self.order(a, b), Some(Order::Less | Order::Greater | Order::Different)) {
            return Err(Contradiction);
        }
        let bounds = self.bounds[b as usize];
        self.same[b as usize] = a;
        let others: Vec<_> =
            self.orders.extract_if(.., |&mut (x, y, _)| x == b || y == b).collect();
        for hole in &mut self.holes {
            if hole.0 == b {
                hole.0 = a;
            }
        }
        self.restrict(a, bounds)?;
        self.tighten(a)?;
        for (x, y, order) in others {
            let (x, y) = (self.representative(x), self.representative(y));
            match order {
                _ if x == y => {}
                Order::Less => self.less(x, y, true)?,
                Order::LessOrEqual => self.less(x, y, false)?,
                Order::Greater => self.less(y, x, true)?,
                Order::GreaterOrEqual => self.less(y, x, false)?,
                Order::Different => self.different(x, y)?,
            }
        }
        Ok(())
    }

    /// Assumes `a != b`.
    pub(crate) fn different(&mut self, a: Symbol, b: Symbol) -> Result<(), Contradiction> {
        let (a, b) = (self.representative(a), self.representative(b));
        if a == b {
            return Err(Contradiction);
        }
        match self.order(a, b) {
            Some(Order::LessOrEqual) => self.less(a, b, true),
            Some(Order::GreaterOrEqual) => self.less(b, a, true),
            Some(Order::Less | Order::Greater | Order::Different) => Ok(()),
            None => {
                self.set(a, b, Order::Different);
                self.propagate()
            }
        }
    }

    /// Assumes `low <= symbol <= high`.
    pub(crate) fn restrict(
        &mut self,
        symbol: Symbol,
        bounds: Interval,
    ) -> Result<(), Contradiction> {
        let symbol = self.representative(symbol) as usize;
        let old = self.bounds[symbol];
        self.bounds[symbol] = old.meet(bounds);
        self.tighten(symbol as Symbol)?;
        if self.bounds[symbol] == old { Ok(()) } else { self.propagate() }
    }

    /// Assumes `symbol != value`.
    pub(crate) fn exclude(&mut self, symbol: Symbol, value: i128) -> Result<(), Contradiction> {
        let symbol = self.representative(symbol);
        let old = self.bounds[symbol as usize];
        self.puncture(symbol, value)?;
        if self.bounds[symbol as usize] == old { Ok(()) } else { self.propagate() }
    }

    fn puncture(&mut self, symbol: Symbol, value: i128) -> Result<(), Contradiction> {
        let Interval { low, high } = self.bounds[symbol as usize];
        if low <= value && value <= high && !self.excludes(symbol, value) {
            self.holes.push((symbol, value));
            self.tighten(symbol)?;
        }
        Ok(())
    }

    /// Moves a representative's bounds past excluded values.
    fn tighten(&mut self, symbol: Symbol) -> Result<(), Contradiction> {
        let Interval { mut low, mut high } = self.bounds[symbol as usize];
        while low <= high && self.excludes(symbol, low) {
            low += 1;
        }
        while low < high && self.excludes(symbol, high) {
            high -= 1;
        }
        self.bounds[symbol as usize] = Interval { low, high };
        if low > high { Err(Contradiction) } else { Ok(()) }
    }

    /// Translates a symbol that has no order constraints.
    pub(crate) fn shift(&mut self, symbol: Symbol, by: i128) {
        for hole in &mut self.holes {
            if hole.0 == symbol {
                hole.1 += by;
            }
        }
        let bounds = &mut self.bounds[symbol as usize];
        *bounds = *bounds + Interval::constant(by);
    }

    /// Extends the symbol's interval and drops its excluded values.
    pub(crate) fn widen(&mut self, symbol: Symbol, bounds: Interval) {
        let symbol = self.representative(symbol) as usize;
        let old = self.bounds[symbol];
        self.bounds[symbol] = old.join(bounds);
        self.holes.retain(|&(other, _)| other as usize != symbol);
    }

    fn set(&mut self, a: Symbol, b: Symbol, order: Order) {
        for entry in &mut self.orders {
            if (entry.0, entry.1) == (a, b) {
                entry.2 = order;
                return;
            }
            if (entry.0, entry.1) == (b, a) {
                entry.2 = order.flipped();
                return;
            }
        }
        self.orders.push((a, b, order));
    }

    /// Bounds propagation to a fixpoint, with an iteration limit against slow convergence.
    pub(crate) fn propagate(&mut self) -> Result<(), Contradiction> {
        for _ in 0..64 {
            let mut changed = false;
            for at in 0..self.orders.len() {
                let (x, y, order) = self.orders[at];
                let descending = matches!(order, Order::Greater | Order::GreaterOrEqual);
                let (x, y, order) =
                    if descending { (y, x, order.flipped()) } else { (x, y, order) };
                let (a, b) = (x as usize, y as usize);
                let (first, second) = (self.bounds[a], self.bounds[b]);
                if order == Order::Different {
                    if first.low == first.high {
                        self.puncture(b as Symbol, first.low)?;
                    }
                    if second.low == second.high {
                        self.puncture(a as Symbol, second.low)?;
                    }
                } else {
                    let gap = i128::from(order == Order::Less);
                    self.bounds[a].high = first.high.min(second.high - gap);
                    self.bounds[b].low = second.low.max(first.low + gap);
                    self.tighten(a as Symbol)?;
                    self.tighten(b as Symbol)?;
                }
                changed |= (self.bounds[a], self.bounds[b]) != (first, second);
            }
            if !changed {
                break;
            }
        }
        Ok(())
    }

    /// Projects onto the distinct representatives `kept`, renumbered in that order. Drops
    /// constraints implied by the intervals.
    pub(crate) fn select(&self, kept: &[Symbol]) -> PathCondition {
        let mut position = vec![Symbol::MAX; self.bounds.len()];
        for (new, &old) in kept.iter().enumerate() {
            position[old as usize] = new as Symbol;
        }
        let mut orders: Vec<(Symbol, Symbol, Order)> = Vec::new();
        for &(x, y, order) in &self.orders {
            let (mut a, mut b, mut order) = (position[x as usize], position[y as usize], order);
            if a == Symbol::MAX || b == Symbol::MAX {
                continue;
            }
            if a > b {
                (a, b, order) = (b, a, order.flipped());
            }
            let (first, second) =
                (self.bounds[kept[a as usize] as usize], self.bounds[kept[b as usize] as usize]);
            let implied = match order {
                Order::Less => first.high < second.low,
                Order::LessOrEqual => first.high <= second.low,
                Order::Different => first.high < second.low || second.high < first.low,
                Order::GreaterOrEqual => second.high <= first.low,
                Order::Greater => second.high < first.low,
            };
            if !implied {
                orders.push((a, b, order));
            }
        }
        orders.sort_unstable_by_key(|&(a, b, _)| (a, b));
        let mut holes: Vec<(Symbol, i128)> = Vec::new();
        for &(symbol, value) in &self.holes {
            let Interval { low, high } = self.bounds[symbol as usize];
            if position[symbol as usize] != Symbol::MAX && low < value && value < high {
                holes.push((position[symbol as usize], value));
            }
        }
        holes.sort_unstable();
        holes.truncate(MAX_HOLES);
        Self::restore(kept.iter().map(|&old| self.bounds[old as usize]).collect(), orders, holes)
    }

    /// All orders, in which only representatives occur.
    pub(crate) fn orders(&self) -> &[(Symbol, Symbol, Order)] {
        &self.orders
    }

    /// The excluded values of all representatives.
    pub(crate) fn holes(&self) -> &[(Symbol, i128)] {
        &self.holes
    }

    /// Reassembles the result of [`Self::select`].
    pub(crate) fn restore(
        bounds: Vec<Interval>,
        orders: Vec<(Symbol, Symbol, Order)>,
        holes: Vec<(Symbol, i128)>,
    ) -> Self {
        let same = (0..bounds.len() as Symbol).collect();
        PathCondition { bounds, same, orders, holes }
    }

    /// Searches for a model. `None` does not imply unsatisfiability.
    pub(crate) fn solve(&self) -> Option<Vec<i128>> {
        let mut ordered: Vec<Symbol> = self.orders.iter().flat_map(|&(a, b, _)| [a, b]).collect();
        ordered.sort_by_key(|&symbol| (self.bounds(symbol).high - self.bounds(symbol).low, symbol));
        ordered.dedup();
        let mut solved = self.search(&ordered)?;
        for symbol in 0..self.count() as Symbol {
            let first = solved.candidates(symbol).find(|&value| !solved.excludes(symbol, value))?;
            solved.restrict(symbol, Interval::constant(first)).ok()?;
        }
        Some((0..self.count() as Symbol).map(|symbol| solved.bounds(symbol).low).collect())
    }

    /// Assigns the symbols by backtracking search.
    fn search(&self, symbols: &[Symbol]) -> Option<PathCondition> {
        let candidates = |known: &PathCondition, depth: usize| {
            symbols.get(depth).map(|&symbol| known.candidates(symbol))
        };
        let Some(first) = candidates(self, 0) else { return Some(self.clone()) };
        let mut stack = vec![(self.clone(), first)];
        for _ in 0..MAX_TRIES {
            let depth = stack.len();
            let (known, values) = stack.last_mut()?;
            let Some(value) = values.next() else {
                stack.pop();
                continue;
            };
            let mut next = known.clone();
            if next.restrict(symbols[depth - 1], Interval::constant(value)).is_err() {
                continue;
            }
            let Some(values) = candidates(&next, depth) else { return Some(next) };
            stack.push((next, values));
        }
        None
    }

    /// The values to try for a symbol.
    fn candidates(&self, symbol: Symbol) -> impl Iterator<Item = i128> + use<> {
        let Interval { low, high } = self.bounds(symbol);
        // Zero gives readable counterexamples.
        let zero = (low <= 0 && 0 <= high).then_some(0);
        let first = low..=high.min(low.saturating_add(300));
        zero.into_iter().chain(first).chain((high - 3).max(low)..=high)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_transitive_and_reach_the_bounds() {
        let mut symbols = PathCondition::default();
        let [a, b, c] = [0, 0, 0].map(|_| symbols.add(Interval::new(0, 9)));
        symbols.less(a, b, true).unwrap();
        symbols.less(b, c, false).unwrap();
        assert_eq!(symbols.order(c, a), Some(Order::Greater));
        assert_eq!(
            (symbols.bounds(a), symbols.bounds(b), symbols.bounds(c)),
            (Interval::new(0, 8), Interval::new(1, 9), Interval::new(1, 9))
        );
        assert_eq!(symbols.clone().less(c, a, false), Err(Contradiction));
        symbols.less(c, b, false).unwrap();
        assert_eq!(symbols.representative(b), symbols.representative(c));
        assert_eq!(symbols.different(b, c), Err(Contradiction));
    }

    #[test]
    fn very_many_orders_are_not_closed() {
        let mut symbols = PathCondition::default();
        let all: Vec<Symbol> = (0..200).map(|_| symbols.add(Interval::new(0, 999))).collect();
        for pair in all.windows(2) {
            symbols.less(pair[0], pair[1], true).unwrap();
        }
        assert!(symbols.orders().len() < MAX_CLOSED + all.len() + 100);
        assert_eq!(symbols.order(all[0], all[9]), Some(Order::Less));
        assert_eq!(symbols.order(all[198], all[199]), Some(Order::Less));
        assert_eq!(symbols.order(all[0], all[199]), None);
        assert_eq!(symbols.less(all[199], all[0], false), Err(Contradiction), "the bounds tell");
    }

    #[test]
    fn disequality_makes_an_order_strict() {
        let mut symbols = PathCondition::default();
        let [a, b] = [0, 0].map(|_| symbols.add(Interval::new(-5, 5)));
        symbols.different(a, b).unwrap();
        assert_eq!(symbols.clone().equal(a, b), Err(Contradiction));
        symbols.less(a, b, false).unwrap();
        assert_eq!(symbols.order(a, b), Some(Order::Less));
    }

    #[test]
    fn equal_symbols_share_constraints() {
        let mut symbols = PathCondition::default();
        let [a, b, c] = [0, 0, 0].map(|_| symbols.add(Interval::new(0, 99)));
        symbols.less(b, c, true).unwrap();
        symbols.restrict(a, Interval::new(50, 99)).unwrap();
        symbols.equal(a, b).unwrap();
        assert_eq!(symbols.bounds(b), Interval::new(50, 98));
        assert_eq!(symbols.clone().less(c, a, false), Err(Contradiction));
        assert_eq!(symbols.bounds(c), Interval::new(51, 99));
    }

    #[test]
    fn a_solution_fulfils_all_constraints() {
        let mut symbols = PathCondition::default();
        let all: Vec<Symbol> = (0..4).map(|_| symbols.add(Interval::new(0, 3))).collect();
        for (i, &a) in all.iter().enumerate() {
            for &b in &all[i + 1..] {
                symbols.different(a, b).unwrap();
            }
        }
        symbols.less(all[3], all[0], true).unwrap();
        let mut values = symbols.solve().unwrap();
        assert!(values[3] < values[0]);
        values.sort_unstable();
        assert_eq!(values, [0, 1, 2, 3]);
    }

    #[test]
    fn a_solution_is_searched_for() {
        // Three distinct values below `top`: bounds propagation alone misses this.
        let mut symbols = PathCondition::default();
        let top = symbols.add(Interval::new(-5, 100));
        let below: Vec<Symbol> = (0..3).map(|_| symbols.add(Interval::new(0, 126))).collect();
        for &symbol in &below {
            symbols.less(symbol, top, true).unwrap();
        }
        for (a, b) in [(0, 1), (0, 2), (1, 2)] {
            symbols.different(below[a], below[b]).unwrap();
        }
        symbols.exclude(top, 3).unwrap();
        let values = symbols.solve().unwrap();
        assert_eq!(values[0], 4);
        // Pigeonhole.
        let mut symbols = PathCondition::default();
        let all: Vec<Symbol> = (0..4).map(|_| symbols.add(Interval::new(0, 2))).collect();
        for (i, &a) in all.iter().enumerate() {
            for &b in &all[i + 1..] {
                symbols.different(a, b).unwrap();
            }
        }
        assert_eq!(symbols.solve(), None);
    }
}
