// SPDX-License-Identifier: Apache-2.0
//! A state at the end of a block, and its compact form.

use cfa::{EdgeId, NodeId, VarId};
use numeric::Interval;

use crate::tables::Tables;
use crate::valuation::{Origin, Symbol, Term, Valuation, Value};

/// The kinds of the entries of a key.
const KNOWN: usize = 0;
const TERM: usize = 1;
const RANGED: usize = 2;
const KINDS: usize = 3;

/// The concrete states for all values of the symbols. A variable that is not listed has any value.
pub(crate) struct State {
    pub(crate) location: NodeId,
    /// The active calls, the outermost first.
    pub(crate) calls: Vec<EdgeId>,
    pub(crate) values: Vec<(VarId, Value)>,
    pub(crate) symbols: Vec<Symbol>,
}

/// A state as bytes. States that differ only in the names of their symbols have the same form.
#[derive(Default)]
pub(crate) struct Packed {
    /// All but the values of the ranged variables, of which it has only the cells.
    pub(crate) key: Vec<u8>,
    /// The bounds of the ranged variables.
    pub(crate) hull: Vec<(VarId, Interval)>,
    /// The bounds of the other variables.
    pub(crate) others: Vec<(VarId, Interval)>,
}

impl Packed {
    /// Becomes the state at the end of a path. `is_ranged` is indexed by variable.
    pub(crate) fn pack(
        &mut self,
        tables: &Tables,
        location: NodeId,
        valuation: &Valuation,
        is_ranged: &[bool],
    ) {
        let Self { key, hull, others } = self;
        key.clear();
        hull.clear();
        others.clear();
        let (calls, symbols) = (valuation.machine.active_calls(), &valuation.symbols);
        put_index(key, location.index());
        put_index(key, calls.len());
        calls.iter().for_each(|call| put_index(key, call.index()));
        // A symbol is shifted so that its first term has no offset.
        let mut renamed: Vec<(usize, i128)> = Vec::new();
        for var in tables.variables(calls) {
            let Some(value) = valuation.get(var) else { continue };
            let bounds = value.bounds(symbols);
            if is_ranged[var.index()] {
                put_index(key, var.index() * KINDS + RANGED);
                put_index(key, tables.cell(var, bounds.low));
                put_index(key, tables.cell(var, bounds.high));
                hull.push((var, bounds));
                continue;
            }
            others.push((var, bounds));
            let (Value::Term(term), None) = (value, bounds.as_constant()) else {
                put_index(key, var.index() * KINDS + KNOWN);
                put(key, bounds.low);
                continue;
            };
            put_index(key, var.index() * KINDS + TERM);
            if let Some(name) = renamed.iter().position(|&(symbol, _)| symbol == term.symbol) {
                put_index(key, name);
                put(key, term.ty.wrap(term.offset - renamed[name].1));
            } else {
                let (range, shift) = (symbols[term.symbol].range, term.shift(symbols));
                put_index(key, renamed.len());
                put(key, range.low + shift);
                put(key, range.high + shift);
                renamed.push((term.symbol, shift));
            }
        }
    }
}

impl State {
    /// The state before the first edge.
    pub(crate) fn initial(tables: &Tables) -> Self {
        let location = tables.program.entry;
        Self { location, calls: Vec::new(), values: Vec::new(), symbols: Vec::new() }
    }

    /// The state with the key and the hull of a [`Packed`].
    pub(crate) fn unpack(tables: &Tables, mut key: &[u8], hull: &[(VarId, Interval)]) -> Self {
        let key = &mut key;
        let location = NodeId::new(take_index(key));
        let calls = (0..take_index(key)).map(|_| EdgeId::new(take_index(key))).collect();
        let (mut values, mut symbols) = (Vec::new(), Vec::new());
        let term = |var, symbol, offset| {
            (var, Value::Term(Term { symbol, offset, ty: tables.program.var(var).ty }))
        };
        while !key.is_empty() {
            let entry = take_index(key);
            let var = VarId::new(entry / KINDS);
            match entry % KINDS {
                KNOWN => values.push((var, Value::Known(take(key)))),
                TERM => match take_index(key) {
                    name if name < symbols.len() => values.push(term(var, name, take(key))),
                    name => {
                        let range = Interval::new(take(key), take(key));
                        symbols.push(Symbol { range, origin: Origin::Earlier });
                        values.push(term(var, name, 0));
                    }
                },
                _ => _ = (take_index(key), take_index(key)),
            }
        }
        for &(var, range) in hull {
            if let Some(number) = range.as_constant() {
                values.push((var, Value::Known(number)));
            } else {
                values.push(term(var, symbols.len(), 0));
                symbols.push(Symbol { range, origin: Origin::Hull });
            }
        }
        Self { location, calls, values, symbols }
    }
}

/// Appends a number in groups of seven bits, with its sign in the lowest bit.
fn put(bytes: &mut Vec<u8>, number: i128) {
    let mut rest = ((number << 1) ^ (number >> 127)).cast_unsigned();
    while rest >= 0x80 {
        bytes.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    bytes.push(rest as u8);
}

fn take(bytes: &mut &[u8]) -> i128 {
    let (mut bits, mut shift) = (0, 0);
    while let Some(&byte) = bytes.split_off_first() {
        bits |= i128::from(byte & 0x7f) << shift;
        shift += 7;
        if byte < 0x80 {
            break;
        }
    }
    (bits >> 1) ^ -(bits & 1)
}

fn put_index(bytes: &mut Vec<u8>, index: usize) {
    put(bytes, index as i128);
}

fn take_index(bytes: &mut &[u8]) -> usize {
    take(bytes) as usize
}
