// SPDX-License-Identifier: Apache-2.0
//! The directives by which a program gets the declarations that a unit test has.

use carving::Preamble;
use itertools::Itertools;
use plain_text::to_path;

use super::files::{Part, Region};

const STANDARD: &str =
    "#include <stdint.h>\n#include <stdio.h>\n#include <stdlib.h>\n#include <string.h>\n";

/// The preamble for the calls that a translation `unit` of the test makes.
pub(super) fn of(regions: &[Region], unit: u32) -> Preamble {
    let own = Vec::from_iter(regions.iter().filter(|it| it.span.file == unit));
    let mut lines = Vec::new();
    for (including, included) in own.iter().tuple_windows() {
        if including.part == Part::Test && included.part.is_library() {
            lines.extend(directives(&including.file, &included.file));
        }
    }
    let library = String::from_iter(lines.into_iter().unique().map(|it| it + "\n"));
    let test = own.last().and_then(|it| quoted(&it.file)).unwrap_or_default();
    Preamble {
        library: format!("{STANDARD}\n{library}"),
        with_test: format!("#define main main_of_test\n#include {test}\n#undef main\n\n{STANDARD}"),
    }
}

/// The directive by which a `file` includes a `header`, after the plain macros that it defines for that.
fn directives(file: &str, header: &str) -> Vec<String> {
    let text = c_build::read(&to_path(file)).unwrap_or_default();
    let (mut lines, mut depth) = (Vec::new(), 0);
    for line in text.lines().map(str::trim) {
        let words = Vec::from_iter(line.strip_prefix('#').unwrap_or_default().split_whitespace());
        match words[..] {
            ["if" | "ifdef" | "ifndef", ..] => depth += 1,
            ["endif", ..] => depth -= 1,
            ["define", name] | ["define", name, "0" | "1"] if depth == 0 && !name.contains('(') => {
                lines.push(format!("#{}", words.join(" ")));
            }
            // A path that leaves the folder of the test holds only there.
            ["include", operand, ..]
                if let Some(name) =
                    operand.strip_prefix(['"', '<']).and_then(|it| it.strip_suffix(['"', '>']))
                    && to_path(header).ends_with(name.trim_start_matches("../")) =>
            {
                let operand =
                    if name.contains("..") { quoted(header) } else { Some(operand.into()) };
                return lines
                    .into_iter()
                    .chain(operand.map(|it| format!("#include {it}")))
                    .collect();
            }
            _ => {}
        }
    }
    Vec::from_iter(quoted(header).map(|it| format!("#include {it}")))
}

/// The operand of `#include` for a `file`, relative to the working directory; `None` if C cannot spell it.
fn quoted(file: &str) -> Option<String> {
    let path = to_path(file);
    let here = std::env::current_dir().unwrap_or_default();
    let path =
        path.canonicalize().ok().and_then(|it| pathdiff::diff_paths(it, &here)).unwrap_or(path);
    c_load::header_name(&path).ok().map(|name| format!("\"{name}\""))
}
