// expect: TRUE
// run: --64
// Both differences lead from a member array to its structure.
#include <stddef.h>
#include <string.h>
struct entry { int count; char name[8]; int value; } entry, copy;
static void *owner(void *key, size_t offset) { return (char *)key - offset; }
int main(void) {
  memcpy(&copy, owner(entry.name, offsetof(struct entry, name)), sizeof copy);
  memset(entry.name - offsetof(struct entry, name), 0, sizeof entry);
  return 0;
}
