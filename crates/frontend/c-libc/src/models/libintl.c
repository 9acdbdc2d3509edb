// SPDX-License-Identifier: Apache-2.0
// Model of <libintl.h>. The lowering expands `gettext` and its relatives.

// The translation of a message: the message itself, or a string of any length.
char *__translate(const char *message) {
  __over_approximate("the translation of a message");
  if (!message || __unmodelled_bool()) return (char *)message;
  size_t length = __unmodelled_size_t() & (sizeof(size_t) > 2 ? 0x1ffff : 0xff);
  char *text = __new_object(length + 1, 1);
  text[length] = 0;
  return text;
}
