// SPDX-License-Identifier: Apache-2.0
//! Table rendering as aligned text, Markdown, LaTeX and CSV.

use std::iter::{once, repeat_n};

use clap::ValueEnum;
use itertools::Itertools;
use plain_text::{csv_cell, one_line};

use crate::markdown;

/// An output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Aligned columns for a terminal.
    #[default]
    Text,
    /// A table as GitHub renders it.
    Markdown,
    /// A `tabular`, with rules of the package booktabs.
    Latex,
    /// Comma-separated values, quoted where needed.
    Csv,
    /// One self-contained page.
    Html,
}

/// A table of strings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grid {
    /// The column headings.
    pub header: Vec<String>,
    /// The body.
    pub rows: Vec<Vec<String>>,
    /// The summary under the body.
    pub footer: Vec<Vec<String>>,
    /// Lines below the table, to which cells refer.
    pub notes: Vec<String>,
}

/// A row consisting of a heading and cells.
pub(crate) fn row(name: &str, cells: impl IntoIterator<Item: ToString>) -> Vec<String> {
    once(name.to_string()).chain(cells.into_iter().map(|cell| cell.to_string())).collect()
}

impl Grid {
    /// A table with only a header.
    pub(crate) fn new(header: Vec<String>) -> Self {
        Grid { header, ..Grid::default() }
    }

    /// Renders the table, with all columns but the first right-aligned. HTML falls back to text.
    pub(crate) fn render(&self, format: Format) -> String {
        let right = self.header.len().saturating_sub(1);
        match format {
            Format::Text | Format::Html => self.map(|cell| one_line(cell).into()).text(),
            Format::Markdown => self.map(markdown::escape).markdown("--:"),
            Format::Latex => {
                let rows = self.all().map(|row| row.iter().map(|c| latex(c)).join(" & ") + r" \\");
                let body = self.with_rules(rows.collect(), r"\midrule");
                let begin = format!("\\begin{{tabular}}{{l{}}}", "r".repeat(right));
                let span = format!(r"\multicolumn{{{}}}{{p{{0.9\linewidth}}}}", right + 1);
                let note = |note: &String| format!("{span}{{{}}} \\\\\n", latex(note));
                let notes = String::from_iter(self.notes.iter().map(note));
                format!("{begin}\n\\toprule\n{body}\\bottomrule\n{notes}\\end{{tabular}}\n")
            }
            Format::Csv => {
                let mut csv = csv::WriterBuilder::new().flexible(true).from_writer(Vec::new());
                // A dash alone marks a missing value, and is no formula.
                let grid =
                    self.map(|cell| if cell == "-" { cell.into() } else { csv_cell(cell).into() });
                let notes = grid.notes.iter().map(|note| row(note, repeat_n("", right)));
                let mut rows = grid.all().cloned().chain(notes);
                rows.try_for_each(|row| csv.write_record(row)).expect("writing to memory");
                String::from_utf8_lossy(&csv.into_inner().expect("writing to memory")).into()
            }
        }
    }

    /// A table with the cells that `convert` makes of these.
    fn map(&self, convert: impl Fn(&str) -> String) -> Self {
        let cells = |row: &Vec<String>| row.iter().map(|cell| convert(cell)).collect_vec();
        let [rows, footer] = [&self.rows, &self.footer].map(|it| it.iter().map(cells).collect());
        Grid { header: cells(&self.header), rows, footer, notes: cells(&self.notes) }
    }

    /// Renders a table whose cells are Markdown already. `alignment` is Markdown's notation for all
    /// columns but the first.
    pub(crate) fn markdown(&self, alignment: &str) -> String {
        let cell = |cell: &String| cell.replace('|', "\\|").replace('\n', " ");
        let rows = self.all().map(|row| row.iter().map(cell).join(" | "));
        let mut lines = rows.map(|row| format!("| {row} |\n")).collect_vec();
        let others = format!(" {alignment} |").repeat(self.header.len().saturating_sub(1));
        lines.insert(1, format!("| :-- |{others}\n"));
        lines.concat() + &self.paragraph_of_notes("- ")
    }

    /// An empty line and the notes, each after a `bullet`; nothing if there are none.
    fn paragraph_of_notes(&self, bullet: &str) -> String {
        let lines = String::from_iter(self.notes.iter().map(|note| format!("{bullet}{note}\n")));
        if lines.is_empty() { lines } else { format!("\n{lines}") }
    }

    fn all(&self) -> impl Iterator<Item = &Vec<String>> {
        once(&self.header).chain(&self.rows).chain(&self.footer)
    }

    fn text(&self) -> String {
        let mut table = comfy_table::Table::new();
        table.add_rows(self.all()).load_style(comfy_table::presets::NOTHING);
        for column in table.column_iter_mut() {
            column.set_padding((0, 0));
            if column.index > 0 {
                column.set_padding((2, 0)).set_cell_alignment(comfy_table::CellAlignment::Right);
            }
        }
        let lines = table.lines().collect_vec();
        let rule = "-".repeat(lines[0].chars().count());
        self.with_rules(lines, &rule) + &self.paragraph_of_notes("")
    }

    /// Joins the rendered rows, with rules between header, body and footer.
    fn with_rules(&self, mut lines: Vec<String>, rule: &str) -> String {
        if !self.footer.is_empty() && !self.rows.is_empty() {
            lines.insert(1 + self.rows.len(), rule.into());
        }
        lines.insert(1, rule.into());
        lines.iter().map(|line| line.trim_end()).join("\n") + "\n"
    }
}

fn latex(cell: &str) -> String {
    let mut text = String::new();
    for character in one_line(cell).chars() {
        match character {
            '&' | '%' | '$' | '#' | '_' | '{' | '}' => text.extend(['\\', character]),
            '\\' => text.push_str("\\textbackslash{}"),
            '~' => text.push_str("\\textasciitilde{}"),
            '^' => text.push_str("\\textasciicircum{}"),
            '>' => text.push_str("$>$"),
            '<' => text.push_str("$<$"),
            // At the start of a row, these would be an argument of the `\\` before it.
            '[' | '*' => text.extend(['{', character, '}']),
            _ => text.push(character),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    fn grid() -> Grid {
        let row = |cells: [&str; 2]| cells.map(String::from).to_vec();
        Grid {
            header: row(["task", "a_1"]),
            rows: vec![row(["x|y", ">20"]), row(["z", "1,5"])],
            footer: vec![row(["all", "2"])],
            notes: Vec::new(),
        }
    }

    #[test]
    fn formats() {
        expect![[r#"
            task  a_1
            ---------
            x|y   >20
            z     1,5
            ---------
            all     2
        "#]]
        .assert_eq(&grid().render(Format::Text));
        expect![[r#"
            | task | a_1 |
            | :-- | --: |
            | x\|y | >20 |
            | z | 1,5 |
            | all | 2 |
        "#]]
        .assert_eq(&grid().render(Format::Markdown));
        expect![[r#"
            \begin{tabular}{lr}
            \toprule
            task & a\_1 \\
            \midrule
            x|y & $>$20 \\
            z & 1,5 \\
            \midrule
            all & 2 \\
            \bottomrule
            \end{tabular}
        "#]]
        .assert_eq(&grid().render(Format::Latex));
    }

    #[test]
    fn notes_follow_the_table() {
        let grid = Grid { notes: vec!["(1) a_b, <c>".into()], ..grid() };
        let end = |format| {
            grid.render(format).lines().skip_while(|line| !line.contains("all")).skip(1).join("\n")
        };
        let ends = [Format::Text, Format::Markdown, Format::Latex, Format::Csv].map(end);
        expect![[r#"

            (1) a_b, <c>

            - (1) a_b, \<c>
            \bottomrule
            \multicolumn{2}{p{0.9\linewidth}}{(1) a\_b, $<$c$>$} \\
            \end{tabular}
            "(1) a_b, <c>","#]]
        .assert_eq(&ends.join("\n"));
    }

    #[test]
    fn csv_is_quoted() {
        assert_eq!(grid().render(Format::Csv), "task,a_1\nx|y,>20\nz,\"1,5\"\nall,2\n");
    }
}
