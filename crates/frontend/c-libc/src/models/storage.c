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

// A string on the heap whose length and characters are not modelled.
char *__allocated_name(void) {
  size_t length = __unmodelled_size_t() & (size_t)-1 >> 2;
  char *name = __new_block(length + 1, 1);
  __overwrite(name, length, "result of a search for names");
  name[length] = 0;
  return name;
}

// Room for `count` pointers, at least one, and a null pointer after them. The caller must store all of
// those pointers before it reads any: abstract interpretation relies on that, as it does for `argv`.
char **__new_vector(size_t count) {
  char **vector = __new_storage((count + 1) * sizeof *vector, sizeof *vector);
  vector[count] = 0;
  return vector;
}
