// expect: TRUE
// run: --64 --spec ../unreach-call.prp --preset kinduction --steplimit 100M --stats
// run: --64 --spec ../unreach-call.prp --preset impact --steplimit 100M --stats
// run: --64 --spec ../unreach-call.prp --preset predicate-bam --steplimit 100M --stats
// The lock does not depend on the table, but the branches around it do.
void reach_error(void);
unsigned __VERIFIER_nondet_uint(void);
unsigned table[64], is_locked;
#define STEP(n) if (table[(at + (n)) % 64] > at) table[table[at % 64] % 64] = at * table[(n) % 64];
#define S8(n) STEP(n) STEP(n + 1) STEP(n + 2) STEP(n + 3) STEP(n + 4) STEP(n + 5) STEP(n + 6) STEP(n + 7)
#define S64(n) S8(n) S8(n + 8) S8(n + 16) S8(n + 24) S8(n + 32) S8(n + 40) S8(n + 48) S8(n + 56)
int main(void) {
  for (unsigned at; (at = __VERIFIER_nondet_uint());) {
    if (is_locked) reach_error();
    is_locked = 1;
    S64(0) S64(3)
    if (table[at % 64] == 7) return 0;
    is_locked = 0;
  }
}
