// SPDX-License-Identifier: Apache-2.0
//! Programs from the grammar in `grammar.txt`, with at most one seeded defect, and their inputs.

use std::collections::BTreeMap;

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64;

const PRELUDE: &str = "typedef unsigned long size_t;
void *malloc(size_t), *calloc(size_t, size_t), *realloc(void *, size_t), free(void *);
void *memcpy(void *, const void *, size_t), *memmove(void *, const void *, size_t);
void *memset(void *, int, size_t), reach_error(void), PROBE(long, long, long);
char *strcpy(char *, const char *);
size_t strlen(const char *);
int __VERIFIER_nondet_int(void);
long __VERIFIER_nondet_long(void);
unsigned long sink;
";

const PARAMETERS: &str = "(int n, int k, long x, long y)";

const MAIN: &str = "int main(void) {
  int n = __VERIFIER_nondet_int();
  int k = __VERIFIER_nondet_int();
  long x = __VERIFIER_nondet_long();
  long y = __VERIFIER_nondet_long();
";

pub(super) struct Program {
    pub(super) text: String,
    /// Whether a defect was deliberately inserted. A few such defects are harmless in their
    /// context.
    pub(super) has_defect: bool,
    pub(super) checks_leaks: bool,
    /// Input vectors at the boundaries that trigger the defects, in the format of `driver.c`.
    pub(super) inputs: String,
}

/// The program of a seed; those of odd seeds have a defect.
pub(super) fn program(seed: u64) -> Program {
    let mut generator = Generator::new(include_str!("grammar.txt"), seed);
    let length = generator.pick(&[2, 3, 4, 5, 8, 17, 40, 100]);
    let mut text = PRELUDE.to_owned();
    let mut main = format!("{MAIN}  if (n < 1 || n > {length}) return 0;\n");
    for index in 0..generator.pick(&[1, 1, 1, 2]) {
        generator.bound = BTreeMap::from([("N", length.to_string())]);
        text += &generator.scenario(&format!("void scenario{index}{PARAMETERS}"), index);
        main += &format!("  scenario{index}(n, k, x, y);\n");
    }
    let has_defect = seed % 2 == 1;
    Program {
        checks_leaks: text.contains("  free(") && generator.rng.random_bool(0.5),
        text: generator.resolve_sites(&format!("{text}{main}}}\n"), has_defect),
        has_defect,
        inputs: generator.inputs(length, if has_defect { 36 } else { 4 }),
    }
}

/// Expands the rules of a grammar, whose notation `grammar.txt` describes.
pub(crate) struct Generator {
    rng: Pcg64,
    rules: BTreeMap<&'static str, Vec<&'static str>>,
    /// The expansions of capitalised names in the current scenario.
    bound: BTreeMap<&'static str, String>,
}

impl Generator {
    pub(crate) fn new(grammar: &'static str, seed: u64) -> Self {
        let rules = grammar.split("\n== ").skip(1).map(|rule| {
            let (name, body) = rule.split_once('\n').expect("a rule has a body");
            (name, body.trim_end().split("\n--\n").flat_map(|part| part.split(" ¦ ")).collect())
        });
        Self { rng: Pcg64::seed_from_u64(seed), rules: rules.collect(), bound: BTreeMap::new() }
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        *choices.choose(&mut self.rng).expect("there is a choice")
    }

    /// Generates a random C function with the signature `head` from the grammar's rule `scenario`,
    /// preceded by the globals that it needs. Each `@` in the expansion becomes `number`.
    pub(crate) fn scenario(&mut self, head: &str, number: u64) -> String {
        let (mut globals, mut body) = (String::new(), String::new());
        for line in self.expand("$scenario").replace('@', &number.to_string()).lines() {
            match line.strip_prefix('^') {
                Some(global) => globals += &format!("{global}\n"),
                None => body += &format!("  {line}\n"),
            }
        }
        format!("{globals}{head} {{\n{body}}}\n")
    }

    fn expand(&mut self, production: &'static str) -> String {
        let mut parts = production.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let end = part.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(part.len());
            let (name, rest) = part.split_at(end);
            let expansion = self.bound.get(name).cloned().unwrap_or_else(|| {
                let alternative = self.pick(&self.rules[name].clone());
                self.expand(alternative)
            });
            text.extend([&expansion, rest]);
            if name.starts_with(char::is_uppercase) {
                self.bound.insert(name, expansion);
            }
        }
        text
    }

    /// Chooses the safe variant at every site of `text` that offers variants, or at all sites but
    /// one if `has_defect` is set.
    pub(super) fn resolve_sites(&mut self, text: &str, has_defect: bool) -> String {
        let parts: Vec<&str> = text.split(['«', '»']).collect();
        let faulty = has_defect.then(|| 2 * self.rng.random_range(0..parts.len() / 2) + 1);
        let resolved = parts.iter().enumerate().map(|(index, part)| {
            let variants: Vec<&str> = part.split('‖').collect();
            if faulty == Some(index) { self.pick(&variants[1..]) } else { variants[0] }
        });
        resolved.collect()
    }

    fn inputs(&mut self, length: i64, count: usize) -> String {
        let vectors = (0..count).map(|index| {
            let any = self.rng.random_range(1..=length);
            let n = [length, any, 1][index / 7 % 3];
            let k = [n, n - 1, 0, -1, n - 2, 1, 1000][index % 7];
            let x = [i32::MAX.into(), i32::MIN.into(), i64::MAX, i64::MIN, 0, 1 << 31][index % 6];
            let y = [-1, 1, 0, 32, 64, x][index / 6 % 6];
            let [a, b, c] = self.rng.random::<[i8; 3]>();
            format!("{n} {k} {x} {y} {a} {b} {c};")
        });
        vectors.collect()
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_grammar_expands_completely() {
        for seed in 0..500 {
            let text = super::program(seed).text;
            assert!(text.is_ascii() && !text.contains(['$', '@', '^']), "{text}");
        }
    }
}
