// SPDX-License-Identifier: Apache-2.0
//! The strings of `argv`.
//!
//! Each is an object of any size that Linux permits, whose contents are inputs and whose last byte is
//! zero. A string may end before its object does. No fault is lost, since the exact size is possible
//! too. If the program subscripts `argv` only by small constants, just those strings exist, so that
//! it needs no loop.

use cfa::{
    AllocKind, BinOp, Builder, EdgeId, ExprId, ExprKind, HavocOrigin, IntTy, Module, Op,
    PointerExpr, RegionId, Scope, VarId,
};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

/// Linux's `MAX_ARG_STRLEN`, which includes the terminator.
const MAX_SIZE: i128 = 1 << 17;
/// The most `argv` strings that are created without a loop.
const MAX_UNROLLED: i128 = 16;

/// Inserts code that creates arbitrary `argv` strings after `edge`, where the vector has been
/// allocated and terminated. Returns the assumed limits on the arguments, as text for the report.
pub(crate) fn create_strings(module: &mut Module, edge: EdgeId) -> String {
    module.has_argument_strings = true;
    let params = &module.funcs[module.main.index()].params;
    let (argc, argv, word) = (params[0], params[1], module.machine.size_type());
    let most = MAX_SIZE.min((word.max() + 1) / 256);
    let used = used_elements(module, argv, edge.index()).filter(|&count| count <= MAX_UNROLLED);
    let [argc, argv] = [argc, argv].map(|var| module.read(var));
    let create = |code: &mut Builder<'_>, index: ExprId| {
        let (input, mask) =
            (code.havoc(HavocOrigin::Uninitialised, word), code.module.word(most - 1));
        let (var, value) =
            (code.temporary(word), code.module.exprs.binary(BinOp::BitAnd, input, mask));
        code.emit(Op::Assign { var, value });
        let (length, var, region) = (code.module.read(var), code.temporary(word), RegionId::SHARED);
        let (size, string) = (code.plus(length, 1), code.module.read(var));
        code.module.pointers.insert(string);
        code.emit(Op::Alloc { var, size, kind: AllocKind::Static, region });
        let exprs = &mut code.module.exprs;
        let (end, zero) =
            (exprs.offset(string, length, 1), exprs.constant(IntTy { bits: 8, signed: true }, 0));
        let element = exprs.offset(argv, index, (word.bits / 8).into());
        code.emit(Op::Store { addr: end, value: zero, region });
        code.emit(Op::Store { addr: element, value: string, region });
    };
    Builder::after(module, edge.index(), |code| {
        let Some(used) = used else {
            let count = code.module.exprs.cast(argc, word);
            return code.counted_loop(count, 1, create);
        };
        let done = code.fresh();
        for index in 0..used {
            let exists = code.module.exprs.outside(argc, i128::MIN, index);
            code.branch(exists, done);
            let index = code.module.word(index);
            create(code, index);
        }
        code.flow_to(done);
    });
    format!("argc is at least 1, and an argument has at most {most} bytes, as on Linux")
}

/// The number of leading elements of `argv` that the program may load, if it only copies `argv`
/// between local variables and loads at constant offsets from them. The edge `terminates` does not
/// count as a use.
fn used_elements(module: &Module, argv: VarId, terminates: usize) -> Option<i128> {
    let exprs = &module.exprs;
    let width = i128::from(module.machine.size_type().bits / 8);
    let (mut copies, mut used) = (FxHashSet::from_iter([argv]), 0);
    loop {
        let is_copy =
            |expr| matches!(exprs.get(expr).kind, ExprKind::Var(var) if copies.contains(&var));
        // Operands come before the expressions that use them.
        let mut has_copy = FixedBitSet::with_capacity(exprs.len());
        for expr in exprs.ids() {
            if is_copy(expr) || exprs.operands(expr).any(|it| has_copy.contains(it.index())) {
                has_copy.insert(expr.index());
            }
        }
        let mentions = |expr: &ExprId| has_copy.contains(expr.index());
        let offset = |addr| match exprs.get(addr).kind {
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) if is_copy(base) => {
                Some(exprs.as_const(index)? * i128::from(scale))
            }
            _ => is_copy(addr).then_some(0),
        };
        let mut receivers = Vec::new();
        for (at, edge) in module.graph.edges.iter().enumerate() {
            match &edge.op {
                op if at == terminates || !op.operands().iter().any(mentions) => {}
                Op::Assume { .. } => {}
                op if matches!(op.as_object(), Some(cfa::ObjectOp::Check(_))) => {}
                Op::Load { addr, .. } => used = used.max(offset(*addr)? / width + 1),
                Op::Assign { var, value } if is_copy(*value) => receivers.push(*var),
                Op::Call { callee, args, .. } => {
                    for (arg, &param) in args.iter().zip(&module.funcs[callee.index()].params) {
                        if mentions(arg) {
                            receivers.push(is_copy(*arg).then_some(param)?);
                        }
                    }
                }
                _ => return None,
            }
        }
        let escapes = |var: &VarId| match module.vars[var.index()].scope {
            Scope::Local(func) => module.funcs[func.index()].ret == Some(*var),
            Scope::Global => true,
        };
        if receivers.iter().any(escapes) {
            return None;
        }
        let known = copies.len();
        copies.extend(receivers);
        if copies.len() == known {
            return Some(used);
        }
    }
}
