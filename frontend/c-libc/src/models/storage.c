// SPDX-License-Identifier: Apache-2.0
// Helpers for the models that hand out storage of the library.

// Whether to take a branch that only proofs must cover. It needs one input out of many, which a search
// is unlikely to try, and the branch starts with `__over_approximate`.
_Bool __is_unusual(void) { return __VERIFIER_nondet_ushort() == 54321; }

// The length of a string that the system supplies.
size_t __any_length(void) { return __VERIFIER_nondet_size_t() & 0x1ffff; }

// Any string. It may end before its object does; the exact size is possible too.
char *__any_string(void) {
  size_t length = __any_length();
  char *text = __new_storage(length + 1, 1);
  text[length] = 0;
  return text;
}
