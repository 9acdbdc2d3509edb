// SPDX-License-Identifier: Apache-2.0
//! Conditions on the source text under which a summary of the CFA is also one of the C program.

use super::clauses_at;
use crate::context::Site;

/// Fails with the reason if no summary of the loop may be emitted that relies on the values that the
/// loop computes.
pub(crate) fn check_preconditions(site: &Site<'_>) -> Result<(), String> {
    check_text(site)?;
    if let Some(asynchronous) = &site.facts.asynchronous
        && (site.effects.globals || site.effects.memory)
    {
        return Err(asynchronous.refusal());
    }
    match site.facts.assumptions(site.statement.span, &site.effects.callees).first() {
        Some((_, assumption)) => Err(format!("a summary would assume that {assumption}")),
        None => Ok(()),
    }
}

/// Fails with the reason if the text of the loop may not be rewritten.
pub(crate) fn check_text(site: &Site<'_>) -> Result<(), String> {
    let (facts, file) = (site.facts, site.file());
    if let Some(what) = &facts.pervasive {
        return Err(format!("the loop may be affected by {what}"));
    }
    if file.mentions("__builtin_LINE") {
        return Err("the value of __builtin_LINE would change".to_owned());
    }
    let clauses =
        clauses_at(file, site.statement).ok_or("the text of the loop cannot be delimited")?;
    // A type definition would be duplicated, and its enumerators could capture names.
    let mut header = [&clauses.cond, &clauses.step].into_iter().flat_map(|it| file.within(it));
    if clauses.keyword.is_some() && header.any(|token| token.text == "{") {
        return Err("the loop header contains braces".to_owned());
    }
    let preceding = file
        .within(&(0..clauses.whole.start))
        .iter()
        .rev()
        .take_while(|token| token.directive().is_some());
    for token in preceding.chain(file.within(&clauses.whole)).filter(|token| !token.is_loop_hint())
    {
        if !matches!(
            token.directive().as_deref(),
            None | Some(["pragma", "GCC" | "clang", "diagnostic", ..])
        ) {
            return Err(format!("the effect of '{}' may change", token.text.trim_end()));
        }
    }
    Ok(())
}
