// SPDX-License-Identifier: Apache-2.0
//! The HTML report is self-contained, escapes the source, and works in a browser.

use crate::folder::Folder;

#[path = "../../../scripts/browser.rs"]
mod browser;

fn report(text: &str) -> String {
    report_with(text, &["--checks", "assertions"])
}

fn report_with(text: &str, arguments: &[&str]) -> String {
    let folder = Folder::with_program(text);
    let status = folder.run(&["--report", "r.html", "--steplimit", "20G"], arguments).status;
    assert!(matches!(status.code(), Some(0 | 10)));
    folder.read("r.html")
}

const SAFE: &str = "extern void reach_error(void); extern int __VERIFIER_nondet_int(void); // </script><b>&\n\
    int main(void) {\n  int x = 0, y = 0;\n  while (__VERIFIER_nondet_int()) {\n    x = x + 1;\n    y = y + 1;\n  }\n\
      if (x != y) reach_error();\n}\n";

#[test]
fn reports_stand_alone() {
    let page = report(SAFE);
    assert!(
        page.contains("TRUE") && page.contains("\"line\":4") && page.contains("x == y"),
        "{page}"
    );
    assert!(page.contains("data-title=\"Explored states\"") && page.contains("\"blocks\":["));
    assert!(page.contains("Starting stage"), "{page}");
    // The text of the program ends no element of the page.
    assert_eq!(page.matches("</script>").count(), 2);
    let page = report(&SAFE.replace("x != y", "x == 2"));
    assert!(page.contains("the error is reached") && page.contains("\"matters\":true"), "{page}");
    let outside = page.replace("http://www.w3.org/2000/svg", "");
    assert!(!outside.contains("http:") && !outside.contains("https:") && !outside.contains("src="));
}

/// JavaScript that exercises the HTML report: visits all tabs, steps through the error trace,
/// zooms, and follows a block to the source.
const USE: &str = "(() => {
  const tabs = [...document.querySelectorAll('#tabs button')];
  const sizes = tabs.map((tab) => { tab.click(); return document.querySelector('section.on').getBoundingClientRect().height > 20; });
  const flow = tabs.find((tab) => tab.textContent === 'Control flow'); flow.click();
  const graph = document.querySelector('section.on details[open] .graph');
  const before = graph.querySelector('svg').getBoundingClientRect().width;
  graph.previousElementSibling.querySelector('button').click();
  const after = graph.querySelector('svg').getBoundingClientRect().width;
  graph.querySelector('.block').dispatchEvent(new MouseEvent('click', { bubbles: true }));
  const found = document.querySelectorAll('.line.found').length;
  tabs[0].click();
  const bar = [...document.querySelectorAll('#steps .bar button')];
  const step = (name) => { const b = bar.find((b) => b.textContent === name); if (b) b.click(); return document.querySelectorAll('.line.on').length; };
  const steps = [step('Start'), step('Next'), step('End')];
  return { tabs: tabs.map((t) => t.textContent), sizes, zoomed: after > before * 1.2, found, steps,
    values: [...document.querySelectorAll('.line .value')].map((v) => v.textContent).join(' '),
    violated: [...document.querySelectorAll('.checked.violated')].map((v) => v.textContent).join(''),
    invariants: document.querySelectorAll('.line .invariant').length, ms: performance.now() };
})()";

#[test]
fn reports_are_used_in_a_browser() {
    let page = report(&SAFE.replace("x != y", "x == 2"));
    let Some(seen) = browser::open(&Folder::new(), &page, USE) else { return };
    assert_eq!(seen.errors, "");
    let value: serde_json::Value = serde_json::from_str(&seen.value).unwrap();
    let tabs = ["Source", "Checks", "Control flow", "Result", "Statistics", "Log", "Options"];
    assert!(
        tabs.iter().all(|tab| value["tabs"].as_array().unwrap().contains(&(*tab).into())),
        "{value}"
    );
    assert!(value["sizes"].as_array().unwrap().iter().all(|size| size == true), "{value}");
    assert_eq!((&value["zoomed"], &value["found"]), (&true.into(), &1.into()), "{value}");
    assert_eq!(value["violated"], "reach_error()");
    assert_eq!(value["steps"], serde_json::json!([1, 1, 1]), "{value}");
    assert!(value["values"].as_str().unwrap().contains("x = 2"), "{value}");
    let page = report(SAFE);
    let seen = browser::open(&Folder::new(), &page, USE).unwrap();
    assert_eq!(seen.errors, "");
    let value: serde_json::Value = serde_json::from_str(&seen.value).unwrap();
    assert_eq!(value["invariants"], 1, "{value}");
    assert!(value["tabs"].as_array().unwrap().contains(&"Explored states".into()), "{value}");
}

/// Opens each graph, and counts the drawings before and after, the loops, and the boxes that overlap or lie outside.
const GRAPHS: &str = "(() => {
  const drawn = () => document.querySelectorAll('.graph svg').length;
  const [before, flow] = [drawn(), [...document.querySelectorAll('#tabs button')].find((tab) => tab.textContent === 'Control flow')];
  document.querySelectorAll('details[data-graph]').forEach((part) => (part.open = true));
  flow.click();
  let misplaced = 0;
  for (const svg of document.querySelectorAll('.graph svg')) {
    const all = svg.getBoundingClientRect(), boxes = [...svg.querySelectorAll('rect')].map((it) => it.getBoundingClientRect());
    const meet = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    misplaced += boxes.filter((a) => !(a.left >= all.left && a.right <= all.right && a.bottom <= all.bottom) || boxes.some((b) => meet(a, b))).length;
  }
  return `${before} then ${drawn()} graphs, ${document.querySelectorAll('.block.marked').length} loops, ${misplaced} misplaced`;
})()";

#[test]
fn graphs_are_drawn_on_demand() {
    let program = "int input(void); unsigned sum;\nvoid empty(void) {}\nvoid spin(void) { for (;;); }\n\
        int main(void) {\nwhile (input()) switch (input()) {\ncase 1: sum++; break;\n\
        case 2: do sum ^= input(); while (input()); continue;\ncase 3: empty();\ndefault: if (input()) return 1; }\nspin();\n}";
    check_in_browser(program, GRAPHS, &["0 then 3 graphs, 3 loops, 0 misplaced"]);
}

/// Chooses each violation in the menu, and collects the marked line and the text of the panel.
const VIOLATIONS: &str = "[...document.querySelectorAll('#violations option')].map((option) => {
  option.selected = true;
  option.parentNode.dispatchEvent(new Event('change'));
  return 'line ' + document.querySelector('.line.on .no').textContent + ' '
    + document.querySelector('#steps').textContent;
})";

/// Requires each of some parts in what a script returns for the report of a program.
fn check_in_browser(program: &str, script: &str, parts: &[&str]) {
    let folder = Folder::with_program(program);
    folder.run(&["--report", "r.html", "--steplimit", "1G"], &[]);
    let Some(seen) = browser::open(&folder, &folder.read("r.html"), script) else { return };
    assert_eq!(seen.errors, "");
    for part in parts {
        assert!(seen.value.contains(part), "{part} in {}", seen.value);
    }
}

#[test]
fn every_violation_has_its_steps() {
    let program = "int input(void), a[4];\nint main(void) {\nint i = input();\na[i] = 1;\n\
        int d = input();\nreturn 1 / d;\n}";
    let parts = ["line 4 ", "p.c:3 input() returns", "line 6 ", "p.c:5 input() returns 0"];
    check_in_browser(program, VIOLATIONS, &parts);
}

#[test]
fn a_test_case_has_its_call_stack_and_its_commands() {
    let program = "#include <stdio.h>\n#include <stdlib.h>\nvoid d(char *p) { *p = 1; }\n\
        void c(char *p) { d(p); }\nvoid b(char *p) { c(p); }\nvoid a(char *p) { b(p); }\n\
        int main(void) {\nchar *p = malloc(1);\nif (!p) return 1;\nfree(p);\n\
        if (getchar() == 'x') a(p);\n}";
    let stack = "p.c:11 a(p)p.c:6 b(p)p.c:5 c(p)p.c:4 d(p)p.c:3";
    check_in_browser(program, VIOLATIONS, &["Call stack", stack, "p.c:10 ", "To reproduce it"]);
}

#[test]
fn an_open_line_links_to_its_origin() {
    let program = "#include <stdlib.h>\nunsigned input(void), table[4];\n\
        struct node { struct node *next; unsigned index; } *list;\n\
        void add(unsigned n) {\nstruct node *node = malloc(sizeof *node);\nif (!node) return;\n\
        node->index = n * n % 8 % 5 * (n & 1);\nnode->next = list; list = node;\n}\n\
        int main(void) {\nwhile (input()) add(input());\n\
        for (struct node *it = list; it; it = it->next) table[it->index] = 1;\n}";
    let script = "(() => {
      const origin = document.querySelector('.open-line .origin');
      origin.querySelector('a').click();
      return origin.textContent + ' leads to ' + document.querySelector('.line.found .no').textContent;
    })()";
    check_in_browser(program, script, &["Origin: p.c:7 node->index", "leads to 7"]);
}

/// Filters, goes to a line far down, and follows an open line to the source.
const REVIEW: &str = "(() => {
  const all = (query) => [...document.querySelectorAll(query)];
  const texts = (query) => all(query).map((node) => node.textContent);
  const seen = { functions: texts('.function .name'), found: texts('.line.found .no'), drawn: all('.line').length };
  seen.comment = texts('.comment').includes('int remark;');
  all('#filters input[name=proved]')[0].click();
  seen.filtered = texts('.function .name');
  seen.groups = texts('.cause b');
  all('.open-line')[1].click();
  seen.followed = texts('.line.found .no');
  return seen;
})()";

#[test]
fn open_lines_are_found_among_many_checks() {
    let text = format!(
        "int input(void); int a[8];\nvoid near(int n) {{\n{}}}\n/*\n\n\nint remark;\n*/\n\
         int main(void) {{\nint n = input(); near(n);\nwhile (input()) {{}}\na[n & 3] = 2;\n}}",
        "a[n & 7] = 1;\n".repeat(994)
    );
    let page = report_with(&text, &["--unwind", "2"]);
    let Some(seen) = browser::open(&Folder::new(), &page, REVIEW) else { return };
    assert_eq!(seen.errors, "");
    let mut value: serde_json::Value = serde_json::from_str(&seen.value).unwrap();
    assert!(value["drawn"].take().as_u64().unwrap() < 500);
    let expected = serde_json::json!({
        "functions": ["main", "near"],
        "found": ["1005"],
        "drawn": null,
        "comment": true,
        "filtered": ["main"],
        "groups": ["2 open lines: a loop may exceed its unwinding bound"],
        "followed": ["1006"],
    });
    assert_eq!(value, expected);
}

#[test]
fn a_large_report_opens_without_errors() {
    // Many functions with branches, loops and jumps: about the size of a Windows driver.
    let mut text =
        String::from("extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\n");
    for f in 0..40 {
        text += &format!("int f{f}(int a) {{\n  int s = 0;\n");
        for i in 0..12 {
            text += &format!(
                "  if (a > {i}) {{\n    s = s + {i};\n    if (s > 1000) goto out;\n  }}\n"
            );
        }
        text += "out:\n  return s;\n}\n";
    }
    text += "int main(void) {\n  int s = 0;\n";
    for f in 0..40 {
        text += &format!("  s = f{f}(__VERIFIER_nondet_int());\n");
    }
    text += "  if (s == 66) reach_error();\n  return 0;\n}\n";
    assert!(text.lines().count() > 2000);
    let page = report(&text);
    assert!(page.len() < 5_000_000, "{}", page.len());
    let Some(seen) = browser::open(&Folder::new(), &page, USE) else { return };
    assert_eq!(seen.errors, "");
}
