// SPDX-License-Identifier: Apache-2.0
//! Proofs that are written for the CBMC starter kit, or for the template of FreeRTOS that preceded it.
//!
//! `make` generates the sources of a Makefile and expands its variables. Each setting becomes an option, is
//! reported as not honoured, or makes the proof fail with its name.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use itertools::Itertools;

use crate::cache::Cache;
use crate::cbmc_options::{translate, translate_compiler_flags};
use crate::file::Proof;
use crate::litani;
use crate::make::{Answer, query};

/// The variables that hold options of `cbmc` or `goto-instrument`.
const OPTIONS: &str = "CBMCFLAGS CHECKFLAGS INSTFLAGS NONDET_STATIC CBMC_FLAG_MALLOC_MAY_FAIL \
                       CBMC_FLAG_UNWINDING_ASSERTIONS CBMC_UNWINDSET UNWIND_0500_FLAGS";
/// The variables of the CBMC starter kit that do not hold options of `cbmc` or `goto-instrument`.
const SETTINGS: &str = "HARNESS_ENTRY PROOF_SOURCES PROJECT_SOURCES DEFINES INCLUDES COMPILE_FLAGS \
    LINK_FLAGS REMOVE_FUNCTION_BODY REWRITTEN_SOURCES RESTRICT_FUNCTION_POINTER \
    CHECK_FUNCTION_CONTRACTS CHECK_FUNCTION_CONTRACTS_REC USE_FUNCTION_CONTRACTS APPLY_LOOP_CONTRACTS \
    CBMC_STARTER_KIT_VERSION";
/// The variables of the Makefile template of FreeRTOS.
const TEMPLATE_SETTINGS: &str = "ENTRY H_OBJS_EXCEPT_HARNESS INC CFLAGS H_GENERATE_HEADER";

/// The name of the Make goal that is added to print a Makefile's variables. `GOTO_GOAL` is the
/// starter kit's goal for the goto program of a proof.
const GOAL: &str = "cpa-variables";
const GOTO_GOAL: &str = "_goto";

/// The first version of the starter kit that is written for CBMC 6.
const FIRST_KIT_FOR_CBMC_6: [u32; 2] = [2, 9];

/// The words of each variable of a Makefile.
struct Variables(BTreeMap<&'static str, Vec<String>>);

impl Variables {
    /// Runs `make` for all prerequisites of the goto programs, whether or not they exist, as the
    /// starter kit does. Returns the variables and the files that were generated.
    fn read(
        directory: &Path,
        verifier: &Path,
        cache: Option<&Cache>,
    ) -> Result<(Self, Vec<String>), String> {
        let names =
            || [OPTIONS, SETTINGS, TEMPLATE_SETTINGS].into_iter().flat_map(|it| it.split(' '));
        let infos = String::from_iter(names().map(|name| format!("$(info [{name}]$({name}))")));
        let rule = format!("{GOAL}: $$(PROOF_SOURCES) $$(PROJECT_SOURCES) {GOTO_GOAL} ; @:{infos}");
        // The jobs that would make the goto programs themselves do nothing.
        let litani =
            format!("LITANI=$(if $(filter %.goto,$@),true,{})", litani::command(verifier)?);
        let rules = [".SECONDEXPANSION:", &format!(".PHONY: {GOTO_GOAL}"), &rule];
        let mut arguments = vec!["-B", &litani, GOAL];
        arguments.extend(rules.iter().flat_map(|rule| ["--eval", rule]));
        let is_ignored = |name: &str| [GOAL, GOTO_GOAL].contains(&name) || name.ends_with(".goto");
        let Answer { output, generated } = query(directory, &arguments, is_ignored, cache)?;
        let words = |name| {
            let value = output.lines().find_map(|line| line.strip_prefix(&format!("[{name}]")));
            let words = value.and_then(shlex::split);
            Ok((name, words.ok_or(format!("the value of {name} cannot be read"))?))
        };
        Ok((Self(names().map(words).collect::<Result<_, String>>()?), generated))
    }

    /// The words of some variables, whose names are separated by blanks.
    fn words(&self, names: &'static str) -> impl Iterator<Item = &str> {
        names.split(' ').flat_map(|name| &self.0[name]).map(String::as_str)
    }

    fn has(&self, name: &'static str) -> bool {
        self.words(name).next().is_some()
    }

    /// Whether the suite is written for CBMC 5, in which a function without a body has no effect.
    /// CBMC 6 fails a proof that calls one.
    fn is_for_cbmc_5(&self) -> bool {
        let version = self.words("CBMC_STARTER_KIT_VERSION").last().unwrap_or_default();
        let numbers: Result<Vec<u32>, _> = version.split('.').map(str::parse).collect();
        numbers.is_ok_and(|numbers| numbers[..] < FIRST_KIT_FOR_CBMC_6[..])
    }

    /// The arguments for the entry, the sources, their flags and the contracts in the starter kit.
    fn arguments_of_kit(&self, not_honoured: &mut BTreeSet<String>) -> Result<Vec<String>, String> {
        let [entry] = Vec::from_iter(self.words("HARNESS_ENTRY"))[..] else {
            return Err("HARNESS_ENTRY must name one function".into());
        };
        if self.has("REWRITTEN_SOURCES") {
            return Err(
                "REWRITTEN_SOURCES is not supported; use the names __CPROVER_file_local_*".into()
            );
        }
        if let Some(flag) = self.words("LINK_FLAGS").find(|flag| !flag.starts_with("-W")) {
            return Err(format!("{flag} in LINK_FLAGS is not supported"));
        }
        if self.has("RESTRICT_FUNCTION_POINTER") {
            not_honoured.insert("RESTRICT_FUNCTION_POINTER".into());
        }
        let (mut arguments, mut sources) = (vec![format!("--function={entry}")], BTreeSet::new());
        for (list, is_project) in [("PROOF_SOURCES", false), ("PROJECT_SOURCES", true)] {
            for source in self.words(list).filter(|source| sources.insert(*source)) {
                arguments.push(source.into());
                let removed = self.words("REMOVE_FUNCTION_BODY").filter(|_| is_project);
                arguments
                    .extend(removed.map(|name| format!("--remove-function-body={source}:{name}")));
            }
        }
        arguments.extend(translate_compiler_flags(self.words("COMPILE_FLAGS INCLUDES DEFINES"))?);
        let enforced = self.words("CHECK_FUNCTION_CONTRACTS CHECK_FUNCTION_CONTRACTS_REC");
        arguments.extend(enforced.map(|name| format!("--enforce-contract={name}")));
        let replaced = self.words("USE_FUNCTION_CONTRACTS");
        arguments.extend(replaced.map(|name| format!("--replace-call-with-contract={name}")));
        if self.has("APPLY_LOOP_CONTRACTS") {
            arguments
                .extend(["--apply-loop-contracts", "--peel-first-iteration"].map(String::from));
        }
        Ok(arguments)
    }

    /// The verifier's arguments for a Makefile from the template of FreeRTOS, which lists the
    /// object files that `goto-cc` makes of the sources.
    fn arguments_of_template(&self) -> Result<Vec<String>, String> {
        if self.has("H_GENERATE_HEADER") {
            return Err("H_GENERATE_HEADER is not supported, since it needs goto-cc".into());
        }
        let mut arguments = vec!["--function=harness".to_owned()];
        arguments.extend(self.words("ENTRY").map(|entry| format!("{entry}_harness.c")));
        for object in self.words("H_OBJS_EXCEPT_HARNESS") {
            let source = Path::new(object).with_extension("c").display().to_string();
            if !arguments.contains(&source) {
                arguments.push(source);
            }
        }
        arguments.extend(translate_compiler_flags(self.words("INC CFLAGS"))?);
        Ok(arguments)
    }
}

/// Adds the settings of the Makefile in the directory of a proof to its arguments.
pub(crate) fn import(
    proof: &mut Proof,
    verifier: &Path,
    cache: Option<&Cache>,
) -> Result<(), String> {
    let (variables, generated) = Variables::read(&proof.directory, verifier, cache)?;
    proof.generated =
        generated.iter().filter_map(|it| proof.directory.join(it).canonicalize().ok()).collect();
    let mut arguments = if variables.has("ENTRY") && !variables.has("HARNESS_ENTRY") {
        variables.arguments_of_template()?
    } else {
        variables.arguments_of_kit(&mut proof.not_honoured)?
    };
    let undefined = if variables.is_for_cbmc_5() { "skip" } else { "error" };
    arguments.extend(["--link-as-goto-cc".into(), format!("--undefined-functions={undefined}")]);
    arguments.extend(translate(variables.words(OPTIONS), &mut proof.not_honoured)?);
    proof.arguments.splice(0..0, arguments);
    Ok(())
}

/// Sets the `problem` of each proof whose generated file a later proof has overwritten with other
/// contents. To detect this, the Makefiles that share such a file run again, one after the other.
pub(crate) fn refuse_conflicts(proofs: &mut [Proof], verifier: &Path) {
    let makers = proofs.iter().flat_map(|proof| &proof.generated).cloned().counts();
    let contents = |proof: &Proof| {
        let shared = proof.generated.iter().filter(|&path| makers[path] > 1);
        Vec::from_iter(shared.map(|path| (path.clone(), std::fs::read(path).ok())))
    };
    let mut needed = Vec::new();
    for proof in proofs.iter_mut().filter(|proof| !contents(proof).is_empty()) {
        if let Err(message) = Variables::read(&proof.directory, verifier, None) {
            proof.problem = Some(format!("{}: {message}", proof.place));
        }
        needed.push((contents(proof), proof));
    }
    for (own, proof) in needed {
        if let Some(((path, _), _)) = own.iter().zip(contents(proof)).find(|(own, now)| *own != now)
        {
            let (place, path) = (&proof.place, path.display());
            let remedy = "name this proof to run it alone";
            proof.problem =
                Some(format!("{place}: another proof generates {path} differently; {remedy}"));
        }
    }
}
