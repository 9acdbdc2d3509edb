// SPDX-License-Identifier: Apache-2.0
//! The lowering of a whole statement: its operands, the translation of its template, and the over-approximation of
//! what that leaves, by the constraints and clobbers.

use c_expand::{Assumption, Val};
use c_sema::types::Type;
use c_syntax::ast::Assembly;
use cfa::{Construct, ExprId, HavocOrigin, IntTy, ObjectOp, Op, Query, UndefinedFunctions};

use crate::processor::take_time;
use crate::tail_call::{self, TailCall};
use crate::template::{Statement, Template, is_memory};
use crate::translation::{Translation, translate};
use crate::{Function, Host, Lvalue};

/// An evaluated input or output operand of an `asm` statement. In lists of operands, the outputs
/// come first.
pub(crate) struct Operand {
    /// The constraint of the operand, such as `=&r`.
    pub(crate) constraint: String,
    /// The type of the operand, if it is an output.
    pub(crate) output: Option<Type>,
    /// The value of the operand before the statement, if the operand is read and is not in memory.
    pub(crate) value: Option<Val>,
    /// Whether the operand's constraint admits only memory.
    pub(crate) is_in_memory: bool,
    /// The address of the operand, if it has one.
    pub(crate) address: Option<ExprId>,
}

impl Operand {
    /// Whether the operand's constraint admits only constants.
    pub(crate) fn is_immediate(&self) -> bool {
        self.constraint.chars().all(|it| matches!(it, 'i' | 'n' | 'I'..='P'))
    }
}

/// The evaluated operands of a statement. An input in memory stands for its address.
struct Operands<H: Host> {
    outputs: Vec<H::Lvalue>,
    inputs: Vec<Val>,
    /// All operands, in the form that the translation takes.
    all: Vec<Operand>,
}

/// A return or a call of a C function with which an assembly template ends.
enum Exit {
    /// The template ends with an AVR's `reti`, which unmasks interrupts as the return from any
    /// handler does.
    FromHandler,
    /// The template ends with the return from a naked function.
    Return,
    Call(TailCall),
}

/// Removes from `template` the final instructions that leave the function, if any, and returns the
/// kind of exit.
fn split_off_exit(
    out: &impl Host,
    assembly: &Assembly<'_>,
    function: &Function,
    template: &mut Template,
) -> Option<Exit> {
    let is_reti = |last: &mut Statement| last.mnemonic == "reti";
    if function.is_naked && function.is_handler && template.statements.pop_if(is_reti).is_some() {
        return Some(Exit::FromHandler);
    }
    if function.is_naked && function.is_first && template.split_off_return() {
        return Some(Exit::Return);
    }
    if !assembly.outputs.is_empty() || !assembly.inputs.is_empty() {
        return None;
    }
    tail_call::split_off(template, |name| out.is_function(name)).map(Exit::Call)
}

/// Lowers an inline assembly statement. Modelled instructions are translated; the others are
/// over-approximated or become unsupported edges.
pub fn lower<H: Host>(out: &mut H, assembly: &Assembly<'_>) {
    let (mut template, function) =
        (Template::new(&assembly.template, out.machine().architecture), out.function());
    let mut targets = function
        .others
        .iter()
        .filter_map(|other| other.foreign_target(|name| !template.defines(name)));
    if let Some(label) = targets.next() {
        // No edge leads here from that jump, so nothing is known about the state.
        out.refuse(format!("the label '{label}', to which another statement of assembly jumps"));
    }
    let exit = split_off_exit(out, assembly, &function, &mut template);
    let arguments = matches!(exit, Some(Exit::Return)).then(|| out.scalar_arguments());
    let result = lower_template(out, assembly, &template, &function, arguments);
    let Some(exit) = exit else { return };
    // A return that only a loop precedes is still the only way out.
    let is_only_exit = matches!(exit, Exit::Return) && function.others.is_empty();
    let may_be_skipped = template.has_branch() || function.others.iter().any(Template::has_branch);
    let mut is_taken = out.exprs().truth_const(true);
    if may_be_skipped && !is_only_exit {
        let any = out.unmodelled("a branch in inline assembly", &Type::Int(IntTy::INT));
        is_taken = out.scalar(any, &Type::Bool);
    }
    out.when(is_taken, |out| match exit {
        Exit::Return => return_with(out, result),
        Exit::FromHandler => {
            // The handler must have saved the registers of the interrupted code itself.
            out.rely_on(Assumption::Assembly);
            out.return_from_naked(None);
        }
        Exit::Call(TailCall { callee, is_jump }) => {
            out.rely_on(Assumption::Assembly);
            out.call_with_any_arguments(&callee);
            if is_jump {
                return_with(out, None);
            }
        }
    });
}

/// Emits a return of `result` from the current function, or of an unmodelled value if `result` is
/// `None`.
fn return_with(out: &mut impl Host, result: Option<Val>) {
    let word = Type::Int(out.machine().size_type());
    let result = result.unwrap_or_else(|| out.unmodelled("result of inline assembly", &word));
    out.return_from_naked(Some(result));
}

/// Lowers a template after which execution continues. If the template is the body of a naked
/// function, `arguments` are given, and the function's result is returned if it is known.
fn lower_template<H: Host>(
    out: &mut H,
    assembly: &Assembly<'_>,
    template: &Template,
    function: &Function,
    arguments: Option<Vec<Val>>,
) -> Option<Val> {
    if out.is_concrete() && crate::x86::access_control_word(out, assembly, template) {
        return None;
    }
    let operands = evaluate(out, assembly, template.is_barrier());
    if assembly.has_labels {
        // No edge leads to the labels, so it blocks all proofs.
        out.refuse(Construct::from("inline assembly that jumps to labels").interfering());
        return None;
    }
    if template.traps() {
        out.end_process();
        return None;
    }
    let is_body = arguments.is_some();
    let translation = if template.is_barrier() && !is_body {
        template.statements.iter().for_each(|statement| take_time(out, statement));
        Translation { is_complete: true, ..Translation::default() }
    } else if out.is_concrete()
        && let Some(translation) = crate::x86::execute(out, template, &operands.all)
    {
        translation
    } else {
        translate(out, template, &operands.all, arguments)
    };
    if let Some(word) = translation.unmasking.as_ref().filter(|_| out.is_preemptible()) {
        let what = format!("inline assembly that may unmask interrupts by '{word}'");
        out.refuse(Construct::asynchronous(what));
    }
    if !translation.is_complete {
        let may_call = out.options().undefined_functions == UndefinedFunctions::Competition;
        // The name of a naked function is also the label of its first instruction.
        let is_label = |word: &str| is_body && word == function.name;
        let mut effect = template.undeclared_effect(
            may_call,
            |word| out.is_symbol(word) && !is_label(word),
            |word| out.is_function(word) && !is_label(word),
        );
        if let Some(name) = template.foreign_target(is_label) {
            let what = format!("inline assembly that jumps to the label '{name}'");
            effect.get_or_insert(Construct::asynchronous(what));
        }
        // No operand declares what it may do with its arguments.
        if is_body && template.accesses_memory() {
            effect.get_or_insert(
                "a naked function that accesses memory among instructions without a meaning".into(),
            );
        }
        if let Some(construct) = effect {
            out.refuse(construct);
            return None;
        }
        over_approximate(out, assembly, template, &operands);
    } else if template.stores() && out.has_threads() {
        out.refuse(WITH_THREADS);
    }
    write_outputs(out, assembly, template, &operands, &translation);
    translation.result
}

const WITH_THREADS: &str = "inline assembly on memory in a program with threads";

fn unmodelled_result() -> HavocOrigin {
    HavocOrigin::Unmodelled { what: "result of inline assembly".into() }
}

fn address_of(lvalue: &impl Lvalue) -> Option<Val> {
    Some(Val::Int(lvalue.address()?, Type::Pointer(lvalue.ty().clone().into())))
}

/// Emits a check that `operand` may be read, or written if `write`, provided that the operand is a
/// scalar in memory and not a bit-field. Aggregates are not checked, because they often overstate
/// what is accessed.
fn check<H: Host>(out: &mut H, operand: &H::Lvalue, write: bool) {
    if let Some(address) = operand.address().filter(|_| !operand.is_bit_field())
        && operand.ty().storage(out.machine()).is_some()
        && let Some(size) = out.size_of(operand.ty())
    {
        out.check_access(address, size, write);
    }
}

fn evaluate<H: Host>(out: &mut H, assembly: &Assembly<'_>, is_barrier: bool) -> Operands<H> {
    let architecture = out.machine().architecture;
    let (mut outputs, mut inputs, mut all) = (Vec::new(), Vec::new(), Vec::new());
    for &(constraint, at) in &assembly.outputs {
        let (output, is_in_memory) = (out.output(at), is_memory(constraint, architecture));
        if !(is_barrier && is_in_memory) {
            check(out, &output, true);
        }
        let is_read = constraint.contains('+') && !is_in_memory && !is_barrier;
        let value = is_read.then(|| out.rvalue(&output));
        let (constraint, ty) = (constraint.into(), Some(output.ty().clone()));
        all.push(Operand {
            constraint,
            output: ty,
            value,
            is_in_memory,
            address: output.address(),
        });
        outputs.push(output);
    }
    for &(constraint, at) in &assembly.inputs {
        let is_in_memory = is_memory(constraint, architecture);
        let lvalue = if is_in_memory { out.lvalue(at) } else { None };
        let value = match &lvalue {
            Some(input) => {
                if !is_barrier {
                    check(out, input, false);
                }
                if assembly.clobbers_memory && !is_barrier && input.address().is_none() {
                    out.refuse(
                        "inline assembly that may write to a variable that is only its input",
                    );
                }
                address_of(input).unwrap_or_else(|| out.rvalue(input))
            }
            None => out.value(at),
        };
        let value = match value {
            Val::Int(expr, ty) if !outputs.is_empty() && !out.exprs().is_constant(expr) => {
                Val::Int(out.saved_as(expr, &ty), ty)
            }
            value => value,
        };
        let (own, address) =
            ((!is_in_memory).then(|| value.clone()), lvalue.and_then(|it| it.address()));
        all.push(Operand {
            constraint: constraint.into(),
            output: None,
            value: own,
            is_in_memory,
            address,
        });
        inputs.push(value);
    }
    Operands { outputs, inputs, all }
}

/// Emits what the instructions that are not translated may do to memory.
fn over_approximate<H: Host>(
    out: &mut H,
    assembly: &Assembly<'_>,
    template: &Template,
    operands: &Operands<H>,
) {
    let has_memory = assembly.clobbers_memory
        || operands.all.iter().any(|it| it.output.is_some() && it.is_in_memory);
    if !has_memory && template.stores() {
        out.refuse("inline assembly that stores without a \"memory\" clobber");
    }
    if has_memory && out.has_threads() {
        out.refuse(WITH_THREADS);
    }
    out.rely_on(Assumption::Assembly);
    // The analysis of DMA takes the results to be computed from what the statement assigns.
    let has_devices = !out.options().firmware.device_memory.is_empty();
    for input in &operands.inputs {
        if has_devices && let &Val::Int(value, _) = input {
            let ty = out.exprs().ty(value);
            let var = out.integer_temporary(ty);
            out.emit(Op::Assign { var, value });
        }
    }
    // The clobber is then only a barrier for the compiler.
    let mut inputs = operands.all.iter().filter(|it| it.output.is_none());
    if template.accesses_only_operands()
        && inputs.all(|it| it.is_immediate() || it.constraint == "r")
    {
        let in_memory = operands
            .outputs
            .iter()
            .filter(|it| it.address().is_some() && it.ty().storage(out.machine()).is_none());
        for output in Vec::from_iter(in_memory) {
            out.overwrite(output, unmodelled_result());
        }
        return;
    }
    let gets_pointer = |it: &Operand| {
        matches!(it.value, Some(Val::Int(_, Type::Pointer(_)))) && !it.is_immediate()
    };
    if (assembly.clobbers_memory || template.accesses_memory())
        && operands.all.iter().any(gets_pointer)
    {
        out.rely_on(Assumption::AssemblyAccesses);
    }
    let mut exposed = if assembly.clobbers_memory { operands.inputs.clone() } else { Vec::new() };
    for (output, Operand { constraint, is_in_memory, .. }) in
        operands.outputs.iter().zip(&operands.all)
    {
        let is_scalar = output.ty().storage(out.machine()).is_some();
        if assembly.clobbers_memory && constraint.contains('+') {
            exposed.push(out.rvalue(output));
        }
        if !is_scalar
            || assembly.clobbers_memory && (*is_in_memory || constraint.contains(['m', 'o', 'g']))
        {
            exposed.extend(address_of(output));
        }
    }
    if template.stores()
        && (out.is_preemptible() || !out.options().firmware.device_memory.is_empty())
    {
        let outputs = operands.outputs.iter().filter_map(address_of);
        exposed.iter().cloned().chain(outputs).for_each(|it| refuse_device(out, it));
    }
    out.clobber_reachable(&exposed);
}

/// Emits an unsupported edge that is taken if `operand` points to device memory, since the model of
/// masks and registers would miss a store that is not translated.
fn refuse_device(out: &mut impl Host, operand: Val) {
    let word = out.machine().size_type();
    let Val::Int(value, Type::Int(_) | Type::Pointer(_)) = operand else { return };
    if out.exprs().ty(value).bits != word.bits {
        return;
    }
    let (pointer, var, bytes) =
        (out.exprs().cast(value, word), out.integer_temporary(word), out.size(1));
    out.emit(ObjectOp::Query { var, pointer, query: Query::IsDevice { bytes } }.into());
    let is_device = out.exprs().var(var, word);
    let what = "inline assembly that may store to a device";
    out.when(is_device, |out| out.refuse(Construct::asynchronous(what)));
}

fn write_outputs<H: Host>(
    out: &mut H,
    assembly: &Assembly<'_>,
    template: &Template,
    operands: &Operands<H>,
    translation: &Translation,
) {
    let (is_barrier, is_complete) = (template.is_barrier(), translation.is_complete);
    let origin = if !is_barrier && template.reads_inputs() {
        HavocOrigin::Output { function: "asm".into() }
    } else {
        unmodelled_result()
    };
    for (at, (output, operand)) in operands.outputs.iter().zip(&operands.all).enumerate() {
        if is_barrier && operand.constraint.contains('+') || is_complete && operand.is_in_memory {
            continue;
        }
        let Some(storage) = output.ty().storage(out.machine()) else {
            if is_complete || output.address().is_none() {
                out.overwrite(output, origin.clone());
            }
            continue;
        };
        let tied = assembly.inputs.iter().position(|(text, _)| text.parse() == Ok(at));
        let kept = tied.map(|input| &operands.inputs[input]).filter(|value| {
            matches!(value, Val::Int(expr, ty)
                if is_barrier && out.exprs().ty(*expr).bits == storage.bits && ty.is_float() == output.ty().is_float())
        });
        match translation.outputs.get(at).and_then(Option::as_ref).or(kept) {
            Some(value) => out.write(output, value.clone()),
            None => out.overwrite(output, origin.clone()),
        }
    }
}
