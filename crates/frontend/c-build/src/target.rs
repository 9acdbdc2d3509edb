// SPDX-License-Identifier: Apache-2.0
//! Decides the target: the compiler does if it reads the program, and otherwise the command line.

use cfa::{Dialect, IntTy, MachineModel, Packing};
use file_io::shown;

use crate::{Compiler, Remarks, Settings, Unit, is_clang, is_installed, probe};

/// The options that `--32` passes to a compiler for x86.
const ILP32: [&str; 3] = ["-m32", "-msse2", "-mfpmath=sse"];
const LP64: [&str; 1] = ["-m64"];

/// The target of all units.
pub struct Target {
    /// The sizes and alignments of the target's types.
    pub machine: MachineModel,
    /// The compiler's dialect of C; `None` if no compiler was asked.
    pub dialect: Option<Dialect>,
}

/// The dialect of gcc 12 for the value of `-std`, if there is one.
pub fn default_dialect(standard: Option<&str>) -> Dialect {
    let years = [
        ("89", 0),
        ("90", 0),
        ("99", 199_901),
        ("11", 201_112),
        ("2x", 202_000),
        ("23", 202_311),
        ("2y", 202_500),
    ];
    let found = years.into_iter().find(|(year, _)| standard.is_some_and(|it| it.ends_with(year)));
    found.map_or(Dialect::default(), |(_, standard)| Dialect { standard, ..Dialect::default() })
}

/// Determines the target platform of all `units`, from the options or by probing their compilers,
/// and sets up each unit's compiler for that platform. `preprocesses` says whether the preprocessor
/// will run, which requires a compiler.
pub(crate) fn decide(
    units: &mut [Unit],
    settings: &Settings<'_>,
    preprocesses: bool,
    Measurements(known): &mut Measurements,
    remarks: &mut Remarks,
) -> Result<Target, String> {
    let is_named = units.iter().any(|unit| unit.compiler.executable.is_some());
    let has_model = settings.ilp32 || settings.lp64 || settings.target.is_some();
    let has_machine_flags = units[0].compiler.target.iter().any(|flag| flag.starts_with("-m"));
    let is_needed = is_named || preprocesses || has_machine_flags;
    if let Some(triple) = settings.target {
        select_triple(units, triple, is_needed)?;
    }
    if !is_needed && (has_model || units[0].compiler.executable().is_err()) {
        let machine = stated(settings, &units[0].compiler)?;
        for Unit { compiler, .. } in units {
            compiler.target.extend(width_flags(settings).iter().map(|flag| flag.to_string()));
            compiler.is_bare_metal = !machine.is_linux;
        }
        return Ok(Target { machine, dialect: None });
    }
    let mut first = None;
    for Unit { path, compiler, .. } in units {
        let asked = Compiler { preprocessor: compiler.search_options(), ..compiler.clone() };
        let index = known.iter().position(|it| it.asked == asked).unwrap_or(known.len());
        if index == known.len() {
            known.push(measure(asked, settings)?);
        }
        let Measurement { flags, machine, dialect, .. } = &known[index];
        (compiler.target, compiler.is_bare_metal) = (flags.clone(), !machine.is_linux);
        let (first_path, common, first_dialect) =
            first.get_or_insert((path.clone(), *machine, *dialect));
        common.fuses |= machine.fuses;
        let (one, other) = (shown(first_path), shown(path));
        if (MachineModel { fuses: common.fuses, ..*machine }) != *common {
            let [ours, theirs] = [*common, *machine].map(|it| it.properties().join(", "));
            return Err(format!(
                "{one} is compiled for {ours} but {other} for {theirs}; verify them separately, \
                 or pass the option that differs to apply it to all files"
            ));
        }
        let meaning = |it: &Dialect| (it.compiler, it.version, it.is_c23(), it.zeroed_padding());
        if meaning(dialect) != meaning(first_dialect) {
            remarks.assumptions.insert(format!(
                "{other}, which is preprocessed for {dialect}, means the same for {first_dialect}"
            ));
        }
    }
    let (_, machine, dialect) = first.expect("there is a unit");
    Ok(Target { machine, dialect: Some(dialect) })
}

fn width_flags(settings: &Settings<'_>) -> &'static [&'static str] {
    match (settings.ilp32, settings.lp64) {
        (true, _) => &ILP32,
        (_, true) => &LP64,
        _ => &[],
    }
}

/// Makes the units compile for `triple`: with `--target` if their compiler is clang, and with
/// `TRIPLE-gcc` if no compiler is named. Fails if another compiler is named, or if that gcc
/// `is_needed` but not installed.
fn select_triple(units: &mut [Unit], triple: &str, is_needed: bool) -> Result<(), String> {
    let cross = format!("{triple}-gcc");
    for Unit { compiler, .. } in units {
        match &compiler.executable {
            Some(name) if is_clang(name) => compiler.target.push(format!("--target={triple}")),
            Some(name) => {
                return Err(format!("{name} decides its target itself; leave out --target"));
            }
            None if is_needed && !is_installed(&cross) => {
                return Err(format!(
                    "{cross} is needed to read the program, but is not installed; name a compiler \
                     with --cc, or pass a preprocessed file without -m options"
                ));
            }
            None => compiler.executable = Some(cross.clone()),
        }
    }
    Ok(())
}

/// The compilers that have been measured, so that none is asked twice.
#[derive(Default)]
pub(crate) struct Measurements(Vec<Measurement>);

/// What the probe has found out about a compiler.
struct Measurement {
    asked: Compiler,
    /// The compiler's options for the target, including the options for `--32` or `--64`.
    flags: Vec<String>,
    machine: MachineModel,
    dialect: Dialect,
}

/// Probes the compiler `asked`, with the options for `--32` or `--64` added if the user gave one. A
/// compiler that rejects those options is probed without them, and must have the requested pointer
/// width anyway.
fn measure(asked: Compiler, settings: &Settings<'_>) -> Result<Measurement, String> {
    let mut compiler = asked.clone();
    compiler.target.extend(width_flags(settings).iter().map(|flag| flag.to_string()));
    let mut result = probe::measure(&compiler);
    if result.is_err() && compiler != asked {
        compiler = asked.clone();
        result = probe::measure(&compiler);
    }
    let (machine, dialect) = result?;
    if settings.ilp32 && machine.pointer_bits != 32 || settings.lp64 && machine.pointer_bits != 64 {
        let name = asked.executable()?;
        return Err(format!("{name} compiles for {machine}; leave out --32 and --64"));
    }
    Ok(Measurement { asked, flags: compiler.target, machine, dialect })
}

/// The machine model that follows from the options alone, without running a compiler. Fails for an
/// unknown triple, or for an option that only a compiler can interpret.
fn stated(settings: &Settings<'_>, compiler: &Compiler) -> Result<MachineModel, String> {
    let mut machine = match settings.target {
        Some(triple) => MachineModel::named(triple).ok_or_else(|| {
            let known = MachineModel::NAMED.map(|(name, _)| name).join(", ");
            format!("the target '{triple}' is unknown; name its compiler with --cc, or use one of {known}")
        })?,
        None if settings.ilp32 => MachineModel::ILP32,
        None => MachineModel::LP64,
    };
    let wchar = machine.wchar;
    for flag in &compiler.target {
        match flag.as_str() {
            "-funsigned-char" | "-fno-signed-char" => machine.unsigned_char = true,
            "-fsigned-char" | "-fno-unsigned-char" => machine.unsigned_char = false,
            "-funsigned-bitfields" | "-fno-signed-bitfields" => machine.unsigned_bit_fields = true,
            "-fsigned-bitfields" | "-fno-unsigned-bitfields" => machine.unsigned_bit_fields = false,
            "-fcommon" | "-fno-common" => {}
            "-fshort-enums" => machine.short_enums = true,
            "-fno-short-enums" => machine.short_enums = false,
            "-fshort-wchar" => machine.wchar = IntTy { bits: 16, signed: false },
            "-fno-short-wchar" => machine.wchar = wchar,
            "-fpack-struct" => machine.packing = Packing::Packed,
            "-fno-pack-struct" => machine.packing = Packing::Natural,
            _ => match flag.strip_prefix("-fpack-struct=").map(str::parse) {
                Some(Ok(bytes @ (1 | 2 | 4 | 8 | 16))) => machine.packing = Packing::Limit(bytes),
                _ => {
                    return Err(format!(
                        "only a compiler can interpret {flag}; name one with --cc"
                    ));
                }
            },
        }
    }
    Ok(machine)
}
