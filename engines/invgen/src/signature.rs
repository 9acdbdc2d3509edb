// SPDX-License-Identifier: Apache-2.0
//! The inputs and outputs of recursive functions: parameters, result, and the global variables that
//! they or their callees read or write.

use std::collections::BTreeMap;

use cfa::Program;
use cfa::ids::{FuncId, VarId};
use cfa::ir::{IntTy, Scope};
use cfa_analysis::ModRef;
use cpa_predicate::Manager;
use smt::{Sort, SymId};

/// An input or output. An input has the symbol of its variable, an output a fresh one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Formal {
    /// The program variable.
    pub var: VarId,
    /// Its symbol in contracts.
    pub symbol: SymId,
    /// Its type.
    pub ty: IntTy,
    /// Whether candidates may mention it.
    pub numeric: bool,
}

/// The formals of a function's contract.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Signature {
    /// The inputs: parameters, then global variables.
    pub before: Vec<Formal>,
    /// The outputs: the result, if any, then the written global variables.
    pub after: Vec<Formal>,
    /// The number of parameters.
    pub params: usize,
    /// Whether the first output is the result.
    pub returns: bool,
}

/// The signatures of all directly or mutually recursive functions.
pub fn signatures(manager: &mut Manager, program: &Program) -> BTreeMap<FuncId, Signature> {
    let mod_ref = ModRef::new(program);
    let is_global = |var: &VarId| program.var(*var).scope == Scope::Global;
    let mut signatures = BTreeMap::new();
    for func in mod_ref.call_graph().recursive() {
        let effects = mod_ref.of_calls([func]);
        let data = program.func(func);
        let mut formal = |var: VarId, after: bool| {
            let variable = program.var(var);
            let symbol = match after {
                true => manager
                    .terms
                    .symbol(&format!("{}!after", variable.name), Sort::Bv(variable.ty.bits)),
                false => manager.encoder.symbol(&mut manager.terms, var),
            };
            let numeric = variable.float.is_none() && !variable.temporary;
            Formal { var, symbol, ty: variable.ty, numeric }
        };
        let inputs = data.params.iter().copied().chain(effects.vars().filter(is_global));
        let before = inputs.map(|var| formal(var, false)).collect();
        // The return variable is a temporary, but candidates may mention it.
        let result = data
            .ret
            .map(|ret| Formal { numeric: program.var(ret).float.is_none(), ..formal(ret, true) });
        let written = effects.writes.iter().copied().filter(is_global);
        let after = result.into_iter().chain(written.map(|var| formal(var, true))).collect();
        let signature =
            Signature { before, after, params: data.params.len(), returns: data.ret.is_some() };
        signatures.insert(func, signature);
    }
    signatures
}
