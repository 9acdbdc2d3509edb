// expect: FALSE
// run: --64 --steplimit 3G
// output: 8 violations
// A pointer keeps the bounds of its member array wherever the program keeps it.
#include <stdio.h>
#include <string.h>
struct user { int id; char name[8], city[16]; struct user *next; } user, other;
struct span { char *start; size_t size; };
struct writer { char *cursor; };
static const struct { const char *flag; char *value; } options[] = {{"-n", user.name}};
static char *current;

static char *name_of(struct user *who) { return who->name; }
static void get_name(struct user *who, char **result) { *result = who->name; }
static void clear(struct span span) { memset(span.start, 0, span.size); }
static void mark(char *text) { text[8] = 0; }
static void skip(char *text) { (void)text; }

int main(void) {
  char *found, *names[2] = {user.name, other.name};
  struct writer writer = {user.name};
  void (*action)(char *) = getchar() == 'm' ? mark : skip;
  switch (getchar()) {
  case 'a': strcpy(name_of(&user), "123456789"); break;
  case 'b': get_name(&user, &found); found[8] = 0; break;
  case 'c': clear((struct span){user.name, 9}); break;
  case 'd': strcpy(options[0].value, "123456789"); break;
  case 'e': current = user.name + 7; *++current = 0; break;
  case 'f': writer.cursor += 12; *writer.cursor = 0; break;
  case 'g': names[0][8] = 0; break;
  default: action(user.name);
  }
}
