// SPDX-License-Identifier: Apache-2.0
// Models of `getenv` and its relatives. The value of a variable is an input when it is first read.

// The initial value of a variable: none, or a string of any length that Linux permits. It may end
// before its object does. No fault is lost, since the exact size is possible too.
char *__initial_value(void) {
  if (__VERIFIER_nondet_bool()) return 0;
  size_t length = __VERIFIER_nondet_size_t() & (sizeof(size_t) > 2 ? 0x1ffff : 0xff);
  char *value = __new_object(length + 1, 1);
  value[length] = 0;
  return value;
}

char *__copy_of_text(const char *text, size_t length) {
  char *copy = __new_object(length + 1, 1);
  for (size_t i = 0; i < length; i++) copy[i] = text[i];
  copy[length] = 0;
  return copy;
}

// A program that changes the name in a string of `putenv` may define a variable twice.
void __expect_name(const char *definition, const char *name) {
  if (!definition) return;
  size_t length = strlen(name);
  if (strncmp(definition, name, length) || definition[length] != '=') __unsupported("change of the name in a string of 'putenv'");
}

// The list of the variables that have been used, as the link to its first element.
void **__used_variables(void) {
  static void *first;
  return &first;
}

// A search for any variable may read each string of `putenv`.
void __read_environment(void) {
  struct variable { char *texts[3]; struct variable *next; };
  for (struct variable *each = *__used_variables(); each; each = each->next)
    if (each->texts[2]) strlen(each->texts[2]);
}

// Where the value of a variable is kept, and after it its name and its string of `putenv`, if any.
// The name ends after `length` characters.
// If the variable has not been used before, it gets its initial value only if that `is_read`.
char **__variable(const char *name, size_t length, _Bool is_read) {
  struct variable { char *texts[3]; struct variable *next; } *used = *__used_variables();
  IF_USED(putenv) for (struct variable *each = used; each; each = each->next) __expect_name(each->texts[2], each->texts[1]);
  for (struct variable *known = used; known; known = known->next) {
    const char *own = known->texts[1];
    if (strncmp(own, name, length) || own[length]) continue;
    if (!is_read) known->texts[2] = 0;
    return known->texts;
  }
  struct variable *added = __new_object(sizeof *added, sizeof(void *));
  added->next = used;
  added->texts[1] = __copy_of_text(name, length);
  added->texts[2] = 0;
  added->texts[0] = is_read ? __initial_value() : 0;
  *__used_variables() = added;
  return added->texts;
}

char *getenv(const char *name) {
  if (!*name) return 0;
  char *value = *__variable(name, strlen(name), 1);
  if (value && !strcmp(name, "POSIXLY_CORRECT")) __note_posixly_correct(1);
  return value;
}

char *secure_getenv(const char *name) { return getenv(name); }

// Whether a string can be the name of a variable.
_Bool __is_variable_name(const char *name) {
  if (name && *name && !strchr(name, '=')) return 1;
  __set_errno(22); // EINVAL
  return 0;
}

// Records that the execution relies on POSIXLY_CORRECT being set, or being unset. `getopt` chooses
// that apart from the list of variables, so no counterexample may rely on both.
void __note_posixly_correct(_Bool is_set) {
  static _Bool was_set, was_unset;
  if (is_set) was_set = 1;
  else was_unset = 1;
  if (was_set && was_unset) __over_approximate("whether POSIXLY_CORRECT is set");
}

// The copy of a value for the variable that is `kept` there. glibc reuses that of an equal earlier value.
char *__copy_of_value(char **kept, const char *value) {
  static struct copy { char **kept; char *text; struct copy *next; } *copies;
  for (struct copy *known = copies; known; known = known->next)
    if (known->kept == kept && !strcmp(known->text, value)) return known->text;
  char *text = __copy_of_text(value, strlen(value));
  struct copy *added = __new_object(sizeof *added, sizeof(void *));
  added->kept = kept;
  added->text = text;
  added->next = copies;
  copies = added;
  return text;
}

int setenv(const char *name, const char *value, int replaces) {
  if (!__is_variable_name(name)) return -1;
  if (!strcmp(name, "POSIXLY_CORRECT")) __note_posixly_correct(1);
  char **kept = __variable(name, strlen(name), !replaces);
  if (*kept && !replaces) return 0;
  *kept = __copy_of_value(kept, value);
  return 0;
}

int unsetenv(const char *name) {
  if (!__is_variable_name(name)) return -1;
  *__variable(name, strlen(name), 0) = 0;
  return 0;
}

// The name and the value remain parts of the caller's string.
int putenv(char *definition) {
  char *sign = strchr(definition, '=');
  if (!sign) return unsetenv(definition);
  if (!strncmp(definition, "POSIXLY_CORRECT=", 16)) __note_posixly_correct(1);
  char **kept = __variable(definition, sign - definition, 0);
  kept[0] = sign + 1;
  kept[2] = definition;
  return 0;
}
