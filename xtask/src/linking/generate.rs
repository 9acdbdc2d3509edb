// SPDX-License-Identifier: Apache-2.0
//! Random programs of several translation units that declare the same identifiers differently.
//!
//! In the templates, `@` is the identifier, `$D` its declaration without storage class, `$E` the
//! same with an incomplete type where there is one, `$B` an initialiser or body, `$W` the weak
//! attribute, `$G` the `gnu_inline` attribute, and `$N` a number that differs between definitions.

use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64;

/// The C type of a generated symbol, with templates for declaring and using it.
struct Shape {
    declaration: &'static str,
    body: &'static str,
    /// Statements that observe and modify the symbol.
    uses: &'static [&'static str],
}

const OBJECTS: [Shape; 4] = [
    Shape {
        declaration: "int @",
        body: " = $N;",
        uses: &["observe(@++);", "int *p = &@; observe(*p += 3);"],
    },
    Shape {
        declaration: "short @[3]",
        body: " = {1, $N};",
        uses: &["observe(@[1]++); observe(@[2]--);"],
    },
    Shape {
        declaration: "struct pair @",
        body: " = {2, $N};",
        uses: &["struct pair p = @; observe(p.b++); @ = p;"],
    },
    Shape {
        declaration: "int *@",
        body: " = &cell;",
        uses: &["observe(@ ? ++*@ : -2);", "@ = &cell;"],
    },
];

const FUNCTIONS: [Shape; 3] = [
    Shape {
        declaration: "int @(int x)",
        body: " { return x + $N; }",
        uses: &["observe(@(-1));", "int (*p)(int) = @; observe(p(2));"],
    },
    Shape {
        declaration: "int @(void)",
        body: " { static int n = $N; return n++; }",
        uses: &["observe(@());"],
    },
    Shape {
        declaration: "struct pair @(struct pair x)",
        body: " { x.b += $N; return x; }",
        uses: &[
            "struct pair p = {1, 2}; p = @(p); observe(p.b);",
            "struct pair p = {3, 4}, (*q)(struct pair) = @; observe(q(p).b);",
        ],
    },
];

/// Three lists of declaration templates: those for objects and functions alike, those for objects
/// only, and those for functions only.
type Forms = [&'static [&'static str]; 3];

const STRONG: Forms = [
    &["$D$B", "extern $E; $D$B", "extern $D$B", "$D$B extern $E;"],
    &["$D;", "$D; $D;", "$E; $D$B", "$D$B $E;", "extern $E; $D;"],
    &[
        "extern inline $D$B",
        "inline $D$B extern $D;",
        "$D; inline $D$B",
        "$G inline $D$B",
        "$G extern inline $D$B $D$B",
    ],
];
const OVERRIDABLE: Forms = [
    &[
        "$W $D$B",
        "extern $E $W; $D$B",
        "$D$B extern $E $W;",
        "#pragma weak @\n$D$B",
        "$D$B\n#pragma weak @",
    ],
    &["$D $W;", "$D __attribute__((common));"],
    &[
        "inline $D$B",
        "inline $D; inline $D$B",
        "$G extern inline $D$B",
        "$D; $G extern inline $D$B",
    ],
];
const INTERNAL: Forms = [
    &["static $D$B", "static $D$B extern $E;", "static $D; extern $D$B"],
    &["static $D;", "static $D; extern $E;"],
    &["static inline $D$B", "static $D; $D$B", "static $D; inline $D$B"],
];
const WEAK_REFERENCE: Forms = [&["extern $E $W;", "extern $E;\n#pragma weak @"], &[], &[]];
const REFERENCE: Forms = [&["extern $E;", ""], &[], &["$D;"]];
const INVALID: Forms = [&["extern $D; static $D$B", "$D$B $D$B"], &["static $D; $D;"], &[]];

/// Identifiers that the verifier treats specially, each with a C statement that uses the identifier
/// in its standard meaning.
const SPECIAL: [(&str, &str); 5] = [
    ("abs", "int abs(int); observe(abs(-3));"),
    ("strlen", "unsigned long strlen(const char *); observe(strlen(\"four\"));"),
    ("malloc", "void *malloc(unsigned long); int *p = malloc(4); observe(p ? (*p = 7, *p) : 7);"),
    ("exit", "void exit(int); static int calls; if (calls++) { finish(); exit(0); }"),
    ("main", ""),
];

#[derive(Clone, Default)]
struct Unit {
    declarations: String,
    uses: String,
}

struct Generator {
    rng: Pcg64,
    units: Vec<Unit>,
}

/// The units of the program with the given seed, in link order.
pub(super) fn program(seed: u64) -> Vec<String> {
    let mut rng = Pcg64::seed_from_u64(seed);
    let count = rng.random_range(2..=4);
    let main = rng.random_range(0..count);
    let mut generator = Generator { rng, units: vec![Unit::default(); count] };
    for symbol in 0..6 {
        generator.symbol(&format!("s{symbol}"));
    }
    generator.special(main);
    let calls: String =
        (0..count).map(|unit| format!("void use{unit}(void); use{unit}(); ")).collect();
    generator.units[main].declarations +=
        &format!("int main(void) {{ {calls}{calls}finish(); }}\n");
    let text = |(at, Unit { declarations, uses })| {
        format!(
            "void observe(int), finish(void);\nstruct pair {{ char a; long b; }};\nstatic int cell = {at} * 100;\n\
             {declarations}void use{at}(void) {{\n{uses}}}\n"
        )
    };
    generator.units.into_iter().enumerate().map(text).collect()
}

impl Generator {
    fn pick<'t, T>(&mut self, items: &'t [T]) -> &'t T {
        &items[self.rng.random_range(0..items.len())]
    }

    fn shape(&mut self) -> &'static Shape {
        if self.rng.random_bool(0.5) { self.pick(&OBJECTS) } else { self.pick(&FUNCTIONS) }
    }

    fn symbol(&mut self, name: &str) {
        let shape = self.shape();
        let owner = self.rng.random_range(0..self.units.len());
        let undefined = self.rng.random_bool(0.1);
        for unit in 0..self.units.len() {
            let forms = match self.rng.random_range(0..200) {
                0..150 if undefined => WEAK_REFERENCE,
                _ if undefined => INTERNAL,
                0..130 if unit == owner => STRONG,
                _ if unit == owner => OVERRIDABLE,
                0 => INVALID,
                1..5 => STRONG,
                5..85 => OVERRIDABLE,
                85..125 => INTERNAL,
                125..145 => WEAK_REFERENCE,
                _ => REFERENCE,
            };
            let shape = if forms == INTERNAL { self.shape() } else { shape };
            self.declare(unit, name, shape, forms);
        }
    }

    /// Gives a special name internal linkage in some units other than that of `main`.
    fn special(&mut self, main: usize) {
        let (name, standard_use) = self.pick(&SPECIAL);
        for unit in 0..self.units.len() {
            if unit != main && self.rng.random_bool(0.6) {
                let shape = self.shape();
                self.declare(unit, name, shape, INTERNAL);
            } else {
                self.units[unit].uses += &format!("  {{ {standard_use} }}\n");
            }
        }
    }

    fn declare(&mut self, unit: usize, name: &str, shape: &Shape, forms: Forms) {
        let specific = if shape.declaration.ends_with(')') { forms[2] } else { forms[1] };
        let mut candidates = [forms[0], specific].concat();
        // C17 6.7.4p4 forbids function specifiers on `main`.
        candidates.retain(|form| name != "main" || !form.contains("inline"));
        let form = *self.pick(&candidates);
        let mut usage = (*self.pick(shape.uses)).to_owned();
        if forms == WEAK_REFERENCE {
            usage = format!("if (&@) {{ {usage} }} else observe(-1);");
        }
        if form.is_empty() || self.rng.random_bool(0.2) {
            usage = format!("extern $E; {usage}");
            // After shadowing, internal linkage is lost (C17 6.2.2p4).
            if forms != INTERNAL && self.rng.random_bool(0.5) {
                usage = format!("int @ = 5; {{ {usage} }} observe(@);");
            }
        }
        let [form, usage] = [form, &usage].map(|template| self.expand(template, name, shape));
        self.units[unit].declarations += &format!("{form}\n");
        self.units[unit].uses += &format!("  {{ {usage} }}\n");
    }

    fn expand(&mut self, template: &str, name: &str, shape: &Shape) -> String {
        let mut text = (template.replace("$D", shape.declaration))
            .replace("$E", &shape.declaration.replace("[3]", "[]"))
            .replace("$B", shape.body)
            .replace("$W", "__attribute__((weak))")
            .replace("$G", "__attribute__((gnu_inline))")
            .replace('@', name);
        while text.contains("$N") {
            text = text.replacen("$N", &self.rng.random_range(10..10_000).to_string(), 1);
        }
        text
    }
}
