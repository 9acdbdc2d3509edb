// SPDX-License-Identifier: Apache-2.0
//! Attributes, assembler labels and pragmas that affect symbols or run code without a call.

use crate::ast::Range;
use crate::promises::Promise;
use crate::strings::end_of_string;
use crate::text::{identifier_at, without_comments};
use crate::tokens::tokenize;

/// An attribute, assembler label, specifier or pragma that affects the meaning of a program. The
/// annotations of a declaration are attached to its declarators.
#[expect(missing_docs, reason = "the names are those of the attributes")]
#[derive(Clone, Debug, PartialEq)]
pub enum Annotation {
    /// `int f(void) __attribute__((alias("g")));`, with the location of `g`.
    Alias(Range),
    /// `int f(void) __asm__("g");`, with the location of `g`.
    Label(Range),
    /// `weakref("g")`, with the location of `g`. It comes with [`Self::Unsupported`].
    WeakReference(Range),
    /// `cleanup(f)`, with the offset of `f`.
    Cleanup(u32),
    Hook(Hook),
    Interrupt,
    Signal,
    /// The object lies in a section that the start-up code does not clear, as with the attribute
    /// `noinit`.
    NoInit,
    Weak,
    Common,
    Noreturn,
    Promise(Promise),
    /// clang's qualifier `_Nonnull`, which becomes a [`Promise`] of the enclosing function.
    Nonnull,
    /// clang's qualifier `_Nullable`, which becomes a [`Promise`] of the enclosing function.
    Nullable,
    /// The function specifier `inline`.
    Inline,
    GnuInline,
    AlwaysInline,
    Overloadable,
    /// The storage-class specifier `constexpr`.
    Constexpr,
    /// The storage-class specifier `_Thread_local`, in any of its spellings.
    ThreadLocal,
    /// `__attribute__((section("name")))` for any section without a meaning of its own.
    Section(String),
    /// The attribute `progmem` of avr-gcc.
    ProgramMemory,
    /// `#pragma weak name`
    PragmaWeak(String),
    /// `#pragma weak name = target`, with the location of `name`, and the attributes that mean the same.
    PragmaAlias(Range, Vec<Annotation>),
    Naked,
    /// `#pragma STDC FENV_ACCESS ON`
    FenvAccess,
    /// A construct that changes execution or layout and is not modelled.
    Unsupported(String),
}

/// When a function runs before or after `main` without an explicit call, as with the attributes
/// `constructor` and `destructor`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Hook {
    /// Whether the function is a destructor.
    pub at_exit: bool,
    /// Constructors run in ascending order of priority, destructors in descending order.
    pub priority: u64,
    /// Whether the hook is code in one of the sections of the start-up code, and not a function
    /// that is called.
    pub is_in_section: bool,
    /// Whether the function has no attribute, but start-up code in assembly names it.
    pub is_named_by_startup: bool,
}

impl Hook {
    /// The hook for code in the section `name`, one of `.init0` to `.init9`, which an AVR runs in
    /// that order (avr-libc manual, "Memory Sections"). The static objects are initialised in
    /// `.init4`, and the constructors run in `.init6`. `None` for `.init6` and for other names.
    fn of_section(name: &str) -> Option<Self> {
        let priority = match name.strip_prefix(".init")?.as_bytes() {
            [digit @ b'0'..=b'5'] => u64::from(digit - b'0'),
            [digit @ b'7'..=b'9'] => u64::from(u16::MAX) + u64::from(*digit),
            _ => return None,
        };
        Some(Self { at_exit: false, priority, is_in_section: true, is_named_by_startup: false })
    }

    /// Whether the hook runs before the static objects have their values.
    pub fn is_early(self) -> bool {
        self.is_in_section && self.priority <= 4
    }
}

/// Unsupported attributes that implicitly change the program's behaviour.
const UNSUPPORTED: [&str; 9] =
    ["address", "address_space", "io", "io_low", "copy", "ifunc", "weakref", "ms_struct", "symver"];

/// Sections whose content is called at the start or end of a program.
const SECTIONS: [&str; 7] =
    [".init_array", ".preinit_array", ".fini_array", ".ctors", ".dtors", ".init", ".fini"];

/// Pragmas that affect symbol resolution or structure layout.
const PRAGMAS: [&str; 4] = ["weak", "redefine_extname", "scalar_storage_order", "ms_struct"];

/// Parses the attributes, labels and pragmas at the given byte ranges; returns them by offset.
pub(crate) fn read(source: &str, found: &[(usize, usize)]) -> Vec<(u32, Annotation)> {
    let mut links = Vec::new();
    for &(start, end) in found {
        let text =
            crate::attributes::gnu_spelling(without_comments(&source.as_bytes()[start..end]));
        let (words, pieces) = parts(&text, end);
        let last = pieces.last().copied().unwrap_or_default();
        let mut add =
            |link| links.push((u32::try_from(start).expect("checked by the caller"), link));
        match words[..] {
            ["pragma", "weak", name] => add(Annotation::PragmaWeak(name.to_owned())),
            ["pragma", "weak", name, target] if text.contains('=') => {
                let [name, target] = [name, target].map(|word| {
                    let from = end - text.len() + (word.as_ptr().addr() - text.as_ptr().addr());
                    (from as u32, (from + word.len()) as u32)
                });
                add(Annotation::PragmaAlias(
                    name,
                    vec![Annotation::Weak, Annotation::Alias(target)],
                ));
            }
            ["pragma", "STDC", "FENV_ACCESS", "ON"] => add(Annotation::FenvAccess),
            ["pragma", word, ..] if PRAGMAS.contains(&word) => {
                add(Annotation::Unsupported(format!("#pragma {word}")))
            }
            ["pragma", "GCC", "optimize", ..] => {
                let options = pieces.iter().flat_map(|&piece| text_of(source, piece).split(','));
                for option in options.filter(|option| changes_layout(option)) {
                    add(Annotation::Unsupported(format!("the compiler option '{option}'")));
                }
            }
            ["pragma", ..] => {}
            ["_Nonnull"] => add(Annotation::Nonnull),
            ["_Nullable"] => add(Annotation::Nullable),
            ["_Noreturn"] => add(Annotation::Noreturn),
            ["asm" | "__asm" | "__asm__", ..] if pieces.len() == 1 => add(Annotation::Label(last)),
            ["asm" | "__asm" | "__asm__", ..] => {
                add(Annotation::Unsupported("an assembler label in several pieces".into()))
            }
            _ => {
                for word in &words {
                    let after = word.as_ptr().addr() - text.as_ptr().addr() + word.len();
                    let (name, rest) = (word.trim_matches('_'), &text[after..]);
                    let at = (end - rest.len() - word.len()) as u32;
                    let found = implicit_call(name, rest, end)
                        .or_else(|| Promise::read(name, at, rest).map(Annotation::Promise))
                        .or_else(|| attribute(name, source, &operands(rest, end)));
                    if let Some(annotation) = found {
                        add(annotation);
                    }
                    if name == "weakref"
                        && let [target] = operands(rest, end)[..]
                    {
                        add(Annotation::WeakReference(target));
                    }
                }
            }
        }
    }
    links
}

/// Parses the attribute `name` if it is `cleanup`, `constructor` or `destructor`, which cause
/// implicit calls; otherwise `None`. `rest` is the text after the name, and ends at the source
/// offset `end`.
fn implicit_call(name: &str, rest: &str, end: usize) -> Option<Annotation> {
    let operand = rest.trim_start().strip_prefix('(').map(str::trim_start);
    let found = match name {
        "cleanup" => operand.map(|operand| Annotation::Cleanup((end - operand.len()) as u32)),
        "constructor" | "destructor" => operand
            .map_or(Some(u16::MAX.into()), |operand| {
                crate::attributes::constant(operand.split_once(')')?.0)
            })
            .map(|priority| {
                Annotation::Hook(Hook {
                    at_exit: name == "destructor",
                    priority,
                    is_in_section: false,
                    is_named_by_startup: false,
                })
            }),
        _ => return None,
    };
    found.or_else(|| {
        Some(Annotation::Unsupported(format!("this operand of the attribute '{name}'")))
    })
}

fn text_of(source: &str, (start, end): Range) -> &str {
    &source[start as usize..end as usize]
}

/// Whether an option of `#pragma GCC optimize` changes the layout of types.
pub fn changes_layout(option: &str) -> bool {
    let option = option.trim();
    let name = option.strip_prefix("-f").unwrap_or(option);
    let name = name.strip_prefix("no-").unwrap_or(name);
    matches!(name.split('=').next(), Some("short-enums" | "pack-struct"))
}

/// The locations of the non-empty strings that an attribute has as its operand. `rest` follows its
/// name and ends at the offset `end`.
fn operands(rest: &str, end: usize) -> Vec<Range> {
    let start = end - rest.len();
    let mut strings = Vec::new();
    if !rest.contains('"') {
        return strings;
    }
    for token in tokenize(rest).into_iter().skip_while(|token| token.text == "(") {
        if !token.text.starts_with('"') {
            break;
        }
        let (from, to) = (start + token.start + 1, start + token.start + token.text.len() - 1);
        strings.extend((from < to).then_some((from as u32, to as u32)));
    }
    strings
}

/// The meaning of an attribute whose operand consists of the strings at `pieces`.
fn attribute(name: &str, source: &str, pieces: &[Range]) -> Option<Annotation> {
    let string = &String::from_iter(pieces.iter().map(|&piece| text_of(source, piece)));
    Some(match name {
        "alias" => match *pieces {
            [target] => Annotation::Alias(target),
            _ => Annotation::Unsupported("this operand of the attribute 'alias'".into()),
        },
        "weak" | "weak_import" => Annotation::Weak,
        "interrupt" | "interrupt_handler" | "isr" => Annotation::Interrupt,
        "signal" => Annotation::Signal,
        "noinit" | "loader_uninitialized" => Annotation::NoInit,
        "section" if string == ".noinit" || string.starts_with(".noinit.") => Annotation::NoInit,
        "common" => Annotation::Common,
        "noreturn" => Annotation::Noreturn,
        "gnu_inline" => Annotation::GnuInline,
        "always_inline" => Annotation::AlwaysInline,
        "overloadable" => Annotation::Overloadable,
        "naked" => Annotation::Naked,
        "section" if let Some(hook) = Hook::of_section(string) => Annotation::Hook(hook),
        "section" if SECTIONS.iter().any(|name| is_part(string, name)) => {
            Annotation::Unsupported(format!("the section '{string}'"))
        }
        "section" => Annotation::Section(string.clone()),
        "progmem" => Annotation::ProgramMemory,
        _ if UNSUPPORTED.contains(&name) => {
            Annotation::Unsupported(format!("the attribute '{name}'"))
        }
        _ => return None,
    })
}

/// The identifiers of an annotation outside attribute arguments, and the locations of its non-empty
/// strings. `text` ends at the source offset `text_end`.
fn parts(mut text: &str, text_end: usize) -> (Vec<&str>, Vec<Range>) {
    let (mut words, mut strings, mut depth) = (Vec::new(), Vec::new(), 0);
    while let Some(first) = text.chars().next() {
        let (word, rest) = (identifier_at(text, 0), &text[first.len_utf8()..]);
        text = match first {
            '"' => {
                let end = end_of_string(rest).unwrap_or(rest.len());
                let from = text_end - rest.len();
                strings.extend((end > 0).then_some((from as u32, (from + end) as u32)));
                rest.get(end + 1..).unwrap_or("")
            }
            _ if word.is_empty() => {
                depth += i32::from(first == '(') - i32::from(first == ')');
                rest
            }
            _ => {
                words.extend((depth <= 2).then_some(word));
                &text[word.len()..]
            }
        };
    }
    (words, strings)
}

/// Whether `section` is `name`, optionally with a priority as in `.ctors.100`.
fn is_part(section: &str, name: &str) -> bool {
    let priority = section.strip_prefix(name).map(|rest| rest.trim_start_matches('.'));
    priority.is_some_and(|rest| rest.chars().all(|c| c.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(source: &str) -> Vec<Annotation> {
        crate::prepass::scan(source, &[]).unwrap().links.into_iter().map(|(_, link)| link).collect()
    }

    #[test]
    fn annotations_are_parsed() {
        assert_eq!(
            links("int f() __attribute__((weak, __alias__(\"h\")));"),
            [Annotation::Weak, Annotation::Alias((40, 41))]
        );
        assert_eq!(
            links("int f(void) __asm__(\"\" \"g\") __attribute__((cold));"),
            [Annotation::Label((24, 25))]
        );
        assert_eq!(links("#pragma weak _f // optional\n"), [Annotation::PragmaWeak("_f".into())]);
        assert_eq!(links("int x __attribute__((aligned(weak) /* weak */));"), []);
        assert_eq!(
            links("__attribute__((constructor(101))) void f(void) {}"),
            [Annotation::Hook(Hook {
                at_exit: false,
                priority: 101,
                is_in_section: false,
                is_named_by_startup: false
            })]
        );
        assert_eq!(
            links("#pragma weak f = g\n#pragma omp weak\n"),
            [Annotation::PragmaAlias(
                (13, 14),
                vec![Annotation::Weak, Annotation::Alias((17, 18))]
            )]
        );
        assert_eq!(
            links("void (*p)(void) __attribute__((used, section(\".ctors.10\"))) = f;"),
            [Annotation::Unsupported("the section '.ctors.10'".into())]
        );
        assert_eq!(
            links("int f(void) __attribute__((__section__(\".init.text\"))) { return 0; }"),
            [Annotation::Section(".init.text".into())]
        );
        assert_eq!(
            links("void f(void) __attribute__((section(\"weak\"), format(printf, 1, 2)));"),
            [Annotation::Section("weak".into()), Annotation::Promise(Promise::Other("format"))]
        );
        assert_eq!(
            links("extern void f(int) __attribute__((__noreturn__, cold));"),
            [Annotation::Noreturn]
        );
        assert_eq!(links("extern _Noreturn void f(int), g(void);"), [Annotation::Noreturn]);
    }

    #[test]
    fn each_attribute_has_its_own_strings() {
        assert_eq!(
            links("int f() __attribute__((alias(\"h\"), visibility(\"hidden\")));"),
            [Annotation::Alias((30, 31))]
        );
        assert_eq!(
            links("int x __attribute__((section(\".noinit\"), deprecated(\"old\")));"),
            [Annotation::NoInit]
        );
        assert_eq!(
            links("int x __attribute__((section(\".\"), deprecated(\"init\")));"),
            [Annotation::Section(".".into())]
        );
    }
}
