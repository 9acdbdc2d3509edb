// SPDX-License-Identifier: Apache-2.0
//! The writes of functions without a body to the variables that no file defines. Both may belong to
//! the same missing library, as `initscr` and `stdscr` do.
//!
//! The lowering calls a new, empty function at each site. Their bodies are added when all
//! declarations are known.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::pointees::Pointee;
use cfa::{Builder, ExprId, HavocOrigin, Module, Op, VarId};
use cfa_passes::{Annotations, Escape, Stub, StubArgument};

/// The variables that no file defines, and the calls that may change them.
#[derive(Default)]
pub(super) struct UndefinedVariables {
    /// The undefined variables that are not in memory, each with whether it is a Boolean.
    pub(super) variables: BTreeMap<VarId, bool>,
    /// The addresses of the undefined variables in memory, each with the offsets of its Booleans.
    pub(super) objects: BTreeMap<ExprId, Vec<u64>>,
    /// For each call that may change the variables, the generated function that havocs them, as a
    /// stub without arguments.
    pub(super) writers: Vec<Stub>,
}

/// Generates the functions by which calls give the undefined variables any contents.
pub(super) fn write_undefined_variables(
    module: &mut Module,
    annotations: &mut Annotations,
    undefined: UndefinedVariables,
) {
    let UndefinedVariables { variables, objects, writers } = undefined;
    let mut arguments = Vec::new();
    if !writers.is_empty() && !objects.is_empty() {
        let contents = Pointee::Typed { writable: true, links: Vec::new() };
        let pointee = Arc::make_mut(&mut annotations.pointees).add(contents);
        for (pointer, booleans) in objects {
            let escape = Escape { pointer, pointee, member_size: None, is_integer: false };
            arguments.push(StubArgument { escape, is_pointer: true, booleans });
        }
    }
    let has_writes = !variables.is_empty() || !arguments.is_empty();
    for writer in writers {
        let function = &module.funcs[writer.func.index()];
        let (body, span) = (function.body.expect("a writer has a body"), function.span);
        let name = function.name.clone();
        let mut code = Builder::new(module, body.entry, span);
        if has_writes && let Some(frames) = &annotations.frames {
            let has_frame = code.module.read(frames.state.begin);
            let what = "code without a body that may write an undefined variable outside the frame";
            code.unsupported_if(has_frame, what);
        }
        for (&var, &is_boolean) in &variables {
            overwrite(&mut code, var, is_boolean, writer.input.clone());
        }
        if !arguments.is_empty() {
            let (func, _) = code.module.add_function(&name, span);
            code.emit(Op::Call { callee: func, args: Vec::new(), result: None });
            annotations.stubs.push(Stub { func, arguments: arguments.clone(), ..writer });
        }
        code.flow_to(body.exit);
    }
}

fn overwrite(code: &mut Builder<'_>, var: VarId, is_boolean: bool, origin: HavocOrigin) {
    code.emit(Op::Havoc { var, origin });
    if is_boolean {
        let byte = code.module.read(var);
        let exprs = &mut code.module.exprs;
        let (ty, truth) = (exprs.ty(byte), exprs.truth(byte));
        let value = exprs.cast(truth, ty);
        code.emit(Op::Assign { var, value });
    }
}
