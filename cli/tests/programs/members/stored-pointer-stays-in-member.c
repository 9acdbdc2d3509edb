// expect: TRUE
// run: --64
// Each of these stored pointers is used up to the end of its member array.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
struct user { int id; char name[8]; struct user *next; } user;
struct writer { int count; char text[8]; char *cursor, *end; };
struct field { char *value; };
static char large[64];

static char *name_of(struct user *who) { return who->name; }
static void put(struct writer *writer, char character) {
  if (writer->cursor < writer->end) *writer->cursor++ = character;
}

int main(void) {
  strcpy(name_of(&user), "1234567");
  struct field inner = {user.name}, outer = {large};
  inner.value[7] = outer.value[63] = 0;
  struct writer *writer = calloc(1, sizeof *writer);
  if (!writer) return 1;
  writer->cursor = writer->text;
  writer->end = writer->text + sizeof writer->text;
  for (int character; (character = getchar()) != EOF;) put(writer, character);
}
