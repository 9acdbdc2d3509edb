// SPDX-License-Identifier: Apache-2.0
// The first error is unreachable, which follows from the values of `locked`. The second is reachable.
void reach_error(void);
int __VERIFIER_nondet_int(void);

int locked;
void set(int value) {
  if (locked == value) reach_error();
  locked = value;
}

int main(void) {
  unsigned rounds = 0;
  while (__VERIFIER_nondet_int()) {
    set(1);
    rounds++;
    set(0);
  }
  if (__VERIFIER_nondet_int() == 7) reach_error();
}
