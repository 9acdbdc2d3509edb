// SPDX-License-Identifier: Apache-2.0
//! The options in `#pragma GCC target` and in the attributes `target` and `target_clones`.
//!
//! They select instructions, which matters only to floating-point arithmetic. What one function
//! selects is taken to hold for the whole program, as if the option were on the command line.

use std::collections::BTreeSet;

use c_syntax::attribute_lists::{self, options_in};
use c_syntax::error::ParseError;
use c_syntax::{Token, tokenize};
use cfa::{Architecture, Dialect, MachineModel};

use crate::flags;

/// The prefixes of the target options that may enable fused multiply-add instructions.
const FUSING: [&str; 9] =
    ["fma", "xop", "avx512", "amx-avx512", "avx10", "arch=", "cpu=", "fpu=", "+"];

/// The options of one pragma or attribute, separated by commas.
#[derive(Clone)]
struct OptionList {
    start: usize,
    options: String,
}

/// Adapts `machine` to the `#pragma GCC target` directives and `target` attributes with which
/// functions in `tokens` are compiled. An option of one function affects the model of the whole
/// program.
///
/// # Errors
///
/// The first option that changes results in a way that is not modelled.
pub(super) fn apply(
    tokens: &[Token<'_>],
    machine: &mut MachineModel,
    notes: &mut BTreeSet<String>,
) -> Result<(), ParseError> {
    let (mut pragmas, mut pushed) = (Vec::<OptionList>::new(), Vec::new());
    let mut values = None;
    for item in items(tokens) {
        for token in item {
            match token.directive().as_deref() {
                Some(["pragma", "GCC", "target", ..]) => {
                    let options = options_in(&tokenize(&token.text[1..]));
                    pragmas.push(OptionList { start: token.start, options });
                }
                Some(["pragma", "GCC", "push_options"]) => pushed.push(pragmas.clone()),
                Some(["pragma", "GCC", "pop_options"]) => pragmas = pushed.pop().unwrap_or(pragmas),
                Some(["pragma", "GCC", "reset_options"]) => pragmas.clear(),
                Some(["pragma", "clang", "attribute", ..]) => {
                    for list in in_attributes(&tokenize(&token.text[1..])) {
                        OptionList { start: token.start, ..list }.apply(machine, notes)?;
                    }
                }
                _ => {}
            }
        }
        let lists = Vec::from_iter(pragmas.iter().cloned().chain(in_attributes(item)));
        if lists.is_empty() {
            continue;
        }
        let Some(name) = function_name(item) else { continue };
        // Such a function, like those of the intrinsics, is compiled with the options of its caller.
        if attribute_lists::find(item).iter().any(|attribute| attribute.name == "always_inline")
            && !values.get_or_insert_with(|| uncalled_words(tokens)).contains(name)
        {
            continue;
        }
        for list in lists {
            list.apply(machine, notes)?;
        }
    }
    Ok(())
}

/// Fails at a `#pragma GCC target` whose macros, such as `__AVX2__`, the preprocessor may have left
/// undefined although the compiler defines them. gcc 12.4 does that, and 14.2 does not. The headers of
/// the intrinsics test those macros only to decide whether they need the pragma.
pub(super) fn check_macros(
    text: &str,
    tokens: &[Token<'_>],
    dialect: Dialect,
) -> Result<(), ParseError> {
    if dialect.is_at_least(14, 0) {
        return Ok(());
    }
    for token in tokens {
        if let Some(["pragma", "GCC", "target", ..]) = token.directive().as_deref()
            && !ends_in_system_header(&text[..token.start])
        {
            let construct = "'#pragma GCC target' with gcc before version 14";
            let advice = "use the attribute 'target' or an -m option, or a newer gcc";
            return Err(ParseError::new(token.start as u32, construct, advice));
        }
    }
    Ok(())
}

/// Whether the last line marker of `text` has the flag 3, which marks a system header.
fn ends_in_system_header(text: &str) -> bool {
    let Some(marker) = text.lines().rfind(|line| line.starts_with("# ")) else { return false };
    let flags = marker.rsplit('"').next().unwrap_or_default();
    flags.split_whitespace().any(|flag| flag == "3")
}

impl OptionList {
    fn apply(
        &self,
        machine: &mut MachineModel,
        notes: &mut BTreeSet<String>,
    ) -> Result<(), ParseError> {
        for option in self.options.split(',').map(str::trim) {
            if option == "no-ieee-fp" || flags::is_refused(&format!("-m{option}")) {
                let construct = format!("the target option '{option}'");
                let advice = "remove it, or hide it by #ifndef __CPA_VERIFY__";
                return Err(ParseError::new(self.start as u32, construct, advice));
            }
            machine.fuses |= FUSING.iter().any(|prefix| option.starts_with(prefix));
            if !machine.excess_precision && may_select_x87(option, *machine) {
                machine.excess_precision = true;
                notes.insert(format!(
                    "the target option '{option}' may select x87 arithmetic; all code is taken to use it"
                ));
            }
        }
        Ok(())
    }
}

fn may_select_x87(option: &str, machine: MachineModel) -> bool {
    machine.architecture == Architecture::X86
        && match option.split_once('=') {
            Some(("fpmath", unit)) => unit != "sse",
            // Not all processors with 32 bits have SSE2.
            Some(("arch", _)) => machine.pointer_bits == 32,
            _ => ["no-sse", "no-sse2"].contains(&option),
        }
}

fn in_attributes(tokens: &[Token<'_>]) -> Vec<OptionList> {
    let mut lists = Vec::new();
    for attribute in attribute_lists::find(tokens) {
        if ["target", "target_clones"].contains(&attribute.name) {
            let options = options_in(attribute.operands);
            lists.push(OptionList { start: attribute.start, options });
        }
    }
    lists
}

/// Splits a text after each semicolon and closing brace at file scope.
fn items<'a, 't>(tokens: &'a [Token<'t>]) -> impl Iterator<Item = &'a [Token<'t>]> {
    let mut depth = 0;
    tokens.split_inclusive(move |token| {
        depth += i32::from(token.text == "{") - i32::from(token.text == "}");
        depth == 0 && [";", "}"].contains(&token.text)
    })
}

/// The token before the first parenthesis outside of attributes, if an item may declare a function.
fn function_name<'t>(item: &[Token<'t>]) -> Option<&'t str> {
    let mut depth = 0;
    for pair in item.windows(2) {
        match (pair[0].text, pair[1].text) {
            ("typedef", _) => return None,
            (name, "(") if depth == 0 && !name.starts_with("__attribute") => return Some(name),
            (_, "(") => depth += 1,
            (_, ")") => depth -= 1,
            _ => {}
        }
    }
    None
}

/// The tokens that occur without a following parenthesis, as a function whose address is taken does.
fn uncalled_words<'t>(tokens: &[Token<'t>]) -> BTreeSet<&'t str> {
    tokens.windows(2).filter(|pair| pair[1].text != "(").map(|pair| pair[0].text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pragma_needs_a_preprocessor_that_defines_its_macros() {
        let is_accepted = |markers: &str, version| {
            let text = format!("{markers}\n#pragma GCC target(\"avx2\")\n");
            let dialect = Dialect { compiler: cfa::Compiler::Gcc, version, ..Dialect::default() };
            check_macros(&text, &tokenize(&text), dialect).is_ok()
        };
        let own = "# 1 \"a.h\" 1 3\n# 2 \"a.c\" 2";
        assert!(!is_accepted(own, 12));
        assert!(is_accepted(own, 14));
        assert!(is_accepted("# 1 \"a.h\" 1 3 4", 12));
    }
}
