// SPDX-License-Identifier: Apache-2.0
//! Violations with one cause are one finding.

use serde_json::Value;

use crate::folder::Folder;

/// Lines 6 and 7 lack one test, and lines 8 and 9 another. Line 11 uses another value of `share`.
const THREE_CAUSES: &str = "int getchar(void); void *malloc(unsigned long);
int main(void) {
  char *cell = malloc(2);
  int key = getchar(), share = getchar() - 'a';
  volatile int sink;
  if (key == 'a') cell[0] = 1;
  if (key == 'b') cell[1] = 2;
  if (key == 'c') sink = 100 / share;
  if (key == 'd') sink = 100 % share;
  share = getchar() - 'b';
  if (key == 'e') sink = 100 / share;
}";

fn output(folder: &Folder, arguments: &[&str]) -> String {
    String::from_utf8(folder.run(&["--steplimit", "300M"], arguments).stdout).unwrap()
}

#[test]
fn the_terminal_lists_the_other_lines_beneath_a_finding() {
    let folder = Folder::with_program(THREE_CAUSES);
    let short = output(&folder, &[]);
    assert!(short.contains("after a failed call, and 1 more with this cause\n"), "{short}");
    let text = output(&folder, &["--list-open"]);
    let heading = "5 violations with 3 causes (2 crashes from input, 1 crash after a failed call):";
    assert!(text.contains(heading), "{text}");
    assert!(text.contains("\n    same cause (the value of `share`): p.c:"), "{text}");
    assert!(text.contains("\n    same cause (the call at p.c:3): p.c:"), "{text}");
    assert_eq!(text.matches("To reproduce it").count(), 3, "{text}");
}

#[test]
fn sarif_and_the_report_have_one_entry_for_each_cause() {
    let folder = Folder::with_program(THREE_CAUSES);
    let log: Value =
        serde_json::from_str(&output(&folder, &["--sarif", "--report", "r.html"])).unwrap();
    let line = |it: &Value| it["locations"][0]["physicalLocation"]["region"]["startLine"].as_u64();
    let results = log["runs"][0]["results"].as_array().unwrap().iter();
    let lines =
        Vec::from_iter(results.map(|it| [line(it), line(&it["properties"]["sameCause"][0])]));
    assert_eq!(lines, [[Some(6), Some(7)], [Some(8), Some(9)], [Some(11), None]]);
    assert_eq!(folder.read("r.html").matches(r#""cause":"same cause"#).count(), 2);
}

#[test]
fn a_wrong_declaration_is_one_finding() {
    let folder = Folder::with_program(
        "long twice(long);\nint main(int argc, char **argv) {\nif (argc > 1) twice(1);\nelse twice(2);\n}",
    );
    folder.file("twice.c", "int twice(int number) { return 2 * number; }");
    let text = output(&folder, &["twice.c"]);
    assert!(text.contains("same cause (the declaration of `twice`): p.c:"), "{text}");
}

#[test]
fn members_at_equal_offsets_are_different_causes() {
    let folder = Folder::with_program(
        "struct clock { int rate; }; struct image { int width; }; int input(void);
        int period(struct clock *clock) { return 1000 / clock->rate; }
        int rows(struct image *image) { return 1000 / image->width; }
        int main(void) { return period(&(struct clock){input()}) + rows(&(struct image){input()}); }",
    );
    let text = output(&folder, &[]);
    assert!(text.contains("2 violations;"), "{text}");
}
