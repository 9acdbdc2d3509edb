// SPDX-License-Identifier: Apache-2.0
//! Register bytecode and register allocation.
//!
//! Registers have 64 bits and hold sign- or zero-extended values, so comparisons and bitwise
//! operators are width-independent. Each variable has its own register; those of recursive
//! functions are caller-saved.

use cfa::Program;
use cfa::Step;
use cfa::ids::{EdgeId, FuncId, NodeId, RegionId, VarId};
use cfa::ir::{AllocKind, FloatFn, FloatOp, FloatTy, IntTy, Roots, Scope};
use rustc_hash::FxHashMap;

use crate::TooLarge;

/// Number of a register.
pub(crate) type Reg = u16;

/// How many registers there are; all register numbers are valid.
pub(crate) const REGISTERS: usize = 1 << 16;

/// The width and signedness of an integer operand, encoded in one byte to keep instructions small.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RegTy {
    I8,
    U8,
    I16,
    U16,
    I32,
    U32,
    I64,
    U64,
}

impl RegTy {
    pub(crate) fn of(ty: IntTy) -> Self {
        match (ty.bits, ty.signed) {
            (8, true) => RegTy::I8,
            (8, false) => RegTy::U8,
            (16, true) => RegTy::I16,
            (16, false) => RegTy::U16,
            (32, true) => RegTy::I32,
            (32, false) => RegTy::U32,
            (64, true) => RegTy::I64,
            (64, false) => RegTy::U64,
            _ => unreachable!("the automaton has integers of 8, 16, 32 and 64 bits"),
        }
    }

    pub(crate) fn ty(self) -> IntTy {
        let (bits, signed) = match self {
            RegTy::I8 => (8, true),
            RegTy::U8 => (8, false),
            RegTy::I16 => (16, true),
            RegTy::U16 => (16, false),
            RegTy::I32 => (32, true),
            RegTy::U32 => (32, false),
            RegTy::I64 => (64, true),
            RegTy::U64 => (64, false),
        };
        IntTy { bits, signed }
    }

    pub(crate) fn bytes(self) -> usize {
        self.ty().bits as usize / 8
    }

    /// Wraps `value` into this type and extends it to 64 bits.
    #[inline]
    pub(crate) fn wrap(self, value: u64) -> u64 {
        match self {
            RegTy::I8 => value as i8 as u64,
            RegTy::U8 => u64::from(value as u8),
            RegTy::I16 => value as i16 as u64,
            RegTy::U16 => u64::from(value as u16),
            RegTy::I32 => value as i32 as u64,
            RegTy::U32 => u64::from(value as u32),
            RegTy::I64 | RegTy::U64 => value,
        }
    }

    /// The integer that a register represents.
    #[inline]
    pub(crate) fn value(self, register: u64) -> i128 {
        if matches!(self, RegTy::I64 | RegTy::I32 | RegTy::I16 | RegTy::I8) {
            i128::from(register as i64)
        } else {
            i128::from(register)
        }
    }
}

/// An instruction. The target register comes first, then the operands; jumps carry their
/// destination.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Instr {
    Copy(Reg, Reg),
    AddI32(Reg, Reg, Reg),
    AddU32(Reg, Reg, Reg),
    Add64(Reg, Reg, Reg),
    SubI32(Reg, Reg, Reg),
    SubU32(Reg, Reg, Reg),
    Sub64(Reg, Reg, Reg),
    MulI32(Reg, Reg, Reg),
    MulU32(Reg, Reg, Reg),
    Mul64(Reg, Reg, Reg),
    And(Reg, Reg, Reg),
    Or(Reg, Reg, Reg),
    Xor(Reg, Reg, Reg),
    MulOverflows(RegTy, Reg, Reg, Reg),
    Div(RegTy, Reg, Reg, Reg),
    Rem(RegTy, Reg, Reg, Reg),
    Shl(RegTy, Reg, Reg, Reg),
    Shr(RegTy, Reg, Reg, Reg),
    Complement(RegTy, Reg, Reg),
    Wrap(RegTy, Reg, Reg),
    Eq(Reg, Reg, Reg),
    Ne(Reg, Reg, Reg),
    LtS(Reg, Reg, Reg),
    LeS(Reg, Reg, Reg),
    LtU(Reg, Reg, Reg),
    LeU(Reg, Reg, Reg),
    /// 1 if the operand is 0, else 0.
    Not(Reg, Reg),
    BothTrue(Reg, Reg, Reg),
    AnyTrue(Reg, Reg, Reg),
    /// The second operand if the first one is not 0, else the third.
    Select(Reg, Reg, Reg, Reg),
    Float(FloatOp, FloatTy, Reg, Reg, Reg),
    FloatFn(FloatFn, FloatTy, Reg, Reg),
    FloatEq(FloatTy, Reg, Reg, Reg),
    FloatLt(FloatTy, Reg, Reg, Reg),
    FloatLe(FloatTy, Reg, Reg, Reg),
    /// Converts an integer of the given type to a floating-point number.
    FloatFromInt(FloatTy, RegTy, Reg, Reg),
    FloatToInt(FloatTy, RegTy, Reg, Reg),
    FloatToFloat(FloatTy, Reg, Reg),
    Jump(u32),
    /// A back jump; consumes fuel.
    Loop(u32),
    JumpZero(Reg, u32),
    JumpNonzero(Reg, u32),
    JumpEq(Reg, Reg, u32),
    JumpNe(Reg, Reg, u32),
    JumpLtS(Reg, Reg, u32),
    JumpLeS(Reg, Reg, u32),
    JumpLtU(Reg, Reg, u32),
    JumpLeU(Reg, Reg, u32),
    /// Jumps if the inputs choose this edge of a nondeterministic branch.
    JumpTaken(EdgeId, u32),
    /// A bounds check: ends the run with an invalid access unless the address in the register lies
    /// in the entry of `Code::ranges` with the given index.
    Within(Reg, u32),
    Load(RegTy, Reg, Reg),
    /// As `Load`, but bytes without a defined value make the flag in the third register 0.
    LoadLazy(RegTy, Reg, Reg, Reg),
    /// Stores a value in memory. The registers hold the address and the value.
    Store(RegTy, Reg, Reg),
    /// Marks the bytes at the address as uninitialised.
    StorePoison(RegTy, Reg),
    /// Like `Load`, but in a shadow region. `ShadowStore` and `ShadowZero` likewise correspond to
    /// `Store` and `Zero`.
    ShadowLoad(RegTy, Reg, Reg, RegionId),
    ShadowStore(RegTy, Reg, Reg, RegionId),
    ShadowZero(Reg, Reg, RegionId),
    /// Allocates an object. The fields are the target register, the register with the size, and
    /// the kind of the object.
    Alloc(Reg, Reg, AllocKind),
    /// Sets the register to the address of a heap object that is unreachable from the roots, or
    /// to 0. The last field is the function that executes the instruction.
    FindLeak(Reg, Roots, FuncId),
    /// Creates the argument strings and stores their addresses in `argv`. The fields are the
    /// pointer type and the registers with the vector's address and size in bytes.
    Arguments(RegTy, Reg, Reg),
    Free(Reg),
    /// Sets a range of memory to 0. The registers hold the address and the size.
    Zero(Reg, Reg),
    /// Requests an input of the given type and puts it in the register.
    Input(RegTy, Reg),
    /// Ends the run if the variable's initialisation flag is 0.
    NeedValue(Reg, VarId),
    /// Starts the lifetime of the function's local objects.
    StorageLive(FuncId),
    /// Ends the lifetime of the function's local objects.
    StorageDead(FuncId),
    /// Write-protects constant objects.
    Seal,
    /// Saves the registers of a function.
    Save(FuncId),
    /// Restores the saved registers of a function.
    Restore(FuncId),
    /// Calls the code at the operand.
    Call(u32),
    Return,
    /// Counts the CFA step, and appends it to the run's path unless the limit of recorded steps is
    /// reached.
    Step(Step),
    Target(NodeId),
    Halt(NodeId),
    Unsupported,
    /// Stands for an endless loop without effects, and ends the run as diverging.
    Idle,
}

/// The registers of a function.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Frame {
    pub(crate) start: usize,
    pub(crate) end: usize,
}

/// The register allocation.
#[derive(Clone, Debug)]
pub(crate) struct Registers {
    /// The register of each variable, if it has one.
    vars: Vec<Option<Reg>>,
    /// The initialisation flag of each variable that may be read uninitialised.
    flags: Vec<Option<Reg>>,
    /// The registers of each function.
    pub(crate) frames: Vec<Frame>,
    constants: FxHashMap<u64, Reg>,
    temporaries: Vec<Reg>,
    /// The contents of the registers at the start of a run.
    pub(crate) initial: Vec<u64>,
}

impl Registers {
    /// Allocates registers for the `used` variables and flags for the `flagged` ones.
    pub(crate) fn new(
        program: &Program,
        used: impl Fn(VarId) -> bool,
        flagged: impl Fn(VarId) -> bool,
    ) -> Result<Self, TooLarge> {
        let mut of_scope: Vec<Vec<VarId>> = vec![Vec::new(); program.funcs.len() + 1];
        for index in 0..program.vars.len() {
            let var = VarId::new(index);
            let scope = match program.var(var).scope {
                Scope::Global => program.funcs.len(),
                Scope::Local(func) => func.index(),
            };
            if used(var) {
                of_scope[scope].push(var);
            }
        }
        let mut registers = Registers {
            vars: vec![None; program.vars.len()],
            flags: vec![None; program.vars.len()],
            frames: Vec::with_capacity(of_scope.len()),
            constants: FxHashMap::default(),
            temporaries: Vec::new(),
            initial: Vec::new(),
        };
        for vars in &of_scope {
            let start = registers.initial.len();
            for &var in vars {
                registers.vars[var.index()] = Some(registers.fresh(0)?);
                if flagged(var) {
                    registers.flags[var.index()] = Some(registers.fresh(0)?);
                }
            }
            registers.frames.push(Frame { start, end: registers.initial.len() });
        }
        Ok(registers)
    }

    fn fresh(&mut self, value: u64) -> Result<Reg, TooLarge> {
        let reg = Reg::try_from(self.initial.len()).map_err(|_| TooLarge)?;
        self.initial.push(value);
        Ok(reg)
    }

    pub(crate) fn constant(&mut self, value: u64) -> Result<Reg, TooLarge> {
        if let Some(&reg) = self.constants.get(&value) {
            return Ok(reg);
        }
        let reg = self.fresh(value)?;
        self.constants.insert(value, reg);
        Ok(reg)
    }

    /// The register of the temporary with this index.
    pub(crate) fn temporary(&mut self, number: usize) -> Result<Reg, TooLarge> {
        while self.temporaries.len() <= number {
            let reg = self.fresh(0)?;
            self.temporaries.push(reg);
        }
        Ok(self.temporaries[number])
    }

    pub(crate) fn var(&self, var: VarId) -> Reg {
        self.vars[var.index()].expect("all variables in the code have registers")
    }

    pub(crate) fn find(&self, var: VarId) -> Option<Reg> {
        self.vars[var.index()]
    }

    pub(crate) fn flag(&self, var: VarId) -> Option<Reg> {
        self.flags[var.index()]
    }
}
