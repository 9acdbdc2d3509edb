// SPDX-License-Identifier: Apache-2.0
//! Inline assembly, over-approximated by what its constraints and clobbers allow.

use cfa::{HavocOrigin, Roots, UndefinedFunctions};

use crate::ast::{Assembly, Range};
use crate::types::Type;

use super::assumptions::Assumption;
use super::checks::Use;
use super::lvalue::{Lvalue, Place};
use super::side_effects::OpaqueCode;
use super::{Lower, Val};

/// Instructions that only wait or order memory accesses.
const BARRIERS: [&str; 6] = ["nop", "rep", "pause", "mfence", "lfence", "sfence"];

/// Instructions whose results come from the environment.
const INPUTS: [&str; 5] = ["in", "inb", "inw", "inl", "rdtsc"];

/// Instructions that run other code or may not continue.
const TRANSFERS: &str = "call calll callq lcall ljmp ret retl retq iret iretq int int3 syscall \
                         sysenter hlt ud2 svc swi bkpt brk udf blx blr ecall ebreak";

/// Instructions that change the floating-point environment.
const MODE_SWITCHES: &str = "ldmxcsr vldmxcsr fldcw fldenv";

/// The statements of a template as lists of words, without labels.
fn statements(template: &str) -> Vec<Vec<&str>> {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"_%.".contains(c);
    let mut found = Vec::new();
    for mut text in template.split([';', '\n']) {
        while let Some((label, rest)) = text.split_once(':')
            && !label.trim().contains(is_separator)
        {
            text = rest;
        }
        found.push(Vec::from_iter(text.split(is_separator).filter(|word| !word.is_empty())));
    }
    found.retain(|words| !words.is_empty());
    found
}

/// Whether a constraint admits only memory operands.
fn is_memory(constraint: &str) -> bool {
    constraint.chars().all(|c| "=+&moV".contains(c))
}

impl<'a> Lower<'a> {
    pub(super) fn assembly(&mut self, assembly: &Assembly<'a>, range: Range) -> Val {
        let statements = statements(&assembly.template);
        let only = |names: &[&str]| statements.iter().all(|words| names.contains(&words[0]));
        let is_barrier = statements.iter().flatten().all(|word| BARRIERS.contains(word));
        let (outputs, inputs) = self.assembly_operands(assembly, is_barrier, range);
        if statements.first().is_some_and(|words| words[0] == "ud2") {
            self.check_exit(Roots::StaticAndStack, range);
            self.cur = self.fresh();
            return Val::Void;
        }
        if let Some(word) = self.undeclared_effect(&statements) {
            self.unsupported(format!("inline assembly that uses '{word}'"), range);
            return Val::Void;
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
            self.side_effects(OpaqueCode::Assembly, &exposed, &[], range);
        }
        let origin = if !is_barrier && only(&INPUTS) {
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
            let value = if is_memory(constraint) && self.is_lvalue(operand) {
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

    /// An instruction or symbol through which a template does more than its operands declare.
    fn undeclared_effect<'t>(&self, statements: &[Vec<&'t str>]) -> Option<&'t str> {
        let is_in =
            |list: &str, word: &str| list.split(' ').any(|one| one.eq_ignore_ascii_case(word));
        let may_call = self.undefined_functions == UndefinedFunctions::Competition;
        statements.iter().find_map(|words| {
            let is_indirect_jump =
                words[0].starts_with("jmp") && words.iter().any(|word| word.starts_with('%'));
            let transfers = is_indirect_jump || is_in(TRANSFERS, words[0]);
            if is_in(MODE_SWITCHES, words[0]) || transfers && !(may_call && words[0] == "call") {
                return Some(words[0]);
            }
            words[1..].iter().copied().find(|word| {
                self.symbols.definition(self.file, word).is_some() || self.links.is_noreturn(word)
            })
        })
    }
}

fn address_of(lvalue: &Lvalue) -> Option<Val> {
    let Place::Memory(address) = lvalue.place else { return None };
    Some(Val::Int(address, Type::Pointer(lvalue.ty.clone().into())))
}
