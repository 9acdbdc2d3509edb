// SPDX-License-Identifier: Apache-2.0
//! Values of variables in a Z3 model.

use smt::solver::Assignment;
use smt::{ArrayValue, Error, Sort, SymId, Terms, Value};
use z3::ast::{Ast, Dynamic};
use z3_sys::*;

use crate::context::{Owned, text};
use crate::translate::Translator;

pub(crate) struct Z3Model<'s> {
    pub(crate) translator: &'s Translator,
    pub(crate) model: Owned<Z3_model>,
    /// The cells of eliminated arrays that occur in the current assertions.
    pub(crate) cells: &'s indexmap::set::Slice<usize>,
}

impl Assignment for Z3Model<'_> {
    fn value(&self, terms: &Terms, sym: SymId, index: u32) -> Result<Option<Value>, Error> {
        let Translator { context, memo, cells, config, .. } = self.translator;
        let Some((&var, ast)) = terms.find_var(sym, index).and_then(|t| memo.get_key_value(&t))
        else {
            return Ok(None);
        };
        if let Sort::Array { index, element } = terms.sort(var)
            && config.eliminate_arrays
        {
            let mut array = ArrayValue::constant(index, element, 0);
            for cell in self.cells.iter().map(|&i| &cells.all[i]).filter(|cell| cell.array == var) {
                array = array.with(self.eval(&memo[&cell.index])?, self.eval(&cell.value)?);
            }
            return Ok(Some(Value::Array(array)));
        }
        // SAFETY: the constant and the model are alive.
        let value = unsafe {
            let decl = context.declaration(ast.get_z3_ast())?;
            match Z3_model_get_const_interp(context.raw(), self.model.raw, decl) {
                None => return context.error().map(|()| None),
                value => context.wrap(value)?,
            }
        };
        Ok(Some(match terms.sort(var) {
            Sort::Array { index, element } => Value::Array(self.array(index, element, value)?),
            Sort::Bool | Sort::Bv(_) | Sort::Int => constant(&value)?,
        }))
    }
}

impl Z3Model<'_> {
    /// Evaluates a bit-vector term, with model completion.
    fn eval(&self, ast: &Dynamic) -> Result<u128, Error> {
        let (context, ast) = (&self.translator.context, ast.get_z3_ast());
        // SAFETY: the model and the term are alive, and the out-parameter is valid.
        unsafe {
            let mut value = None::<Z3_ast>;
            Z3_model_eval(context.raw(), self.model.raw, ast, true, (&raw mut value).cast());
            numeral(&context.wrap(value)?)
        }
    }

    /// Reads an array value: stores over a constant array or a function interpretation.
    fn array(&self, index: u32, element: u32, mut ast: Dynamic) -> Result<ArrayValue, Error> {
        let mut stores = Vec::new();
        let default = loop {
            let kind = ast.safe_decl().map_err(|_| Error::Inexpressible)?.kind();
            match (kind, &ast.children()[..]) {
                (DeclKind::Store, [inner, at, value]) => {
                    stores.push((numeral(at)?, numeral(value)?));
                    ast = inner.clone();
                }
                (DeclKind::ConstArray, [default]) => break numeral(default)?,
                (DeclKind::AsArray, _) => break self.function(&ast, &mut stores)?,
                _ => return Err(Error::Inexpressible),
            }
        };
        // The outermost store takes effect last.
        let base = ArrayValue::constant(index, element, default);
        Ok(stores.into_iter().rfold(base, |array, (at, value)| array.with(at, value)))
    }

    /// Appends the entries of an `as-array` term's function and returns its default value.
    fn function(&self, ast: &Dynamic, entries: &mut Vec<(u128, u128)>) -> Result<u128, Error> {
        let context = &self.translator.context;
        let c = context.raw();
        // SAFETY: the model and the term are alive; all other objects are owned while they are
        // read.
        unsafe {
            let bits = |ast| numeral(&context.wrap(ast)?);
            let decl = context.checked(Z3_get_as_array_func_decl(c, ast.get_z3_ast()))?;
            let table = context.own(Z3_model_get_func_interp(c, self.model.raw, decl))?;
            for i in 0..Z3_func_interp_get_num_entries(c, table.raw) {
                let entry = context.own(Z3_func_interp_get_entry(c, table.raw, i))?;
                let at = bits(Z3_func_entry_get_arg(c, entry.raw, 0))?;
                entries.push((at, bits(Z3_func_entry_get_value(c, entry.raw))?));
            }
            bits(Z3_func_interp_get_else(c, table.raw))
        }
    }
}

/// The value of a numeral or Boolean constant.
fn constant(ast: &Dynamic) -> Result<Value, Error> {
    let value = match ast.sort_kind() {
        SortKind::Bool => ast.as_bool().and_then(|b| b.as_bool()).map(Value::Bool),
        SortKind::Int => Some(Value::Int(numeral(ast)?)),
        _ => {
            let width = ast.as_bv().ok_or(Error::Inexpressible)?.get_size();
            Some(Value::Bv { width, bits: numeral(ast)? })
        }
    };
    value.ok_or(Error::Inexpressible)
}

/// The value of a numeral. The `z3` crate only reads bit-vectors of up to 64 bits.
fn numeral<N: From<u64> + std::str::FromStr>(ast: &Dynamic) -> Result<N, Error> {
    if ast.kind() != AstKind::Numeral {
        return Err(Error::Inexpressible);
    }
    let (c, ast, mut small) = (ast.get_ctx().get_z3_context(), ast.get_z3_ast(), 0);
    // SAFETY: the term is alive, and the out-parameter is valid.
    unsafe {
        if Z3_get_numeral_uint64(c, ast, &raw mut small) {
            return Ok(small.into());
        }
        text(Z3_get_numeral_string(c, ast)).parse().map_err(|_| Error::Inexpressible)
    }
}
