// SPDX-License-Identifier: Apache-2.0
//! The expressions of a witness. They are inserted into the program, so one with a side effect could
//! make a wrong claim true.

use c_syntax::tokenize;
use cfa::Program;

/// The words that an opening parenthesis may follow without making a call.
const OPERATORS: [&str; 5] = ["sizeof", "_Alignof", "__alignof__", "typeof", "__typeof__"];

fn is_identifier(token: &str) -> bool {
    token.starts_with(|c: char| c.is_alphabetic() || c == '_' || c == '$')
}

/// Validates `text`, a C expression from a witness, and returns it on one line without comments.
/// Fails if the expression may have side effects or uses unsupported ACSL.
///
/// # Errors
/// If it is empty or unbalanced, or has an assignment, a call or a statement.
pub(crate) fn pure_expression(program: &Program, text: &str) -> Result<String, String> {
    let (mut tokens, mut line, mut end) = (Vec::new(), String::new(), 0);
    let code = text.trim().trim_end_matches(';');
    for token in tokenize(code) {
        // The lexer skips backslashes, and would read `\true` as a variable.
        if code[end..token.start].ends_with('\\') {
            return Err(format!("'{text}' uses a construct of ACSL that is not supported"));
        }
        line.extend([if token.start > end { " " } else { "" }, token.text]);
        end = token.start + token.text.len();
        tokens.push(token.text);
    }
    let is_value = |name: &str| {
        program.find_func(name).is_some()
            || program.calls.iter().any(|call| &*call.0 == name)
            || program.checked.declarations.iter().any(|declaration| &*declaration.name == name)
    };
    // A pair of parentheses before another one is a cast if it starts with the name of a type.
    let (mut open, mut may_be_callee) = (Vec::new(), false);
    let is_pure = tokens.iter().enumerate().all(|(at, &token)| {
        let follows_callee = std::mem::take(&mut may_be_callee);
        match token {
            "(" | "[" => open.push(at),
            ")" | "]" => {
                let Some(start) = open.pop() else { return false };
                let first = tokens[start + 1];
                may_be_callee = token == "]" || !is_identifier(first) || is_value(first);
            }
            "==" | "!=" | "<=" | ">=" => {}
            "++" | "--" | ";" | "{" | "}" => return false,
            _ if token.starts_with('#') => return false,
            _ if token.starts_with(['"', '\'']) => return is_closed_literal(token),
            _ if token.ends_with('=') => return false,
            _ => may_be_callee = is_identifier(token) && !OPERATORS.contains(&token),
        }
        !(token == "(" && follows_callee)
    });
    let has_digraph = tokens.windows(2).any(|pair| pair == ["<", "%"]);
    if is_pure && !has_digraph && open.is_empty() && !tokens.is_empty() {
        Ok(line)
    } else {
        Err(format!("'{text}' is not a side-effect-free expression"))
    }
}

fn is_closed_literal(token: &str) -> bool {
    let inner = token[1..].strip_suffix(&token[..1]);
    inner.is_some_and(|inner| (inner.len() - inner.trim_end_matches('\\').len()) % 2 == 0)
}

/// The number `k` of a constraint `\result == k`.
pub(crate) fn required_result(constraint: &str) -> Option<&str> {
    let value = constraint.strip_prefix("\\result")?.trim_start().strip_prefix("==")?.trim();
    let digits = value.strip_prefix('-').unwrap_or(value);
    let is_numeral = |c: char| c.is_ascii_alphanumeric() || ".+-".contains(c);
    (digits.starts_with(|c: char| c.is_ascii_digit()) && digits.chars().all(is_numeral))
        .then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn side_effects_are_refused() {
        let text = "int f(int); int (*p)(int); int main(void) { int x = 0, a[2]; return f(x); }";
        let source = cfa::Source { name: "t.c".into(), text: text.into() };
        let program = cfa_c::load(&[source], &Default::default()).unwrap();
        for pure in
            ["x == 1;", "(size_t)(x) % 2 <= sizeof(a[0])", "p == &f", "x != ';'", "x < 1e+3"]
        {
            assert!(pure_expression(&program, pure).is_ok(), "{pure}");
        }
        for impure in
            ["", "x = 1", "x <<= 1", "x++", "f(1)", "(p)(1)", "(*p)(1)", "1) + (1", "({ 1; })", "'"]
        {
            assert!(pure_expression(&program, impure).is_err(), "{impure}");
        }
    }

    #[test]
    fn acsl_is_named_as_the_reason() {
        let source = cfa::Source { name: "t.c".into(), text: "int main(void) { }".into() };
        let program = cfa_c::load(&[source], &Default::default()).unwrap();
        assert!(pure_expression(&program, r"!\valid(y)").unwrap_err().contains("ACSL"));
        assert!(pure_expression(&program, r"c == '\n'").is_ok());
    }

    #[test]
    fn only_numbers_are_required_results() {
        assert_eq!(required_result("\\result == -0x1.8p+1"), Some("-0x1.8p+1"));
        assert_eq!(required_result("\\result == 1 || x"), None);
        assert_eq!(required_result("\\result >= 1"), None);
    }
}
