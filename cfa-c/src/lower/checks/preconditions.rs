// SPDX-License-Identifier: Apache-2.0
//! The preconditions of library functions (C17 7.1.4), checked at the call.
//!
//! They cover what a model does not access itself, and calls that are lowered without a model.

use cfa::{BinOp, CmpOp, ExprId, Fault, IntTy, Op, Operands, plain_name};

use super::Marker;
use crate::ast::{Expr, Range};
use crate::library::{called_name, names};
use crate::lower::assumptions::Assumption;
use crate::lower::call::Call;
use crate::lower::lvalue::Place;
use crate::lower::{Lower, Val};
use crate::types::Type;

/// A requirement on the arguments at some positions.
#[derive(Clone, Copy)]
enum Requirement {
    /// The pointer is not null even if nothing is accessed.
    NonNull(usize),
    /// The pointer can be read for as many bytes as the product of some arguments.
    Reads(usize, &'static [usize]),
    Writes(usize, &'static [usize]),
    /// The first argument has room for as many bytes as the second says, even if fewer are written.
    Capacity,
    /// Like `Writes(0, &[1])` with a size of type `int`, which may be negative.
    Line,
    /// The first two arguments do not overlap within as many bytes as the third says.
    Disjoint,
    String(usize),
    /// The string in the second argument can be copied to the first.
    Copies,
    /// The same as by `strncpy`.
    CopiesPadded,
    /// The same as by `strncat`.
    Appends,
    Stream(usize),
    /// The first argument is a stream whose lifetime ends.
    Closes,
    /// The requirement applies unless the argument is null.
    Optional(usize, &'static Requirement),
    /// The first argument is an index of glibc's tables for `<ctype.h>`.
    Character,
    NonZero,
    Negatable,
    /// The argument has no bit in common with the first argument minus one.
    Aligned(usize),
}

/// The requirements of a function, apart from those of its format; `None` if there is no entry.
fn requirements(name: &str) -> Option<&'static [Requirement]> {
    use Requirement::*;
    Some(match name {
        "memcpy" => &[NonNull(0), NonNull(1), Reads(1, &[2]), Writes(0, &[2]), Disjoint],
        "memmove" => &[NonNull(0), NonNull(1), Reads(1, &[2]), Writes(0, &[2])],
        "memset" => &[NonNull(0), Writes(0, &[2])],
        "memcmp" => &[NonNull(0), NonNull(1), Reads(0, &[2]), Reads(1, &[2])],
        "memmem" => &[NonNull(0), NonNull(2), Reads(0, &[1]), Reads(2, &[3])],
        "memrchr" => &[NonNull(0), Reads(0, &[2])],
        "memchr" | "strnlen" | "strndup" | "strstr" => &[NonNull(0)],
        "memccpy" | "strncmp" | "strncasecmp" | "swab" | "bsearch" => &[NonNull(0), NonNull(1)],
        "qsort" => &[NonNull(0), NonNull(3), Writes(0, &[1, 2])],
        "strcpy" | "stpcpy" => &[Copies],
        "strncpy" | "stpncpy" => &[NonNull(0), NonNull(1), Writes(0, &[2]), CopiesPadded],
        "strncat" => &[NonNull(1), Appends],
        "strspn" | "strcspn" | "strpbrk" | "strtok" | "strtok_r" | "strsep" | "fdopen" => {
            &[String(1)]
        }
        "puts" | "sscanf" | "strtod" | "strtof" | "atof" | "getenv" | "secure_getenv"
        | "unsetenv" | "open" | "open64" | "creat" | "access" | "remove" | "unlink" | "mkdir"
        | "rmdir" | "chdir" | "chmod" | "opendir" => &[String(0)],
        "fopen" | "fopen64" | "popen" | "rename" | "setenv" => &[String(0), String(1)],
        "perror" | "system" | "openlog" => &[Optional(0, &String(0))],
        "setlocale" => &[Optional(1, &String(1))],
        "error_at_line" => &[Optional(2, &String(2))],
        "snprintf" => &[Capacity],
        "read" => &[Writes(1, &[2])],
        "write" | "send" => &[Reads(1, &[2])],
        "fread" => &[Stream(3), Writes(0, &[1, 2])],
        "fwrite" => &[Stream(3), Reads(0, &[1, 2])],
        "fgets" => &[Stream(2), Line],
        "fputs" => &[String(0), Stream(1)],
        "fprintf" | "vfprintf" | "fscanf" | "getc" | "fgetc" | "feof" | "ferror" | "clearerr"
        | "fileno" | "fseek" | "ftell" | "rewind" => &[Stream(0)],
        "putc" | "fputc" | "ungetc" => &[Stream(1)],
        "getline" => &[Stream(2)],
        "getdelim" => &[Stream(3)],
        "fflush" => &[Optional(0, &Stream(0))],
        "fclose" => &[Stream(0), Closes],
        "isalnum" | "isalpha" | "isblank" | "iscntrl" | "isdigit" | "isgraph" | "islower"
        | "isprint" | "ispunct" | "isspace" | "isupper" | "isxdigit" | "tolower" | "toupper" => {
            &[Character]
        }
        "clz" | "clzl" | "clzll" | "ctz" | "ctzl" | "ctzll" => &[NonZero],
        "abs" | "labs" | "llabs" | "imaxabs" => &[Negatable],
        "memalign" => &[NonZero, Aligned(0)],
        "aligned_alloc" => &[NonZero, Aligned(0), Aligned(1)],
        _ => return None,
    })
}

impl<'a> Lower<'a> {
    /// Whether the requirements of a model imply that all its accesses are valid.
    pub(super) fn covers_accesses(&self, model: &str) -> bool {
        match called_name(model) {
            "memcpy" | "memmove" | "memset" | "memcmp" | "read" | "fread" | "fgets" => true,
            // An overlapping copy may overwrite the terminator of its source.
            "strcpy" | "stpcpy" | "strncpy" | "stpncpy" => self.checks.has(Fault::OverlappingCopy),
            _ => false,
        }
    }

    /// Whether the preconditions of a function need the address of a string literal argument.
    pub(in crate::lower) fn needs_literal(&self, name: &str, position: usize) -> bool {
        let mut all = requirements(plain_name(name)).into_iter().flatten();
        self.checks.has_memory()
            && all.any(|one| matches!(*one, Requirement::Reads(at, _) if at == position))
    }

    /// Checks a call of the library. A [`Val::Void`] stands for a string literal.
    pub(in crate::lower) fn check_preconditions(&mut self, call: &Call<'_, 'a>, values: &[Val]) {
        let name = plain_name(called_name(call.name));
        if !self.is_evaluated() || self.file >= self.library && !self.covers_accesses(name) {
            return;
        }
        self.checks.member_arrays = self.member_arrays(call, values);
        for &requirement in requirements(name).unwrap_or_default() {
            if (self.checks.has_memory() || matches!(requirement, Requirement::Negatable))
                && self.require(requirement, values, call.range).is_none()
            {
                self.unchecked(call.range);
            }
        }
        self.checks.member_arrays.clear();
        if self.checks.has_memory() && self.check_format(call, values).is_none() {
            self.unchecked(call.range);
        }
    }

    /// The arguments that are array members, with their sizes in bytes.
    fn member_arrays(&mut self, call: &Call<'_, 'a>, values: &[Val]) -> Vec<(ExprId, ExprId)> {
        let mut member = |(at, &arg)| {
            if !self.is_checked(Fault::OutOfBoundsPointer)
                || !matches!(self.ast().expr(arg), Expr::Member { .. })
            {
                return None;
            }
            let ty @ Type::Array(_, Some(2..)) = self.type_of(arg) else { return None };
            self.word_argument(values, at).zip(self.size_of(&ty))
        };
        call.args.iter().enumerate().filter_map(&mut member).collect()
    }

    /// Checks a call that has neither a body nor a model.
    pub(in crate::lower) fn check_skipped_call(&mut self, call: &Call<'_, 'a>, values: &[Val]) {
        let (name, in_library) = (plain_name(call.name), names::is_function(call.name));
        // The requirements of a modelled function omit what the model accesses.
        let is_described = || {
            names::is_side_effect_free(call.name)
                || requirements(name).is_some() && !crate::modelled_functions().contains(name)
        };
        let mut params =
            call.func.into_iter().flat_map(|func| self.signatures[func.index()].params.iter());
        let has_pointer = in_library && params.any(|ty| matches!(ty, Type::Pointer(_)))
            || values.iter().any(|value| {
                value.pointee().is_some()
                    || matches!(
                        value,
                        Val::Aggregate(_, Type::Record(_)) | Val::Int(_, Type::VaList)
                    )
            });
        if in_library {
            self.check_preconditions(call, values);
        }
        if self.checks.has_memory() && has_pointer && !is_described() {
            if in_library {
                self.unchecked(call.range);
            } else {
                self.rely_on(Assumption::ValidArguments, call.range);
            }
        }
    }

    /// Emits a check that is unknown if it is reachable.
    fn unchecked(&mut self, range: Range) {
        let always = self.exprs.truth_const(true);
        self.guard(Fault::UncheckedCall, always, Operands::None, range);
    }

    /// A pointer or integer argument, converted to `size_t`.
    pub(super) fn word_argument(&mut self, values: &[Val], at: usize) -> Option<ExprId> {
        match *values.get(at)? {
            Val::Int(value, Type::Int(_) | Type::Bool | Type::Pointer(_)) => {
                Some(self.exprs.cast(value, self.machine.size_type()))
            }
            _ => None,
        }
    }

    /// Emits the guards of a requirement; `None` if an argument is missing or not modelled.
    fn require(&mut self, requirement: Requirement, values: &[Val], range: Range) -> Option<()> {
        use Requirement::*;
        let word = self.machine.size_type();
        let one = self.exprs.constant(word, 1);
        let words = Vec::from_iter((0..values.len()).map(|at| self.word_argument(values, at)));
        let arg = |at: usize| *words.get(at)?;
        let first = || if let Val::Int(value, _) = values.first()? { Some(*value) } else { None };
        match requirement {
            String(at) | Optional(at, _) if matches!(values.get(at)?, Val::Void) => {}
            // The models guard the accesses that these stand for.
            Copies | CopiesPadded | Appends if !self.checks.has(Fault::OverlappingCopy) => {}
            NonNull(_) | Capacity if !self.checks.has(Fault::Precondition) => {}
            NonNull(at) => {
                let null = self.exprs.not(arg(at)?);
                self.guard_if_possible(Fault::NullDereference, null, Operands::None, range);
            }
            Capacity => self.check_buffer(arg(0)?, arg(1)?, true, range),
            Reads(at, factors) | Writes(at, factors) => {
                let mut bytes = arg(factors[0])?;
                for &factor in &factors[1..] {
                    bytes = self.saturating_product(bytes, arg(factor)?);
                }
                self.check_buffer(arg(at)?, bytes, matches!(requirement, Writes(..)), range);
            }
            Line => {
                let (line, bytes) = (arg(0)?, arg(1)?);
                let size = self.exprs.cast(bytes, IntTy::INT);
                let positive = self.outside(size, i128::MIN, 0);
                self.when(positive, range, |lower| lower.check_range(line, bytes, true, range));
            }
            Disjoint => self.check_disjoint([arg(0)?, arg(1)?], [arg(2)?; 2], range),
            String(at) => _ = self.check_string(arg(at)?, 8, None, range),
            Copies => {
                let length = self.check_string(arg(1)?, 8, None, range);
                let bytes = self.exprs.binary(BinOp::Add, length, one);
                self.check_range(arg(0)?, bytes, true, range);
                self.check_disjoint([arg(0)?, arg(1)?], [bytes; 2], range);
            }
            CopiesPadded | Appends => {
                let (to, from, limit) = (arg(0)?, arg(1)?, arg(2)?);
                let length = self.check_string(from, 8, Some(limit), range);
                let terminated = self.exprs.binary(BinOp::Add, length, one);
                let is_short = self.exprs.cmp(CmpOp::Lt, length, limit);
                let (read, mut written) = (self.exprs.ite(is_short, terminated, limit), limit);
                if matches!(requirement, Appends) {
                    let before = self.check_string(to, 8, None, range);
                    written = self.exprs.binary(BinOp::Add, before, terminated);
                }
                self.when(limit, range, |lower| {
                    lower.check_disjoint([to, from], [written, read], range)
                });
            }
            Stream(at) => {
                self.check_range(arg(at)?, one, false, range);
                self.emit_marker(Marker::Stream, arg(at)?, range);
            }
            Closes => self.emit_marker(Marker::Close, arg(0)?, range),
            Optional(at, inner) => {
                let mut result = None;
                self.when(arg(at)?, range, |lower| result = lower.require(*inner, values, range));
                result?;
            }
            Character => self.check_character(first()?, range),
            Negatable => self.check_negation(first()?, range),
            NonZero => {
                let (cond, operands) = (self.exprs.not(first()?), Operands::Value(first()?));
                self.guard_if_possible(Fault::Precondition, cond, operands, range);
            }
            Aligned(at) => {
                let mask = self.exprs.binary(BinOp::Sub, arg(0)?, one);
                let cond = self.exprs.binary(BinOp::BitAnd, arg(at)?, mask);
                self.guard_if_possible(Fault::Precondition, cond, Operands::Value(arg(at)?), range);
            }
        }
        Some(())
    }

    fn saturating_product(&mut self, a: ExprId, b: ExprId) -> ExprId {
        let overflows = self.overflows(BinOp::Mul, a, b);
        let most = self.exprs.constant(self.machine.size_type(), -1);
        let product = self.exprs.binary(BinOp::Mul, a, b);
        self.exprs.ite(overflows, most, product)
    }

    /// Checks a range, unless it is empty.
    fn check_buffer(&mut self, address: ExprId, bytes: ExprId, write: bool, range: Range) {
        self.when(bytes, range, |lower| lower.check_range(address, bytes, write, range));
    }

    pub(super) fn check_disjoint(
        &mut self,
        [to, from]: [ExprId; 2],
        bytes: [ExprId; 2],
        range: Range,
    ) {
        if self.checks.has(Fault::OverlappingCopy) {
            let [from, written, read] = [from, bytes[0], bytes[1]].map(|id| self.saved(id, range));
            self.emit_marker(Marker::Copy { from, written, read }, to, range);
        }
    }

    /// Checks an argument of a function or macro of `<ctype.h>`. glibc accepts any `char`.
    pub(in crate::lower) fn check_character(&mut self, value: ExprId, range: Range) {
        if self.is_checked(Fault::Precondition) {
            let cond = self.outside(value, -128, 255);
            self.guard_if_possible(Fault::Precondition, cond, Operands::Value(value), range);
        }
    }

    /// Checks that a pointer could be freed.
    pub(in crate::lower) fn check_freeable(&mut self, pointer: ExprId, range: Range) {
        if self.checks.has(Fault::InvalidFree) {
            self.emit_marker(Marker::Freeable, pointer, range);
        }
    }

    /// Reads a string of at most `limit` characters of `bits` bits, and returns its length.
    pub(super) fn check_string(
        &mut self,
        text: ExprId,
        bits: u32,
        limit: Option<ExprId>,
        range: Range,
    ) -> ExprId {
        let address = self.exprs.as_const(text);
        let literal = (self.memory.texts.iter())
            .find(|(start, _, ty)| Some(i128::from(*start)) == address && ty.bits == bits);
        let Some(length) = literal.and_then(|(_, units, _)| units.iter().position(|&c| c == 0))
        else {
            return self.scan_string(text, bits, limit, range, |_, _| {});
        };
        let length = self.exprs.constant(self.machine.size_type(), length as i128);
        limit.map_or(length, |limit| {
            let is_short = self.exprs.cmp(CmpOp::Lt, length, limit);
            self.exprs.ite(is_short, length, limit)
        })
    }

    /// Emits a loop that visits the characters of a string, and returns their number.
    pub(super) fn scan_string(
        &mut self,
        text: ExprId,
        bits: u32,
        limit: Option<ExprId>,
        range: Range,
        visit: impl FnOnce(&mut Self, ExprId),
    ) -> ExprId {
        let word = self.machine.size_type();
        let [zero, one, step] = [0, 1, bits / 8].map(|n| self.exprs.constant(word, n.into()));
        let var = self.temporary(word);
        let length = self.exprs.var(var, word);
        self.emit(Op::Assign { var, value: zero }, range);
        let [head, body, next, after] = [(); 4].map(|()| self.fresh());
        self.flow_to(head, range);
        let more = limit.map_or(one, |limit| self.exprs.cmp(CmpOp::Lt, length, limit));
        self.assume(more, body, after, range);
        self.cur = body;
        let offset = self.exprs.binary(BinOp::Mul, length, step);
        let place = Place::Memory(self.displace(BinOp::Add, text, offset));
        let character = self.load(&place, IntTy { bits, signed: true }, None, range);
        self.check_initialised(character, range);
        self.assume(character, next, after, range);
        self.cur = next;
        visit(self, character);
        let value = self.exprs.binary(BinOp::Add, length, one);
        self.emit(Op::Assign { var, value }, range);
        self.jump(head, range);
        self.cur = after;
        length
    }
}
