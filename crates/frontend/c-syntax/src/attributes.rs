// SPDX-License-Identifier: Apache-2.0
//! Parsing of the GNU layout attributes `packed`, `aligned(n)`, `mode(m)` and `vector_size(n)`.

use crate::ast::ExprRef;
use crate::promises::is_promise;
use crate::text::identifier_at;

/// The layout attributes of a type, member or object.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct LayoutAttribute {
    /// Whether `packed` is present.
    pub packed: bool,
    /// The minimum alignment in bytes.
    pub aligned: Option<u64>,
    /// The offset of an `aligned` whose operand must be parsed and evaluated as an expression.
    pub operand: Option<u32>,
    /// The machine mode of an integer.
    pub mode: Option<Mode>,
    /// Whether an unsupported layout attribute is present.
    pub other: bool,
}

/// How an attribute such as `mode` or `vector_size` changes a type: to an integer of another width,
/// or to a complex or vector type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// An integer of this many bits.
    Bits(u32),
    /// As wide as a pointer.
    Pointer,
    /// As wide as a register.
    Word,
    /// `_Complex`.
    Complex,
    /// A vector of this many bytes.
    Vector(u64),
    /// A vector whose size must be parsed as an expression. The number is the offset of the name
    /// `vector_size`. No syntax tree has this mode.
    UnparsedVector(u32),
    /// A vector of as many bytes as a constant expression says.
    ComputedVector(ExprRef),
}

/// Unsupported attributes that change a type.
const OTHERS: [&str; 12] = [
    "altivec",
    "arm_sve_vector_bits",
    "ext_vector_type",
    "hardbool",
    "matrix_type",
    "neon_polyvector_type",
    "neon_vector_type",
    "riscv_rvv_vector_bits",
    "copy",
    "transparent_union",
    "scalar_storage_order",
    "warn_if_not_aligned",
];

/// Stands for the alignment of a bare `aligned`, which depends on the target.
pub const GREATEST: u64 = 1 << 63;

impl LayoutAttribute {
    /// Parses the parenthesised operand of `__attribute__`; `None` if it does not affect layout.
    pub(crate) fn read(text: &str) -> Option<LayoutAttribute> {
        let mut found = LayoutAttribute::default();
        let inside = text
            .trim()
            .strip_prefix('(')?
            .strip_suffix(')')?
            .trim()
            .strip_prefix('(')?
            .strip_suffix(')')?;
        let is_mode = |part: &&str| identifier_at(part.trim_start(), 0).trim_matches('_') == "mode";
        let has_mode = parts(inside).iter().any(is_mode);
        for part in parts(inside) {
            let (name, args) = match part.split_once('(') {
                Some((name, args)) => (name.trim(), args.trim_end().strip_suffix(')')),
                None => (part.trim(), None),
            };
            match (name.trim_matches('_'), args) {
                ("packed", _) => found.packed = true,
                ("aligned", args) => {
                    match args.map_or(Some(GREATEST), constant).filter(|n| n.is_power_of_two()) {
                        Some(align) => {
                            found.other |= found.aligned.is_some_and(|known| known != align);
                            found.aligned = Some(align);
                        }
                        None => {
                            let at = name.as_ptr().addr() - text.as_ptr().addr();
                            found.other |= found.operand.replace(at as u32).is_some();
                        }
                    }
                }
                ("vector_size", args) => match args.and_then(constant) {
                    Some(bytes) if bytes.is_power_of_two() && !has_mode => {
                        found.mode = Some(Mode::Vector(bytes))
                    }
                    None if args.is_some() && !has_mode => {
                        let at = name.as_ptr().addr() - text.as_ptr().addr();
                        found.mode = Some(Mode::UnparsedVector(at as u32));
                    }
                    _ => found.other = true,
                },
                ("mode", args) => match args.map(|args| args.trim().trim_matches('_')) {
                    Some("QI" | "byte") => found.mode = Some(Mode::Bits(8)),
                    Some("HI") => found.mode = Some(Mode::Bits(16)),
                    Some("SI") => found.mode = Some(Mode::Bits(32)),
                    Some("DI") => found.mode = Some(Mode::Bits(64)),
                    Some("TI") => found.mode = Some(Mode::Bits(128)),
                    Some("word") => found.mode = Some(Mode::Word),
                    Some("pointer") => found.mode = Some(Mode::Pointer),
                    _ => found.other = true,
                },
                (name, _) => found.other |= OTHERS.contains(&name),
            }
        }
        (found != LayoutAttribute::default()).then_some(found)
    }

    /// The minimum alignment in bytes on a target.
    pub fn alignment(self, machine: cfa::MachineModel) -> Option<u64> {
        self.aligned
            .map(|bytes| if bytes == GREATEST { machine.greatest_align.into() } else { bytes })
    }

    /// Merges two sets of layout attributes. Conflicting modes or alignments make the result
    /// unsupported (`other`).
    pub(crate) fn and(self, other: LayoutAttribute) -> LayoutAttribute {
        // Compilers take the last one.
        let contradict = (self.mode.is_some() && other.mode.is_some())
            || (self.operand.is_some() && other.operand.is_some())
            || (self.aligned.is_some() && other.aligned.is_some() && self.aligned != other.aligned);
        LayoutAttribute {
            packed: self.packed || other.packed,
            aligned: self.aligned.max(other.aligned),
            mode: self.mode.or(other.mode),
            operand: self.operand.or(other.operand),
            other: self.other || other.other || contradict,
        }
    }
}

/// Rewrites `[[gnu::a, b]]` to `((a))`, preserving offsets; other text is unchanged. Of the standard
/// attributes only `noreturn` and the promises matter, and of clang's only the promises.
pub(crate) fn gnu_spelling(text: String) -> String {
    let list = text.strip_prefix("[[").and_then(|rest| rest.strip_suffix("]]"));
    let Some(list) = list else { return text };
    let promises = |text: &str| is_promise(identifier_at(text.trim_start(), 0).trim_matches('_'));
    let rewrite = |part: &str| {
        let kept = match part.split_once("::") {
            Some((vendor, rest)) if vendor.trim().trim_matches('_') == "gnu" => rest,
            Some((vendor, rest)) if vendor.trim() == "clang" && promises(rest) => rest,
            None if promises(part) => part,
            _ if part.trim().trim_matches('_').eq_ignore_ascii_case("noreturn") => "noreturn",
            _ => "",
        };
        " ".repeat(part.len() - kept.len()) + kept
    };
    format!("(({}))", parts(list).into_iter().map(rewrite).collect::<Vec<_>>().join(","))
}

/// Splits a comma-separated attribute list.
pub(crate) fn parts(text: &str) -> Vec<&str> {
    let (mut found, mut start, mut open, mut quoted) = (Vec::new(), 0, 0u32, false);
    let mut escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if quoted => escaped = true,
            b'"' => quoted = !quoted,
            _ if quoted => {}
            b'(' => open += 1,
            b')' => open = open.saturating_sub(1),
            b',' if open == 0 => {
                found.push(&text[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    found.push(&text[start..]);
    found
}

/// Evaluates an expression of literals, parentheses, `*`, `+`, `-` and `<<`; `None` otherwise.
pub(crate) fn constant(text: &str) -> Option<u64> {
    if text.matches('(').count() > crate::parse::NESTING_LIMIT as usize {
        return None;
    }
    let mut at = 0;
    let value = sum(text.as_bytes(), &mut at, 0)?;
    blanks(text.as_bytes(), &mut at);
    (at == text.len()).then_some(value)
}

fn blanks(text: &[u8], at: &mut usize) {
    *at += text[*at..].iter().take_while(|byte| byte.is_ascii_whitespace()).count();
}

/// Parses and evaluates a constant expression at `text[*at..]` by precedence climbing, and advances
/// `at`. `level` is the lowest precedence to accept: 0 is `<<`, 1 is `+` and `-`, 2 is `*`.
fn sum(text: &[u8], at: &mut usize, level: u32) -> Option<u64> {
    if level == 3 {
        return operand(text, at);
    }
    let mut value = sum(text, at, level + 1)?;
    loop {
        blanks(text, at);
        let (op, length) = match (text.get(*at), text.get(*at + 1), level) {
            (Some(b'<'), Some(b'<'), 0) => (b'<', 2),
            (Some(op @ (b'+' | b'-')), _, 1) | (Some(op @ b'*'), _, 2) => (*op, 1),
            _ => return Some(value),
        };
        *at += length;
        let right = sum(text, at, level + 1)?;
        value = match op {
            b'<' if right < 31 && value < 1 << 31 => {
                value.checked_shl(u32::try_from(right).ok()?)?
            }
            b'<' => return None,
            b'+' => value.checked_add(right)?,
            b'-' => value.checked_sub(right)?,
            _ => value.checked_mul(right)?,
        };
        // Larger values would depend on the type of the expression.
        if value >= 1 << 31 {
            return None;
        }
    }
}

fn operand(text: &[u8], at: &mut usize) -> Option<u64> {
    blanks(text, at);
    if text.get(*at) == Some(&b'(') {
        *at += 1;
        let value = sum(text, at, 0)?;
        blanks(text, at);
        return (text.get(*at) == Some(&b')')).then(|| {
            *at += 1;
            value
        });
    }
    let end = *at
        + text[*at..]
            .iter()
            .take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_')
            .count();
    let number = std::str::from_utf8(&text[*at..end]).ok()?;
    *at = end;
    let (digits, radix) = match number.as_bytes() {
        [b'0', b'x' | b'X', ..] => (&number[2..], 16),
        [b'0', b'b' | b'B', ..] => (&number[2..], 2),
        [b'0', ..] => (number, 8),
        _ => (number, 10),
    };
    // Only constants of type `int` are accepted.
    u64::try_from(i32::from_str_radix(digits, radix).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_are_read() {
        let none = LayoutAttribute::default();
        let read = |text: &str| LayoutAttribute::read(text);
        assert_eq!(read("((packed))"), Some(LayoutAttribute { packed: true, ..none }));
        assert_eq!(
            read("(( __packed__ , __aligned__( 4 ), unused))"),
            Some(LayoutAttribute { packed: true, aligned: Some(4), ..none })
        );
        assert_eq!(read("((aligned))"), Some(LayoutAttribute { aligned: Some(GREATEST), ..none }));
        assert_eq!(
            read("((__aligned__((1 << (6)))))"),
            Some(LayoutAttribute { aligned: Some(64), ..none })
        );
        assert_eq!(
            read("((aligned(2 * 8 + 16)))"),
            Some(LayoutAttribute { aligned: Some(32), ..none })
        );
        for text in ["((mode(TF)))", "((vector_size(3)))"] {
            assert_eq!(read(text), Some(LayoutAttribute { other: true, ..none }), "{text}");
        }
        assert_eq!(
            read("((__mode__(__DI__)))"),
            Some(LayoutAttribute { mode: Some(Mode::Bits(64)), ..none })
        );
        assert_eq!(read("((section(\"packed, aligned(8)\"), unused))"), None);
        assert_eq!(read("((format(printf, 1, 2), nonnull(1)))"), None);
    }
}
