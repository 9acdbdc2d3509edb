// SPDX-License-Identifier: Apache-2.0
//! Inline assembly, over-approximated by what its constraints and clobbers allow.

use c_expand::instructions;
use c_sema::assembly::{Template, is_memory, jump_to_labels, without_comments};
use cfa::{HavocOrigin, Roots, UndefinedFunctions};

use crate::ast::{Assembly, Range};
use crate::types::Type;

use super::assumptions::Assumption;
use super::checks::Use;
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};

impl<'a> Lower<'a> {
    pub(super) fn assembly(&mut self, assembly: &Assembly<'a>, range: Range) -> Val {
        let architecture = self.machine.architecture;
        let code = without_comments(&assembly.template, architecture);
        let template = Template::new(&code);
        let is_barrier =
            template.is_barrier() || self.preemptible && template.only_masks(architecture);
        let (outputs, inputs) = self.assembly_operands(assembly, is_barrier, range);
        if template.traps() && !assembly.has_labels {
            self.check_exit(Roots::StaticAndStack, range);
            self.cur = self.fresh();
            return Val::Void;
        }
        if self.known_instruction(&code, assembly, &outputs, &inputs, range).is_some() {
            return Val::Void;
        }
        let mut statuses = Vec::new();
        if self.preemptible {
            let constants = Vec::from_iter(inputs.iter().map(|input| match *input {
                Val::Int(value, _) => self.exprs.as_const(value),
                _ => None,
            }));
            let accesses = template.mask_accesses(architecture, outputs.len(), &constants);
            statuses = self.access_mask(accesses, &inputs, range);
            let accesses = template.priority_accesses(outputs.len(), inputs.len());
            statuses.extend(self.access_priority(&accesses, &inputs, range));
        }
        let may_call = self.options.undefined_functions == UndefinedFunctions::Competition;
        let is_symbol = |word: &str| {
            self.symbols.definition(self.file, word).is_some() || self.links.is_noreturn(word)
        };
        let is_function = |word: &str| self.symbols.is_function(self.file, word);
        let effect = template.undeclared_effect(may_call, is_symbol, is_function);
        if let Some(construct) = jump_to_labels(assembly).or(effect.filter(|_| !is_barrier)) {
            self.unsupported(construct, range);
            return Val::Void;
        }
        let has_memory =
            assembly.clobbers_memory || assembly.outputs.iter().any(|it| is_memory(it.0));
        if !has_memory && template.stores(architecture) {
            self.unsupported("inline assembly that stores without a \"memory\" clobber", range);
        }
        if !is_barrier && has_memory && self.has_threads() {
            self.unsupported("inline assembly on memory in a program with threads", range);
        }
        if !is_barrier {
            self.rely_on(Assumption::Assembly, range);
            let mut exposed = if assembly.clobbers_memory { inputs.clone() } else { Vec::new() };
            for ((constraint, _), output) in assembly.outputs.iter().zip(&outputs) {
                let is_scalar = output.ty.storage(self.machine).is_some();
                if assembly.clobbers_memory && constraint.contains('+') {
                    exposed.push(self.rvalue(output.clone(), range));
                }
                if !is_scalar || assembly.clobbers_memory && constraint.contains(['m', 'o', 'g']) {
                    exposed.extend(address_of(output));
                }
            }
            self.assembly_effects(&exposed, range);
        }
        let origin = if !is_barrier && template.reads_inputs() {
            HavocOrigin::Output { function: "asm".into() }
        } else {
            HavocOrigin::Unmodelled { what: "result of inline assembly".into() }
        };
        for (at, ((constraint, _), output)) in assembly.outputs.iter().zip(&outputs).enumerate() {
            if is_barrier && (constraint.contains('+') || is_memory(constraint)) {
                continue;
            }
            let Some(storage) = output.ty.storage(self.machine) else {
                if is_barrier || address_of(output).is_none() {
                    let value = self.any_value(origin.clone(), &output.ty, range);
                    match value {
                        Val::Aggregate(from, ty) => self.copy(&output.place, &from, &ty, range),
                        _ => self.unsupported("inline assembly with an output of this type", range),
                    }
                }
                continue;
            };
            if let Some((_, status)) = statuses.iter().rfind(|(output, _)| *output == at) {
                let value = self.convert_int(status.clone(), &output.ty, range);
                self.write(output, value, range);
                continue;
            }
            let tied = assembly.inputs.iter().position(|(text, _)| text.parse() == Ok(at));
            let value = match tied.map(|input| &inputs[input]) {
                Some(value @ Val::Int(expr, ty))
                    if is_barrier
                        && self.exprs.ty(*expr).bits == storage.bits
                        && ty.is_float() == output.ty.is_float() =>
                {
                    value.clone()
                }
                _ => self.havoc(origin.clone(), &output.ty, range),
            };
            let value = self.convert_int(value, &output.ty, range);
            self.write(output, value, range);
        }
        Val::Void
    }

    /// Lowers a template that is one instruction of the table, on registers; `None`, and no code, for any other.
    fn known_instruction(
        &mut self,
        code: &str,
        assembly: &Assembly<'a>,
        outputs: &[Lvalue],
        inputs: &[Val],
        range: Range,
    ) -> Option<()> {
        let instruction = c_sema::instructions::decode(code, self.machine.architecture)?;
        let mut operands = assembly.outputs.iter().chain(&assembly.inputs);
        let types = Vec::from_iter(outputs.iter().map(|output| output.ty.clone()));
        (operands.all(|it| matches!(it.0.trim_start_matches(['=', '&']), "r" | "l"))
            && !assembly.has_labels
            && instructions::is_expandable(instruction, &types, inputs, self.machine.size_type()))
        .then_some(())?;
        if let Some(result) = instructions::expand(&mut self.emitter(range), instruction, inputs) {
            let result = self.convert_int(result, &types[0], range);
            self.write(&outputs[0], result, range);
        }
        Some(())
    }

    /// Evaluates the outputs and inputs. An input in memory stands for its address.
    fn assembly_operands(
        &mut self,
        assembly: &Assembly<'a>,
        is_barrier: bool,
        range: Range,
    ) -> (Vec<Lvalue>, Vec<Val>) {
        let (mut outputs, mut inputs) = (Vec::new(), Vec::new());
        for &(constraint, operand) in &assembly.outputs {
            self.mark_use(operand, Use::Write);
            let mut output = self.lvalue(operand);
            // Another output may be a part of the address.
            if let Place::Memory(address) = &mut output.place
                && !self.exprs.is_constant(*address)
            {
                *address = self.saved(*address, range);
                self.memory.pointers.insert(*address);
            }
            if !(is_barrier && is_memory(constraint)) {
                self.check_operand(&output, true, range);
            }
            outputs.push(output);
        }
        for &(constraint, operand) in &assembly.inputs {
            let value = if is_memory(constraint) && self.unit().is_lvalue(operand) {
                let input = self.lvalue(operand);
                if !is_barrier {
                    self.check_operand(&input, false, range);
                }
                if assembly.clobbers_memory && !is_barrier && address_of(&input).is_none() {
                    self.unsupported(
                        "inline assembly that may write to a variable that is only its input",
                        range,
                    );
                }
                address_of(&input).unwrap_or_else(|| self.rvalue(input, range))
            } else {
                self.value(operand)
            };
            inputs.push(match value {
                Val::Int(expr, ty) if !outputs.is_empty() => {
                    Val::Int(self.saved_as(expr, &ty, range), ty)
                }
                value => value,
            });
        }
        (outputs, inputs)
    }

    /// Checks that a scalar operand is accessible. Aggregates often overstate what is accessed.
    fn check_operand(&mut self, operand: &Lvalue, write: bool, range: Range) {
        if let (&Place::Memory(address), None) = (&operand.place, operand.bits)
            && operand.ty.storage(self.machine).is_some()
            && let Some(size) = self.size_of(&operand.ty)
        {
            self.check_range(address, size, write, range);
        }
    }
}

fn address_of(lvalue: &Lvalue) -> Option<Val> {
    let Place::Memory(address) = lvalue.place else { return None };
    Some(Val::Int(address, Type::Pointer(lvalue.ty.clone().into())))
}
