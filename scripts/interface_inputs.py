# SPDX-License-Identifier: Apache-2.0
"""Writes the inputs of scripts/interfaces in any size. A seed chooses their details, so that each seed gives new inputs."""
import json
import random
import string
from pathlib import Path

MODULES_PER_FILE = 10
STATISTICS = 12

# Each kind of module defines `unsigned run$n(const unsigned char *text, unsigned length)`. It is safe if $limit is $size.
KINDS = [string.Template(text) for text in ["""
static struct { unsigned char bytes[$size]; unsigned first, used; } ring$n;
static void push$n(unsigned char byte) {
  if (ring$n.used >= $size) return;
  ring$n.bytes[(ring$n.first + ring$n.used) % $size] = byte;
  ring$n.used++;
}
static unsigned pop$n(void) {
  if (ring$n.used == 0) return 0;
  unsigned byte = ring$n.bytes[ring$n.first % $size];
  ring$n.first = (ring$n.first + 1) % $size;
  ring$n.used--;
  return byte;
}
unsigned run$n(const unsigned char *text, unsigned length) {
  unsigned sum = 0;
  for (unsigned i = 0; i < length; i++) {
    if (text[i] == $key) sum += pop$n();
    else push$n(text[i]);
  }
  return length && text[0] < $limit ? sum + ring$n.bytes[text[0]] : sum;
}
""", """
static unsigned lengths$n[$size];
static unsigned word$n(const unsigned char *text, unsigned length) {
  char word[$size];
  unsigned used = 0;
  while (used < length && used < $size - 1 && text[used] != $key) {
    word[used] = text[used];
    used++;
  }
  word[used] = 0;
  lengths$n[used]++;
  return strlen(word);
}
unsigned run$n(const unsigned char *text, unsigned length) {
  if (length < 2) return 0;
  unsigned first = word$n(text, length);
  unsigned second = word$n(text + 1, length - 1);
  return text[0] < $limit ? lengths$n[text[0]] : first + second;
}
""", """
struct entry$n { struct entry$n *next; unsigned char key; unsigned counts[$size]; };
static struct entry$n *entries$n;
static struct entry$n *find$n(unsigned char key) {
  for (struct entry$n *entry = entries$n; entry; entry = entry->next)
    if (entry->key == key) return entry;
  struct entry$n *entry = calloc(1, sizeof *entry);
  if (!entry) return 0;
  entry->key = key;
  entry->next = entries$n;
  return entries$n = entry;
}
unsigned run$n(const unsigned char *text, unsigned length) {
  struct entry$n *entry = find$n($key);
  if (!entry) return 0;
  for (unsigned i = 1; i < length; i++) entry->counts[text[i] % $size]++;
  return length && text[0] < $limit ? entry->counts[text[0]] : 0;
}
"""]]
MAKEFILE = """program: $(patsubst %.c,%.o,$(wildcard *.c))
\t$(CC) -o $@ $^
check: program
\tprintf 'aaa text' | ./program
"""


def write(folder: Path, files: dict[str, str]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text)


def program(folder: Path, modules: int, seed: int, faulty: bool = False) -> None:
    """Writes a library `modules.h` of about 20 lines for each module, and a `main.c` that calls one of them on its input.

    If the program is `faulty`, every tenth module reads past an array.
    """
    rng, files = random.Random(seed), {"Makefile": MAKEFILE, ".gitignore": "*.o\nprogram\ncompile_commands.json\n"}
    for n in range(modules):
        name, size = f"part{n // MODULES_PER_FILE}.c", rng.randrange(8, 64)
        files.setdefault(name, '#include <stdlib.h>\n#include <string.h>\n#include "modules.h"\n')
        limit = size + (faulty and n % 10 == 0)
        files[name] += rng.choice(KINDS).substitute(n=n, size=size, limit=limit, key=rng.randrange(32, 127))
    files["modules.h"] = "".join(f"unsigned run{n}(const unsigned char *text, unsigned length);\n" for n in range(modules))
    cases = "".join(f"  case {n}: return run{n}(text + 2, length - 2) & 1;\n" for n in range(modules))
    files["main.c"] = f"""#include <stdio.h>
#include "modules.h"
int main(void) {{
  unsigned char text[64];
  unsigned length = fread(text, 1, sizeof text, stdin);
  if (length < 2) return 0;
  switch (text[0] | text[1] << 8) {{
{cases}  }}
}}
"""
    sources = [name for name in files if name.endswith(".c")]
    write(folder, files)
    database = [{"directory": str(folder), "file": name, "arguments": ["cc", "-c", name]} for name in sources]
    write(folder / "build", {"compile_commands.json": json.dumps(database)})


def callbacks(folder: Path, count: int) -> None:
    """Writes `main.c`, which calls any of `count` functions through a table. Each has a global variable of its own."""
    functions = "".join(f"static int state{n};\nstatic void on{n}(int key) {{ state{n} = (state{n} + (key & 7)) % 100; }}\n"
                        for n in range(count))
    table = ", ".join(f"on{n}" for n in range(count))
    write(folder, {"main.c": f"""#include <stdio.h>
{functions}static void (*const table[])(int) = {{{table}}};
int main(void) {{
  for (unsigned key; fread(&key, sizeof key, 1, stdin) == 1;) table[key % {count}](key >> 16);
}}
"""})


def loops(folder: Path, count: int, seed: int) -> None:
    """Writes `main.c`, which has `count` functions with a counting loop each."""
    rng = random.Random(seed)
    functions = "".join(f"unsigned count{n}(unsigned n) {{\n  unsigned sum = 0;\n"
                        f"  for (unsigned i = 0; i < n; i++) sum += {rng.randrange(1, 9)};\n  return sum;\n}}\n" for n in range(count))
    calls = "".join(f"  sum ^= count{n}(argc);\n" for n in range(count))
    write(folder, {"main.c": f"{functions}int main(int argc, char **argv) {{\n  unsigned sum = 0;\n{calls}  return sum & 1;\n}}\n"})


def results(folder: Path, count: int, seed: int) -> None:
    """Writes `old.jsonl` and `new.jsonl`, which together have `count` results of cpa-bench."""
    rng = random.Random(seed)

    def line(task: int) -> str:
        seconds, is_solved = round(rng.lognormvariate(0, 1.5), 4), rng.random() < 0.8
        return json.dumps({
            "task": f"category{task % 50}/task{task}", "category": f"category{task % 50}", "property": "unreach-call",
            "expected": "true", "verdict": "true" if is_solved else None, "status": "correct" if is_solved else "timeout",
            "reason": None, "cpu_s": seconds, "wall_s": seconds, "memory_bytes": rng.randrange(10**7, 10**9), "exit_code": 0,
            "tool": "cpa-verify", "options": [], "timelimit_s": 900.0, "memlimit_bytes": 10**10,
            "statistics": {f"Number of items of kind {kind}": rng.randrange(10**5) for kind in range(STATISTICS)}}) + "\n"

    write(folder, {name: "".join(map(line, range(count // 2))) for name in ["old.jsonl", "new.jsonl"]})
