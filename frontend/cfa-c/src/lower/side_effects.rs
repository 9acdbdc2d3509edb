// SPDX-License-Identifier: Apache-2.0
//! Calls of the stubs that stand for undefined functions and inline assembly. A pass generates their
//! bodies, which write to the memory that the arguments reach.

use std::sync::Arc;

use cfa::ir::{Body, Function, Linkage};
use cfa::{Construct, ExprId, FuncId, HavocOrigin, IntTy, Op, Scope};
use cfa_passes::{Stub, StubArgument as Argument};

use crate::ast::Range;
use crate::layout::leaves;
use crate::types::Type;

use super::lvalue::{PARTS, Place};
use super::{Lower, Signature, Val};

/// Code that is not analysed.
pub(super) enum OpaqueCode {
    Function(Arc<str>),
    Assembly,
}

impl OpaqueCode {
    fn name(&self) -> &str {
        match self {
            Self::Function(name) => name,
            Self::Assembly => "asm",
        }
    }

    fn stub(&self, func: FuncId, arguments: Vec<Argument>) -> Stub {
        let name = self.name();
        let input = HavocOrigin::Output { function: name.into() };
        let what = format!("memory that '{name}' may change").into();
        let callee = matches!(self, Self::Function(_)).then(|| name.into());
        Stub { func, arguments, input, unmodelled: HavocOrigin::Unmodelled { what }, callee }
    }
}

impl Lower<'_> {
    /// Havocs what is reachable from `values`, except the targets of those that are `read_only`.
    pub(super) fn side_effects(
        &mut self,
        opaque: OpaqueCode,
        values: &[Val],
        read_only: &[bool],
        range: Range,
    ) {
        if self.unevaluated_at.is_some() || self.before_start || self.at_file_scope() {
            return;
        }
        let mut arguments = Vec::new();
        for (at, value) in values.iter().enumerate() {
            let writable = read_only.get(at) != Some(&true);
            match self.possible_addresses(value, writable, range) {
                Some(found) => arguments.extend(found),
                None => {
                    return self.unsupported(Construct::UndefinedCall(opaque.name().into()), range);
                }
            }
        }
        arguments.retain(|argument| self.exprs.as_const(argument.pointer).is_none());
        if arguments.is_empty() {
            return;
        }
        for argument in arguments.iter().filter(|argument| argument.writable) {
            self.check_opaque_write(argument.pointer, range);
        }
        let (func, word) = (FuncId::new(self.funcs.len()), self.machine.size_type());
        let name = self.names.fresh(&format!("(effects of {})", opaque.name()));
        let (mut params, mut args) = (Vec::new(), Vec::new());
        for Argument { pointer, .. } in &mut arguments {
            if !self.exprs.is_constant(*pointer) {
                let param =
                    self.new_var(&format!("{name}::pointer"), word, Scope::Local(func), true);
                let outer = std::mem::replace(pointer, self.exprs.var(param, word));
                if self.memory.pointers.contains(&outer) {
                    self.memory.pointers.insert(*pointer);
                }
                params.push(param);
                args.push(outer);
            }
        }
        let body = Body { entry: self.graph.node(func, true), exit: self.graph.node(func, true) };
        let (linkage, span) = (Linkage::Internal, self.span(range));
        self.funcs.push(Function {
            name,
            linkage,
            params,
            ret: None,
            body: Some(body),
            span,
            role: cfa::FunctionRole::Ordinary,
        });
        self.signatures.push(Signature {
            ret_address: None,
            ret: Type::Void,
            params: Vec::new(),
            vars: Vec::new(),
            ret_parts: None,
            variadic: false,
            arguments: None,
            unspecified: true,
        });
        self.emit(Op::Call { callee: func, args, result: None }, range);
        self.annotations.stubs.push(opaque.stub(func, arguments));
    }

    /// The parts of a value that may be addresses; `None` if they are not modelled.
    pub(super) fn possible_addresses(
        &mut self,
        value: &Val,
        writable: bool,
        range: Range,
    ) -> Option<Vec<Argument>> {
        let word = self.machine.size_type();
        let plain = |pointer, writable| Argument {
            pointer,
            writable,
            is_pointer: false,
            booleans: Vec::new(),
        };
        Some(match value {
            Val::Int(pointer, Type::Pointer(target)) => {
                self.memory.note_type(value);
                vec![Argument {
                    pointer: *pointer,
                    writable,
                    is_pointer: true,
                    booleans: self.boolean_offsets(target),
                }]
            }
            Val::Int(_, Type::VaList) => return None,
            Val::Int(value, Type::Int(_) | Type::BitInt(_))
                if self.exprs.ty(*value).bits >= word.bits
                    && self.exprs.as_const(*value).is_none() =>
            {
                vec![plain(self.exprs.cast(*value, word), true)]
            }
            Val::Aggregate(Place::Memory(address), _) => vec![plain(*address, false)],
            Val::Aggregate(place, ty) => {
                let mut found = Vec::new();
                for leaf in leaves(ty, self.records, self.machine, PARTS)? {
                    for at in 0..leaf.ty.bits / word.bits {
                        let part =
                            self.offset_place(place, leaf.offset + u64::from(at * word.bits / 8));
                        let pointer = self.load(&part, word, None, range);
                        found.push(plain(pointer, true));
                    }
                }
                found
            }
            Val::Opaque(ty, _) if !ty.is_float() => return None,
            _ => Vec::new(),
        })
    }

    pub(super) fn any_integer(&mut self, origin: HavocOrigin, ty: IntTy, range: Range) -> ExprId {
        let var = self.temporary(ty);
        self.emit(Op::Havoc { var, origin }, range);
        self.exprs.var(var, ty)
    }
}
