// SPDX-License-Identifier: Apache-2.0
//! The operations of edges, other than branches and calls.

use cfa::{AllocKind, EdgeId, ExprId, HavocOrigin, IntTy, Op, PointerExpr, Program, Scope, VarId};

use super::{Interpreter, size_of_type};
use crate::contents::{Byte, Contents, number_of};
use crate::evaluation::{Evaluation, Value};
use crate::memory::Location;
use crate::{AccessError, End, InputRequest, Inputs, NanSign, Storage};

/// The most strings that are created for `argv`, and their greatest length.
const MAX_ARGUMENTS: u64 = 1 << 6;
const MAX_CHARACTERS: usize = 1 << 8;
/// The units of work of an access to memory.
const ACCESS_WORK: usize = 4;
/// The units of work of a typical iteration, which takes one unit of fuel.
const WORK_PER_FUEL: usize = 8;

impl Interpreter {
    /// Evaluates an operand of `edge`. If `may_be_poison` is false, or if the expression may be
    /// undefined, poison ends the run.
    #[inline]
    fn evaluate(
        &mut self,
        program: &Program,
        edge: EdgeId,
        operand: ExprId,
        may_be_poison: bool,
    ) -> Result<Value, End> {
        let mut evaluation = Evaluation::new(&program.exprs, &self.state.variables);
        let number = evaluation.number(operand);
        self.work += evaluation.operators;
        match (evaluation.poisoned, evaluation.undefined) {
            (None, None) => Ok(Value::known(number)),
            (None, Some(undefined)) => Err(End::Undefined(edge, undefined.into())),
            (Some(_), _)
                if program.exprs.is_total(operand)
                    && let poison = evaluation.poison(operand, &mut Default::default())
                    && (poison == 0 || may_be_poison) =>
            {
                Ok(Value { number, poison })
            }
            _ => Err(End::NeedsValue(edge, evaluation.poisoned)),
        }
    }

    /// The value of an operand of `edge` that must not be poison.
    #[inline]
    pub(super) fn number(
        &mut self,
        program: &Program,
        edge: EdgeId,
        id: ExprId,
    ) -> Result<i128, End> {
        Ok(self.evaluate(program, edge, id, false)?.number)
    }

    /// Executes the operation of the edge of `request`.
    pub(super) fn execute(
        &mut self,
        program: &Program,
        request: InputRequest,
        inputs: &mut dyn Inputs,
    ) -> Result<(), End> {
        let (edge, op) = (request.edge, &program.edge(request.edge).op);
        let is_local = |var: VarId| program.var(var).scope != Scope::Global;
        let (var, value) = match *op {
            Op::Assign { var, value } => (var, self.evaluate(program, edge, value, is_local(var))?),
            Op::Havoc { var, ref origin } => {
                (var, self.havoc(program, request, var, origin, inputs)?)
            }
            Op::Load { var, addr, .. } => {
                let ty = program.var(var).ty;
                let location = self.locate(program, edge, addr, size_of_type(ty))?;
                (var, self.load(request, location, ty, inputs)?)
            }
            Op::Store { addr, value, .. } => {
                let size = size_of_type(program.exprs.ty(value));
                let location = self.locate(program, edge, addr, size)?;
                let is_copy = matches!(program.exprs.get(value).kind, cfa::ExprKind::Var(_));
                let value = self.evaluate(program, edge, value, is_copy || location.0.is_some())?;
                return self.store(edge, location, size, value);
            }
            Op::Zero { addr, size, .. } => {
                let size = self.number(program, edge, size)? as u64;
                let location = self.locate(program, edge, addr, 0)?;
                return self.zero(edge, location, size);
            }
            Op::Alloc { var, size, kind, .. } => {
                // An object of unknown size may exist, as long as it is not used.
                let may_be_poison = self.storage == Storage::Poison && is_local(var);
                match self.evaluate(program, edge, size, may_be_poison)?.as_known() {
                    Some(size) => {
                        (var, self.allocate(program, request, size as u64, kind, inputs)?)
                    }
                    None => (var, Value::POISON),
                }
            }
            Op::Free { addr } => {
                let address = self.number(program, edge, addr)? as u64;
                let freed = self.state.memory.remove(address);
                if address != 0 && freed.is_none_or(|object| object.allocation.is_none()) {
                    return Err(End::Undefined(edge, AccessError::BadFree.into()));
                }
                return Ok(());
            }
            Op::Unsupported { .. } => return Err(End::Unsupported(edge)),
            Op::Skip | Op::Assume { .. } | Op::Call { .. } => {
                unreachable!("these are control flow")
            }
            Op::Object(_) => cfa::removed_by_passes(),
        };
        self.state.variables[var.index()] = value;
        Ok(())
    }

    fn havoc(
        &mut self,
        program: &Program,
        request: InputRequest,
        var: VarId,
        origin: &HavocOrigin,
        inputs: &mut dyn Inputs,
    ) -> Result<Value, End> {
        use HavocOrigin::*;
        let ty = program.var(var).ty;
        let number = match origin {
            Uninitialised | Placement | Derivation | EarlyOperand | Padding
                if self.storage == Storage::Poison =>
            {
                None
            }
            Unmodelled { .. } if !self.chooses_unmodelled => None,
            ForeignTarget => None,
            NanBits => self.nans.map(|sign| i128::from(sign == NanSign::Negative) << (ty.bits - 1)),
            Placement | Derivation | EarlyOperand | Padding => Some(0),
            LeakedObject(roots) => {
                let (before, leaked) = (self.work, self.find_leak(program, *roots));
                // A search may take long, so the run must pause sooner.
                self.state.jumps += ((self.work - before) / WORK_PER_FUEL) as u64;
                Some(leaked.unwrap_or(0).into())
            }
            Nondet { .. } | Output { .. } | External(_) | Uninitialised | Unmodelled { .. } => {
                Some(inputs.value(request, ty).ok_or(End::NeedsInput(request.edge))?)
            }
        };
        Ok(number.map_or(Value::POISON, |number| Value::known(ty.wrap(number))))
    }

    /// Where `edge` accesses `size` bytes. If the base object of the address is evident from its syntax,
    /// the access must lie within that object.
    fn locate(
        &mut self,
        program: &Program,
        edge: EdgeId,
        pointer: ExprId,
        size: u64,
    ) -> Result<Location, End> {
        self.work += ACCESS_WORK;
        let address = self.number(program, edge, pointer)? as u64;
        let shadow = program.edge(edge).op.accessed().filter(|&it| program.region(it).shadow);
        if shadow.is_none()
            && let Some(object) = base_object(program, pointer)
            && address.wrapping_sub(object.addr).saturating_add(size) > object.size
        {
            return Err(End::Undefined(edge, AccessError::Beyond.into()));
        }
        Ok((shadow, address))
    }

    /// Loads a value. With [`Storage::Inputs`], the bytes that were never written are inputs.
    fn load(
        &mut self,
        request: InputRequest,
        location: Location,
        ty: IntTy,
        inputs: &mut dyn Inputs,
    ) -> Result<Value, End> {
        let (edge, size) = (request.edge, size_of_type(ty));
        let bytes = self.state.memory.read(location, size);
        let mut bytes = bytes.map_err(|error| End::Undefined(edge, error.into()))?;
        if number_of(bytes).is_none() && self.storage == Storage::Inputs && location.0.is_none() {
            if bytes.contains(&Byte::Poison) {
                return Err(End::NeedsValue(edge, None));
            }
            for (byte, address) in bytes.iter_mut().zip(location.1..) {
                if *byte == Byte::Unwritten {
                    *byte =
                        Byte::Known(inputs.byte(request, address).ok_or(End::NeedsInput(edge))?);
                }
            }
            // A constant that another file defines has unknown contents too.
            let is_sealed = std::mem::take(&mut self.state.memory.is_sealed);
            self.write(edge, location, &bytes[..size as usize])?;
            self.state.memory.is_sealed = is_sealed;
        }
        Ok(number_of(bytes).map_or(Value::POISON, |number| Value::known(ty.wrap(number.into()))))
    }

    fn store(
        &mut self,
        edge: EdgeId,
        location: Location,
        size: u64,
        value: Value,
    ) -> Result<(), End> {
        let bytes = if value.poison == 0 {
            (value.number as u64).to_le_bytes().map(Byte::Known)
        } else {
            [Byte::Poison; 8]
        };
        self.write(edge, location, &bytes[..size as usize])
    }

    fn write(&mut self, edge: EdgeId, location: Location, bytes: &[Byte]) -> Result<(), End> {
        let write = |contents: &mut Contents, offset| contents.write(offset, bytes.iter().copied());
        let result = self.state.memory.modify(location, bytes.len() as u64, write);
        result.map_err(|error| End::Undefined(edge, error.into()))?;
        self.check_room(edge, 0)
    }

    fn zero(&mut self, edge: EdgeId, location: Location, size: u64) -> Result<(), End> {
        let object = self.state.memory.objects.get(&location.1);
        if size == 0 {
            Ok(())
        } else if location.0.is_none() && object.is_some_and(|object| object.size == size) {
            let clear = |contents: &mut Contents, _| *contents = Contents::filled_with(Byte::ZERO);
            let result = self.state.memory.modify(location, size, clear);
            result.map_err(|error| End::Undefined(edge, error.into()))
        } else {
            self.check_room(edge, size as usize)?;
            self.work += size as usize / 4;
            self.write(edge, location, &vec![Byte::ZERO; size as usize])
        }
    }

    /// Ends the run unless the memory limit allows for `more` bytes.
    fn check_room(&self, edge: EdgeId, more: usize) -> Result<(), End> {
        if self.state.memory.footprint.saturating_add(more.saturating_mul(4)) > self.max_bytes {
            return Err(End::Exhausted(edge, "memory"));
        }
        Ok(())
    }

    /// Allocates `size` bytes and returns their address, which `inputs` may choose. The vector `argv`
    /// gets the strings that `inputs` has.
    fn allocate(
        &mut self,
        program: &Program,
        request: InputRequest,
        size: u64,
        kind: AllocKind,
        inputs: &mut dyn Inputs,
    ) -> Result<Value, End> {
        let (edge, wanted) = (request.edge, inputs.address(request, size));
        self.work += 4 * ACCESS_WORK;
        self.check_room(edge, 0)?;
        let address = self.state.memory.alloc(size, kind, wanted).ok_or(match wanted {
            Some(_) => End::Undefined(edge, AccessError::BadAddress.into()),
            None => End::Exhausted(edge, "memory"),
        })?;
        inputs.allocated(request, address);
        let word = size_of_type(program.machine.size_type());
        let strings =
            if kind == AllocKind::Arguments { (size / word).saturating_sub(1) } else { 0 };
        for index in 0..strings.min(MAX_ARGUMENTS) {
            let Some(first) = inputs.character(request) else { break };
            let mut text = vec![Byte::Known(first)];
            while text.last() != Some(&Byte::ZERO) && text.len() < MAX_CHARACTERS {
                text.push(Byte::Known(inputs.character(request).unwrap_or(0)));
            }
            text.push(Byte::ZERO);
            let length = text.len() as u64;
            let string = self.allocate(program, request, length, AllocKind::Static, inputs)?;
            self.write(edge, (None, string.number as u64), &text)?;
            self.store(edge, (None, address + index * word), word, string)?;
        }
        Ok(Value::known(address.into()))
    }
}

/// The declared object that a non-constant address is derived from, such as `a` for `&a[i].x`.
fn base_object(program: &Program, address: ExprId) -> Option<&cfa::Object> {
    let PointerExpr::Offset { base, .. } = program.as_pointer(address)? else { return None };
    match program.as_address(base) {
        Some((object, _)) => Some(program.object(object)),
        None => base_object(program, base),
    }
}
