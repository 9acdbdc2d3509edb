// SPDX-License-Identifier: Apache-2.0
//! Enumerates the paths of a block.
//!
//! The interpreter takes each edge whose operands are known. At any other edge, the path cuts the range of a
//! symbol and continues with one part. The next path starts again from the state, and takes the other part
//! of the last cut.

use std::rc::Rc;

use cfa::{EdgeId, ExprId, NodeId, Op, Step};
use cpa_core::evaluator::Evaluator;
use numeric::{Interval, ValueInterval};
use program_interp::End;
use steps::{Cost, Steps, Stopwatch};

use crate::evaluation::{Evaluation, Operand};
use crate::state::State;
use crate::tables::{Boundary, Exit, Tables, Test};
use crate::valuation::{Cut, Origin, Valuation, Value};

/// A jump, or a test against constants.
const TEST_COST: Cost = Cost::new(6);
/// Any other edge, or a test of a term, apart from the work of the interpreter and the evaluator.
const EDGE_COST: Cost = Cost::new(25);
/// Setting a variable at the start of a path or of a call.
const VARIABLE_COST: Cost = Cost::new(6);
/// The most work for all paths from one state.
const MAX_STEPS: Steps = Steps::mega(20);
/// The most tests and jumps in a row before their cost is charged.
const BATCH: usize = 1 << 16;

/// Why a path cannot be followed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Obstacle {
    /// The edge accesses memory or is not supported.
    Operation(EdgeId),
    Recursion(EdgeId),
    /// The operation of the edge may be undefined.
    Undefined(EdgeId),
    /// The condition of the edge relates symbols with many values.
    Relation(EdgeId),
    /// The block has too many paths, or too long a one.
    LargeBlock,
}

/// Where a path leads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Arrival {
    /// To the end of the block.
    At(NodeId),
    /// To the end of the program.
    Exit,
    Blocked(Obstacle),
}

pub(crate) struct Paths {
    tables: Rc<Tables>,
    /// The values at the end of the latest path.
    pub(crate) valuation: Valuation,
    /// Whether each valuation at the end of the latest path is reached from one at its start.
    pub(crate) is_exact: bool,
    /// A symbol with at most so many values is enumerated if no cut helps.
    pub(crate) max_values: usize,
    /// For each split of the latest path, whether it has taken the second alternative.
    choices: Vec<bool>,
    /// The number of splits that the current path has passed.
    passed: usize,
    /// Runs since the first path of the block.
    watch: Stopwatch,
}

impl Paths {
    pub(crate) fn new(tables: Rc<Tables>, max_values: usize) -> Self {
        let (valuation, watch) = (Valuation::new(&tables.program), Stopwatch::start());
        Self {
            tables,
            valuation,
            is_exact: true,
            max_values,
            choices: Vec::new(),
            passed: 0,
            watch,
        }
    }

    /// Follows the first path from a state.
    pub(crate) fn first(&mut self, state: &State) -> Arrival {
        self.choices.clear();
        self.watch = Stopwatch::start();
        self.follow(state)
    }

    /// Follows the next path from the same state; `None` if there is no other.
    pub(crate) fn next(&mut self, state: &State) -> Option<Arrival> {
        while self.choices.pop()? {}
        self.choices.push(true);
        Some(self.follow(state))
    }

    fn follow(&mut self, state: &State) -> Arrival {
        let tables = &Rc::clone(&self.tables);
        self.restore(tables, state);
        let mut location = state.location;
        loop {
            if self.watch.elapsed() > MAX_STEPS {
                return Arrival::Blocked(Obstacle::LargeBlock);
            }
            location = match self.advance(tables, location) {
                Ok(Some(next)) => next,
                Ok(None) => return Arrival::Exit,
                Err(obstacle) => return Arrival::Blocked(obstacle),
            };
            match tables.boundaries[location.index()] {
                Boundary::Always => return Arrival::At(location),
                Boundary::AfterSplit if self.passed > 0 => return Arrival::At(location),
                Boundary::AfterSplit | Boundary::Never => {}
            }
        }
    }

    fn restore(&mut self, tables: &Tables, state: &State) {
        let valuation = &mut self.valuation;
        valuation.machine.unwind(&tables.program);
        state.calls.iter().for_each(|&call| valuation.machine.push_call(&tables.program, call));
        let forgotten = tables.variables(&state.calls).map(|var| valuation.set(var, None));
        steps::charge(VARIABLE_COST, forgotten.count() + state.values.len());
        state.values.iter().for_each(|&(var, value)| valuation.set(var, Some(value)));
        valuation.symbols.clone_from(&state.symbols);
        (self.passed, self.is_exact) = (0, true);
    }

    /// Takes at least one step, and none beyond a boundary. Returns `None` if the program ends.
    fn advance(
        &mut self,
        tables: &Tables,
        mut location: NodeId,
    ) -> Result<Option<NodeId>, Obstacle> {
        let mut count = 0;
        loop {
            location = match &tables.exits[location.index()] {
                Exit::Jump(next) => *next,
                Exit::Test(test) => {
                    let is_inside = match self.valuation.machine.known(test.var) {
                        Some(number) => test.bounds().contains(number),
                        None => self.decide(tables, test),
                    };
                    if test.forgets {
                        let leaving = &tables.program.node(location).leaving;
                        let edge = leaving[usize::from(is_inside != test.is_first_inside)];
                        self.valuation.forget(tables.dying.after(edge));
                    }
                    // A branch lets the processor run ahead, which an index would not.
                    if is_inside { test.successors[1] } else { test.successors[0] }
                }
                Exit::Other if count == 0 => return self.step(tables, location),
                Exit::Other => break,
            };
            count += 1;
            if count == BATCH || tables.boundaries[location.index()] != Boundary::Never {
                break;
            }
        }
        steps::charge(TEST_COST, count);
        Ok(Some(location))
    }

    /// Narrows an unknown variable until it is wholly inside or outside the bounds of its test.
    fn decide(&mut self, tables: &Tables, test: &Test) -> bool {
        steps::charge(EDGE_COST, 1);
        let (bounds, value) = (test.bounds(), self.valuation.read(&tables.program, test.var));
        while let Value::Term(term) = value
            && let Some(cut) = term.cut(&self.valuation.symbols, &[bounds.low, bounds.high + 1])
        {
            self.split(cut);
        }
        bounds.contains(value.bounds(&self.valuation.symbols).low)
    }

    /// The alternative that this path takes at its next split.
    fn choose(&mut self) -> bool {
        if self.passed == self.choices.len() {
            self.choices.push(false);
        }
        self.passed += 1;
        self.choices[self.passed - 1]
    }

    fn split(&mut self, Cut { symbol, at }: Cut) {
        let is_upper = self.choose();
        let range = &mut self.valuation.symbols[symbol].range;
        assert!(range.low < at && at <= range.high, "a cut leaves no part empty");
        *range =
            if is_upper { Interval::new(at, range.high) } else { Interval::new(range.low, at - 1) };
    }

    /// Takes one step of any kind.
    fn step(&mut self, tables: &Tables, location: NodeId) -> Result<Option<NodeId>, Obstacle> {
        steps::charge(EDGE_COST, 1);
        let program = &*tables.program;
        let leaving = &program.node(location).leaving[..];
        let Some(&edge) = leaving.first() else { return Ok(self.leave(tables, location)) };
        let mut is_known = true;
        for &var in tables.reads(edge) {
            is_known &= matches!(self.valuation.read(program, var), Value::Known(_));
        }
        let taken = match (&program.edge(edge).op, leaving) {
            (Op::Call { args, .. }, [_]) => {
                return self.enter(tables, edge, args, is_known).map(Some);
            }
            (Op::Skip | Op::Assign { .. }, [_]) | (Op::Assume { .. }, [_, _]) if is_known => {
                let step = self.valuation.machine.step_from(program, location);
                step.map_err(|_| Obstacle::Undefined(edge))?.edge()
            }
            (&Op::Assume { cond, truth }, &[_, other]) => {
                if self.holds(tables, edge, cond)? == truth { edge } else { other }
            }
            (&Op::Assign { var, value }, [_]) => {
                let is_idle =
                    tables.dying.after(edge).contains(&var) && program.exprs.is_total(value);
                let value = if is_idle { None } else { Some(self.value(tables, edge, value)?) };
                self.valuation.set(var, value);
                edge
            }
            (&Op::Havoc { var, .. }, [_]) => {
                let ty = program.var(var).ty;
                let input = self.valuation.fresh(ty, Interval::of_type(ty), Origin::Input(edge));
                self.valuation.set(var, Some(Value::Term(input)));
                edge
            }
            _ => return Err(Obstacle::Operation(edge)),
        };
        self.valuation.forget(tables.dying.after(taken));
        Ok(Some(program.edge(taken).dst))
    }

    fn enter(
        &mut self,
        tables: &Tables,
        call: EdgeId,
        arguments: &[ExprId],
        are_known: bool,
    ) -> Result<NodeId, Obstacle> {
        let (program, callee) = (&*tables.program, tables.callee(call));
        let active = self.valuation.machine.active_calls();
        if callee == program.main || active.iter().any(|&it| tables.callee(it) == callee) {
            return Err(Obstacle::Recursion(call));
        }
        steps::charge(VARIABLE_COST, tables.locals[callee.index()].len());
        self.valuation.forget(&tables.locals[callee.index()]);
        if are_known {
            let step = self.valuation.machine.step_from(program, program.edge(call).src);
            step.map_err(|_| Obstacle::Undefined(call))?;
        } else {
            self.valuation.machine.push_call(program, call);
            for (&parameter, &argument) in program.func(callee).params.iter().zip(arguments) {
                let value = self.value(tables, call, argument)?;
                self.valuation.set(parameter, Some(value));
            }
        }
        self.valuation.forget(tables.dying.unread_params(callee));
        // The callee cannot read the locals of its caller.
        self.valuation.forget(tables.dying.after(call));
        Ok(Step::Enter(call).destination(program))
    }

    /// Continues at a location without edges. Returns `None` if the program ends there.
    fn leave(&mut self, tables: &Tables, location: NodeId) -> Option<NodeId> {
        let program = &*tables.program;
        let ret = program.func(program.node(location).func).ret;
        let returned = ret.and_then(|ret| self.valuation.get(ret));
        // The interpreter would refuse to return poison to a global.
        ret.inspect(|&ret| self.valuation.set(ret, Some(Value::Known(0))));
        let call = match self.valuation.machine.step_from(program, location) {
            Ok(step) => step.edge(),
            Err(End::Returned | End::Halted(_)) => return None,
            Err(end) => unreachable!("a location without edges cannot end a run with {end:?}"),
        };
        if let Some(result) = program.edge(call).op.written() {
            self.valuation.set(result, returned);
        }
        self.valuation.forget(tables.dying.after(call));
        Some(program.edge(call).dst)
    }

    /// The truth value of a condition on this path.
    fn holds(
        &mut self,
        tables: &Tables,
        edge: EdgeId,
        condition: ExprId,
    ) -> Result<bool, Obstacle> {
        let ty = tables.program.exprs.ty(condition);
        let decided = |evaluation: &Evaluation<'_>, operand| evaluation.is_nonzero(&operand, ty);
        match self.narrow(tables, edge, condition, decided)? {
            Ok(truth) => Ok(truth),
            Err(_) if self.symbols_in(tables, condition).len() > 1 => Err(Obstacle::Relation(edge)),
            Err(_) => {
                self.is_exact = false;
                Ok(self.choose())
            }
        }
    }

    /// The value of an expression on this path. A new symbol stands for a result that is no term.
    fn value(&mut self, tables: &Tables, edge: EdgeId, id: ExprId) -> Result<Value, Obstacle> {
        let exact = |_: &Evaluation<'_>, operand| match operand {
            Operand::Term(term) => Some(Value::Term(term)),
            Operand::Range(range) => range.as_constant().map(Value::Known),
        };
        Ok(self.narrow(tables, edge, id, exact)?.unwrap_or_else(|range| {
            self.is_exact = false;
            let (sources, ty) = (self.symbols_in(tables, id), tables.program.exprs.ty(id));
            let is_hull = |&symbol: &usize| self.valuation.symbols[symbol].origin == Origin::Hull;
            let origin = match sources.first() {
                Some(&first) if !sources.iter().any(is_hull) => Origin::Result(first),
                _ => Origin::Hull,
            };
            Value::Term(self.valuation.fresh(ty, range.integers().wrap(ty), origin))
        }))
    }

    /// Splits until an expression is defined and `exact` accepts its value. If no split is left, the inner
    /// error has bounds of the value.
    fn narrow<T>(
        &mut self,
        tables: &Tables,
        edge: EdgeId,
        id: ExprId,
        exact: impl Fn(&Evaluation<'_>, Operand) -> Option<T>,
    ) -> Result<Result<T, ValueInterval>, Obstacle> {
        let exprs = &tables.program.exprs;
        loop {
            let mut evaluation = Evaluation::new(&self.valuation);
            let operand = evaluation.evaluate(exprs, id);
            if !evaluation.may_be_undefined
                && let Some(result) = exact(&evaluation, operand)
            {
                return Ok(Ok(result));
            }
            match evaluation.cut.get().or_else(|| self.bisection(tables, id)) {
                Some(cut) => self.split(cut),
                None if evaluation.may_be_undefined => return Err(Obstacle::Undefined(edge)),
                None => return Ok(Err(evaluation.bounds(&operand, exprs.ty(id)))),
            }
        }
    }

    /// Halves the symbol of an expression that has the fewest values, if these may be enumerated.
    fn bisection(&self, tables: &Tables, id: ExprId) -> Option<Cut> {
        let symbols = &self.valuation.symbols;
        let width = |symbol: usize| symbols[symbol].range.high - symbols[symbol].range.low;
        let may_enumerate = |&symbol: &usize| {
            symbols[symbol].origin != Origin::Hull && width(symbol) < self.max_values as i128
        };
        let candidates = self.symbols_in(tables, id).into_iter().filter(may_enumerate);
        let symbol = candidates.min_by_key(|&symbol| width(symbol))?;
        Some(Cut { symbol, at: symbols[symbol].range.high - width(symbol) / 2 })
    }

    /// The symbols with several values on which an expression depends.
    fn symbols_in(&self, tables: &Tables, id: ExprId) -> Vec<usize> {
        let symbol = |var| match self.valuation.get(var)? {
            Value::Term(term) => Some(term.symbol),
            Value::Known(_) => None,
        };
        let mut symbols =
            Vec::from_iter(tables.program.exprs.vars(id).into_iter().filter_map(symbol));
        symbols.retain(|&symbol| self.valuation.symbols[symbol].range.as_constant().is_none());
        symbols.sort_unstable();
        symbols.dedup();
        symbols
    }
}
