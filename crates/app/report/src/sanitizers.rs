// SPDX-License-Identifier: Apache-2.0
//! Which sanitizer of GCC and Clang detects a fault, and how it reports it.

use cfa::Fault;

/// What separates the place from the text in a report of UBSan.
pub const UNDEFINED: &str = ": runtime error: ";

/// The report of a call of `abort`, with the run-time option `handle_abort`.
pub const ABORT: &str = "AddressSanitizer: ABRT";

/// The option for MemorySanitizer, which cannot be combined with AddressSanitizer.
pub const MEMORY: &str = "-fsanitize=memory";

/// The option with which MemorySanitizer goes on after a report, which may be about another read.
pub const RECOVER_MEMORY: &str = "-fsanitize-recover=memory";

/// The sanitizer that only Clang has, if the fault needs one.
pub fn clang_only(fault: Fault) -> Option<&'static str> {
    match fault {
        Fault::UninitializedRead => Some(MEMORY),
        Fault::UnsignedOverflow => Some("-fsanitize=unsigned-integer-overflow"),
        Fault::LossyConversion => Some("-fsanitize=implicit-conversion"),
        _ => None,
    }
}

/// The compiler options that make a fault observable.
pub(crate) fn flags(fault: Fault) -> Vec<&'static str> {
    match clang_only(fault) {
        Some(MEMORY) => vec!["-g", MEMORY, RECOVER_MEMORY],
        Some(flag) => vec!["-g", flag],
        None if fault == Fault::DataRace => vec!["-g", "-fsanitize=thread"],
        None if fault == Fault::UnrelatedPointers => {
            vec!["-g", "-no-pie", "-fsanitize=address,pointer-compare,pointer-subtract"]
        }
        // Older runtimes collide with position-independent executables under wide randomisation.
        None => vec!["-g", "-no-pie", "-fsanitize=address,undefined,float-cast-overflow"],
    }
}

/// C functions that set the run-time options of the sanitizers.
pub(crate) fn options(fault: Fault) -> String {
    let leaks = u8::from(fault.is_leak());
    // AddressSanitizer also reports some valid pairs of pointers.
    let halts = u8::from(fault != Fault::UnrelatedPointers);
    // The option moves locals off the stack.
    let moves = u8::from(fault != Fault::StackOverflow);
    format!(
        r#"const char *__asan_default_options(void) {{
  return "detect_stack_use_after_return={moves}:allocator_may_return_null=1:detect_leaks={leaks}:"
         "malloc_fill_byte=0:max_malloc_fill_size=1048576:detect_invalid_pointer_pairs=2:"
         "halt_on_error={halts}";
}}
/* Stale pointers in dead frames would hide leaks. */
const char *__lsan_default_options(void) {{ return "use_stacks=0:use_registers=0:fast_unwind_on_malloc=0"; }}

"#
    )
}

/// The phrases by which a sanitizer's report of `fault` is recognised; empty if no sanitizer
/// detects the fault.
fn phrases(fault: Fault) -> &'static [&'static str] {
    match fault {
        Fault::UnreachableReached => &["unreachable program point"],
        Fault::NullDereference => &["null pointer", "address points to the zero page"],
        Fault::InvalidPointer => &["SEGV"],
        Fault::UnknownPointer
        | Fault::UncheckedCall
        | Fault::MissingCode
        | Fault::UncheckedOutput
        | Fault::UndeclaredMemory
        | Fault::OtherVariant
        | Fault::UnwindingBound
        | Fault::UnboundedStack
        | Fault::OutsideFrame => &[],
        Fault::IncompatibleCall | Fault::IncompatibleObject | Fault::InvalidPrimitive => &[],
        Fault::ShortFile | Fault::UncheckedAssembly | Fault::UncheckedInline => &[],
        Fault::UnsequencedChange | Fault::UncheckedOrder => &[],
        Fault::LossyCast | Fault::FloatOverflow | Fault::NotANumber => &[],
        Fault::NonTermination | Fault::NoProgress | Fault::Deadlock => &[],
        Fault::DataRace => &["data race", "heap-use-after-free"],
        Fault::UseAfterFree => &["heap-use-after-free", "use-after-poison"],
        Fault::UseAfterScope => &["stack-use-after-"],
        Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite | Fault::OutOfBoundsPointer => &[
            "out of bounds",
            "buffer-overflow",
            "buffer-underflow",
            "insufficient space",
            "pointer index expression",
            "negative-size-param",
            "unknown-crash",
            "use-after-poison",
            "SEGV",
        ],
        Fault::UnrelatedPointers => &["invalid-pointer-pair"],
        Fault::PointerWraparound | Fault::PointerLeavesObject => {
            &["pointer index expression", "out of bounds", "offset"]
        }
        Fault::MisalignedAccess => &["misaligned address"],
        Fault::WriteToConstant => &["caused by a WRITE memory access"],
        Fault::InvalidFree => &["not malloc()-ed"],
        Fault::DoubleFree => &["double-free"],
        Fault::StackOverflow => &["stack-overflow", "SEGV"],
        Fault::ArrayLength => &["variable length array bound"],
        Fault::OverlappingCopy => &["param-overlap"],
        Fault::Precondition => &["null pointer passed", "passing zero to", "invalid alignment"],
        Fault::ForbiddenNull => &["null pointer passed", "null pointer returned"],
        Fault::InvalidBool => &["not a valid value for type"],
        Fault::SignedOverflow => &[": signed integer overflow", "negation of"],
        Fault::FloatToInteger => &["outside the range of representable values"],
        Fault::DivisionByZero => &["division by zero"],
        Fault::DivisionOverflow => &["by -1 cannot be represented", "negation of"],
        Fault::ShiftCount => &["shift exponent"],
        Fault::ShiftNegative => &["left shift of negative value"],
        Fault::ShiftOverflow => &["left shift of"],
        Fault::MemoryLeak | Fault::UnfreedMemory => &["detected memory leaks"],
        Fault::UninitializedRead => &["use-of-uninitialized-value"],
        Fault::UnsignedOverflow => &["unsigned integer overflow", "negation of"],
        Fault::LossyConversion => &["implicit conversion"],
    }
}

/// The reports in the standard error of an execution, each as its text and a phrase for its place.
fn texts_and_places(messages: &str) -> impl Iterator<Item = (String, String)> {
    messages.lines().filter_map(|line| {
        if let Some((place, text)) = line.split_once(UNDEFINED) {
            return Some((format!("UndefinedBehaviorSanitizer: {text}"), format!(" at {place}")));
        }
        if let Some(text) = line.strip_prefix("WARNING: ThreadSanitizer: ") {
            return Some((format!("ThreadSanitizer: {}", text.split(" (").next()?), String::new()));
        }
        let text = line.strip_prefix("==")?.split_once("==")?.1;
        let text = text.trim_start_matches("ERROR: ").trim_start_matches("WARNING: ");
        // Addresses differ between executions.
        let mut text = text.split("0x").next()?.trim_end_matches([' ', ':', '[', '(', '.']);
        for filler in [" address", " unknown", " on", ": memory ranges"] {
            text = text.trim_end_matches(filler);
        }
        let tool = if text.contains("Sanitizer") { "" } else { "AddressSanitizer: " };
        (!text.starts_with('=')).then(|| (format!("{tool}{text}"), String::new()))
    })
}

/// The reports in the standard error of an execution, each in one line.
pub fn reports(messages: &str) -> impl Iterator<Item = String> {
    texts_and_places(messages).map(|(text, place)| text + &place)
}

/// Finds a sanitizer's report of `fault` in the standard error `messages`. If there is none, the
/// error holds the first report of another kind, if any.
///
/// # Errors
/// If there is none; with the first report of another kind, if there is one.
pub fn report(fault: Fault, messages: &str) -> Result<String, Option<String>> {
    let is_matching =
        |(text, _): &(String, String)| phrases(fault).iter().any(|phrase| text.contains(phrase));
    let matching = texts_and_places(messages).find(is_matching);
    matching.map(|(text, place)| text + &place).ok_or_else(|| reports(messages).next())
}

/// Divides the standard error `messages` before each report. The first part has no report.
pub fn split(messages: &str) -> Vec<&str> {
    let (mut parts, mut start, mut end) = (Vec::new(), 0, 0);
    for line in messages.split_inclusive('\n') {
        let is_headline = line.contains("Sanitizer: ")
            && (line.contains("ERROR: ") || line.contains("WARNING: "));
        if is_headline || line.contains(UNDEFINED) {
            parts.push(&messages[start..end]);
            start = end;
        }
        end += line.len();
    }
    parts.push(&messages[start..]);
    parts
}

/// Cuts the standard error `messages` off after the first report.
pub fn first_report(messages: &str) -> &str {
    let messages =
        &messages[..split(messages).iter().take(2).map(|part| part.len()).sum::<usize>()];
    let Some(start) = messages.find(UNDEFINED) else { return messages };
    let end = messages[start..].find('\n').map_or(messages.len(), |length| start + length);
    &messages[..end]
}

/// The files and lines that a report names, the innermost first: the place of an undefined operation,
/// or the frames of the first stack trace.
pub fn places(report: &str) -> Vec<(&str, u32)> {
    fn place(text: &str) -> Option<(&str, u32)> {
        let (head, last) = text.rsplit_once(':')?;
        let with_column =
            head.rsplit_once(':').and_then(|(file, it)| Some((file, it.parse().ok()?)));
        with_column.or_else(|| Some((head, last.parse().ok()?)))
    }
    let is_frame = |line: &&str| {
        let number = line.trim_start().strip_prefix('#');
        number.is_some_and(|number| number.starts_with(|first: char| first.is_ascii_digit()))
    };
    if let Some((text, _)) = report.lines().find_map(|line| line.split_once(UNDEFINED)) {
        return Vec::from_iter(place(text));
    }
    let frames = report.lines().skip_while(|line| !is_frame(line)).take_while(is_frame);
    frames.filter_map(|frame| place(source_of(frame)?)).collect()
}

/// The part "dir/a.c:7" of a frame, which is "#1 0x401196 in main dir/a.c:7", or for
/// ThreadSanitizer "#1 main dir/a.c:7 (run+0x1196)".
fn source_of(frame: &str) -> Option<&str> {
    let (_, rest) = frame.trim_start().split_once(' ')?;
    let named =
        if rest.starts_with("0x") { rest.split_once(" in ")?.1 } else { rest.split_once(" (")?.0 };
    Some(named.split_once(' ')?.1)
}

/// Says that no sanitizer has reported `fault` in a run. `ending` tells what the program did, as in "ends by a signal".
pub fn explain_silence(fault: Option<Fault>, ending: &str) -> String {
    let mut text = format!("no sanitizer reports it, and the compiled program {ending}");
    if matches!(fault, Some(Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite)) {
        text += "; sanitizers miss an access that leaves a member array but not its structure";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_places_are_those_of_the_first_report() {
        let trace = "==7==ERROR: x\n  #0 0x7f in memcpy (libasan.so+0x4)\n  #1 0x40 in f /d/a.c:7\n\n  #0 0x41 in g b.c:9\n";
        assert_eq!(places(first_report(trace)), [("/d/a.c", 7)]);
        let two = "a.c:3:9: runtime error: one\na.c:4:1: runtime error: two\n";
        assert_eq!(places(first_report(two)), [("a.c", 3)]);
    }

    #[test]
    fn only_a_report_of_the_same_kind_counts() {
        let messages = "double-free\n=======\n==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60";
        let expected = "AddressSanitizer: heap-use-after-free".to_owned();
        assert_eq!(report(Fault::UseAfterFree, messages), Ok(expected.clone()));
        assert_eq!(report(Fault::DoubleFree, messages), Err(Some(expected)));
    }
}
