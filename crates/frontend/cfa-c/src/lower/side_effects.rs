// SPDX-License-Identifier: Apache-2.0
//! Calls of the stubs that stand for undefined functions and inline assembly. A pass generates their
//! bodies, which write to the memory that the arguments reach.

use std::sync::Arc;

use c_libc::Treatment;
use c_sema::{Access, PointeeBuilder};
use cfa::ir::{Body, Function, Linkage};
use cfa::{Construct, EdgeId, ExprId, FuncId, HavocOrigin, IntTy, Op, Scope, VarId};
use cfa_passes::{AssumedCall, Effects, Escape, OpaqueCall, Stub, StubArgument as Argument};

use crate::ast::Range;
use crate::layout::leaves;
use crate::symbols::SymbolKey;
use crate::types::Type;

use super::assumptions::Assumption;
use super::call::Call;
use super::lvalue::{PARTS, Place};
use super::promises::Writable;
use super::{Binding, Lower, Signature, Val};

/// Code whose effects are over-approximated: a function without a body, or inline assembly.
enum OpaqueCode {
    /// A function that the program declares, and whose outputs are inputs of the program.
    Function(Arc<str>),
    /// A function of an installed library, whose outputs are not modelled.
    Installed(Arc<str>),
    Assembly,
}

impl OpaqueCode {
    fn name(&self) -> &str {
        match self {
            Self::Function(name) | Self::Installed(name) => name,
            Self::Assembly => "asm",
        }
    }

    fn stub(&self, func: FuncId, arguments: Vec<Argument>) -> Stub {
        let name = self.name();
        let what = format!("memory that '{name}' may change").into();
        let unmodelled = HavocOrigin::Unmodelled { what };
        let input = match self {
            Self::Function(_) | Self::Assembly => HavocOrigin::Output { function: name.into() },
            Self::Installed(_) => unmodelled.clone(),
        };
        let callee = (!matches!(self, Self::Assembly)).then(|| name.into());
        Stub { func, arguments, input, unmodelled, callee, modelled_callbacks: Vec::new() }
    }
}

impl<'a> Lower<'a> {
    /// Emits the assumed effects of a function without a body that is not in the C library. The
    /// function may write the memory that is reachable by the types of its arguments, within the
    /// `limits` for each, and call the functions that it finds there.
    pub(super) fn assume_effects(
        &mut self,
        call: &Call<'_, 'a>,
        treatment: Treatment,
        values: &[Val],
        limits: &[Writable],
    ) {
        let (Call { name, func, args, range, .. }, unit) = (*call, self.unit());
        if !self.is_evaluated() {
            return;
        }
        let read_only =
            unit.at_file_scope(name).map_or(&[][..], |id| unit.read_only_parameters(id));
        let params = func.map(|func| self.signatures[func.index()].params.clone());
        let mut arguments = Vec::new();
        for (at, (&arg, value)) in args.iter().zip(values).enumerate() {
            let value = self.with_array_type(arg, value);
            let Some(mut found) = self.possible_addresses(&value, range) else {
                return self.refuse_call(Construct::UndefinedCall(name.into()), values, range);
            };
            if let [Argument { escape, is_pointer: true, .. }] = &mut found[..] {
                let parameter = params.as_ref().and_then(|params| params.get(at));
                let writable = read_only.get(at) != Some(&true) && limits[at] != Writable::Nothing;
                let Access { pointee, member_size } =
                    self.pointees().argument(unit, arg, parameter, writable);
                let member_size = match limits[at] {
                    Writable::Bytes(bytes) => Some(bytes),
                    Writable::Nothing | Writable::Everything => member_size,
                };
                *escape = Escape { pointee, member_size, ..*escape };
                self.rely_on(Assumption::TypedAccess, range);
            }
            arguments.extend(found);
        }
        let escapes = Vec::from_iter(arguments.iter().map(|argument| argument.escape));
        let callee = if let Treatment::Installed(_) = treatment {
            OpaqueCode::Installed(name.into())
        } else {
            OpaqueCode::Function(name.into())
        };
        let stub = self.call_stub(callee, arguments, range);
        self.write_undefined_variables(name, range);
        // Even without arguments, it may use a function or a `jmp_buf` that an earlier call was given.
        let spellings = c_spec::Fact::SetsJump.functions();
        let has_setjmp = spellings.iter().any(|name| self.externals.contains_key(name));
        if stub.is_some() || has_setjmp || !self.taken_functions().is_empty() {
            let edge = self.marker(range);
            let call = AssumedCall { function: name.into(), edge: stub.unwrap_or(edge) };
            let effects = Effects::Assumed(call);
            self.annotations.callbacks.calls.push(OpaqueCall { edge, arguments: escapes, effects });
        }
    }

    /// Records a variable that no file defines, and that functions without a body may change.
    pub(super) fn note_undefined_variable(&mut self, binding: &Binding) {
        let (Binding::Var(_, ty) | Binding::Place(_, ty)) = binding else { return };
        let booleans = self.boolean_offsets(ty);
        let undefined = &mut self.undefined_variables;
        match binding {
            Binding::Var(var, _) => _ = undefined.variables.insert(*var, !booleans.is_empty()),
            Binding::Place(Place::Vars(slots, _), _) => {
                let parts = slots.iter().map(|slot| (slot.var, booleans.contains(&slot.offset)));
                undefined.variables.extend(parts);
            }
            Binding::Place(Place::Memory(at), _) => _ = undefined.objects.insert(*at, booleans),
            _ => {}
        }
    }

    /// Emits a call of a generated function that havocs the variables which no file defines, since
    /// `callee` may change them. The function's body is added later, because later blocks may
    /// declare more such variables.
    fn write_undefined_variables(&mut self, callee: &str, range: Range) {
        let has_any = self.symbols.externals().any(|(name, symbol)| {
            let key = SymbolKey { name, unit: None };
            !symbol.is_function
                && (self.preanalysis.is_symbol_named(key) || self.preanalysis.is_symbol_taken(key))
                && self.is_undefined_object(key)
        });
        if has_any {
            let name = self.names.fresh(&format!("(variables of {callee})"));
            let func = self.generated_function(name, Vec::new(), range);
            self.emit(Op::Call { callee: func, args: Vec::new(), result: None }, range);
            let mut writer = OpaqueCode::Function(callee.into()).stub(func, Vec::new());
            let what = format!("value that '{callee}' leaves in a variable that no file defines");
            writer.input = HavocOrigin::Unmodelled { what: what.into() };
            self.undefined_variables.writers.push(writer);
        }
    }

    /// Guesses the specification of a function without a body, for the report.
    pub(super) fn draft_specification(&mut self, func: FuncId) {
        let name = &self.funcs[func.index()].name;
        let ty = self.signatures[func.index()].function_type();
        if !self.drafts.contains_key(name)
            && let Some(draft) = c_libc::draft_specification(self.unit(), name, &ty)
        {
            self.drafts.insert(name.clone(), draft);
        }
    }

    /// Havocs all that is reachable from the operands of inline assembly.
    pub(super) fn assembly_effects(&mut self, values: &[Val], range: Range) {
        if !self.is_evaluated() {
            return;
        }
        let mut arguments = Vec::new();
        for value in values {
            let Some(found) = self.possible_addresses(value, range) else {
                return self.unsupported(Construct::UndefinedCall("asm".into()), range);
            };
            arguments.extend(found);
        }
        self.call_stub(OpaqueCode::Assembly, arguments, range);
    }

    /// The table that describes, by type, which memory and functions code without a body can reach
    /// through a pointer. Created on first use.
    fn pointees(&mut self) -> &mut PointeeBuilder<'a> {
        let builder = self.pointees.take().unwrap_or_else(|| {
            let units = self.asts.iter().enumerate().map(|(file, ast)| self.model.unit(file, ast));
            let mut taken = Vec::new();
            for (index, function) in self.funcs.iter().enumerate() {
                if self.preanalysis.is_function_taken(&function.name) {
                    taken.push((FuncId::new(index), self.signatures[index].function_type()));
                }
            }
            PointeeBuilder::new(self.records, self.machine, units, taken)
        });
        self.pointees.insert(builder)
    }

    /// Creates a stub that stands for the effects of the `opaque` code on the memory that
    /// `arguments` reach, and emits its call. Returns the call's edge, or `None` if there are no
    /// arguments.
    fn call_stub(
        &mut self,
        opaque: OpaqueCode,
        mut arguments: Vec<Argument>,
        range: Range,
    ) -> Option<EdgeId> {
        if arguments.is_empty() {
            return None;
        }
        for &Argument { escape, .. } in &arguments {
            if self.pointees().pointees[escape.pointee].is_writable() {
                self.check_opaque_write(escape.pointer, range);
            }
        }
        let (func, word) = (FuncId::new(self.funcs.len()), self.machine.size_type());
        let name = self.names.fresh(&format!("(effects of {})", opaque.name()));
        let (mut params, mut args) = (Vec::new(), Vec::new());
        for Argument { escape: Escape { pointer, .. }, .. } in &mut arguments {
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
        self.generated_function(name, params, range);
        self.emit(Op::Call { callee: func, args, result: None }, range);
        self.annotations.stubs.push(opaque.stub(func, arguments));
        self.graph
            .edges
            .iter()
            .rposition(|edge| matches!(edge.op, Op::Call { .. }))
            .map(EdgeId::new)
    }

    /// Adds a function whose edges a pass generates.
    fn generated_function(&mut self, name: Arc<str>, params: Vec<VarId>, range: Range) -> FuncId {
        let func = FuncId::new(self.funcs.len());
        let body = Body { entry: self.graph.node(func, true), exit: self.graph.node(func, true) };
        let (linkage, span) = (Linkage::Internal, self.span(range));
        self.funcs.push(Function {
            name,
            linkage,
            meets_devices: false,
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
            ignored_lists: Vec::new(),
            unspecified: true,
        });
        func
    }

    /// The parts of a value that may be addresses, without types; `None` if they are not modelled.
    pub(super) fn possible_addresses(
        &mut self,
        value: &Val,
        range: Range,
    ) -> Option<Vec<Argument>> {
        let word = self.machine.size_type();
        let (mut pointers, mut writable, mut booleans) = (Vec::new(), true, Vec::new());
        match value {
            Val::Int(pointer, Type::Pointer(target)) => {
                self.memory.note_type(value);
                pointers.push(*pointer);
                booleans = self.boolean_offsets(target);
            }
            Val::Int(_, Type::VaList) => return None,
            Val::Int(value, Type::Int(_) | Type::BitInt(_))
                if self.exprs.ty(*value).bits >= word.bits =>
            {
                pointers.push(self.exprs.cast(*value, word));
            }
            Val::Aggregate(Place::Memory(address), _) => {
                (pointers, writable) = (vec![*address], false)
            }
            Val::Aggregate(place, ty) => {
                for leaf in leaves(ty, self.records, self.machine, PARTS)? {
                    for at in 0..leaf.ty.bits / word.bits {
                        let part =
                            self.offset_place(place, leaf.offset + u64::from(at * word.bits / 8));
                        pointers.push(self.load(&part, word, None, range));
                    }
                }
            }
            Val::Opaque(ty, _) if !ty.is_float() => return None,
            _ => {}
        }
        pointers.retain(|&pointer| self.exprs.as_const(pointer).is_none());
        let is_pointer = matches!(value, Val::Int(_, Type::Pointer(_)));
        let is_integer = !is_pointer && matches!(value, Val::Int(..));
        let argument = |pointer| {
            let escape = Escape {
                pointer,
                pointee: self.pointees().untyped(writable),
                member_size: None,
                is_integer,
            };
            Argument { escape, is_pointer, booleans: booleans.clone() }
        };
        Some(pointers.into_iter().map(argument).collect())
    }

    pub(super) fn any_integer(&mut self, origin: HavocOrigin, ty: IntTy, range: Range) -> ExprId {
        let var = self.temporary(ty);
        self.emit(Op::Havoc { var, origin }, range);
        self.exprs.var(var, ty)
    }
}
