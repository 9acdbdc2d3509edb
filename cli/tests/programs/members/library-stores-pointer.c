// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: which member array a stored pointer is derived from
// The library and a union produce pointers with the address of an earlier one that a member has bounded. These
// accesses are valid, so none is a violation.
#include <stdlib.h>
#include <string.h>
struct record { char key[4], value[4]; int count; } records[2] = {{"abc", "xyz"}, {"def", "uvw"}};
union view { char *bytes; struct record *record; } first, second;
static int first_letter(void *key) { return *(char *)key; }
static int letter(char *key) { return *key; }
static int compare(const void *one, const void *other) { return memcmp(one, other, sizeof records[0]); }
int main(void) {
  int (*untyped)(void *) = first_letter, (*typed)(char *) = letter;
  int sum = untyped(records[0].key + 0) + typed(records[1].key);
  qsort(records, 2, sizeof records[0], compare);
  char *end = records[0].key + sizeof records[0].key;
  strtol(records[0].value, &end, 10);
  first.bytes = records[0].key;
  second.record = &records[0];
  memset(second.bytes, 0, sizeof records[0]);
  return sum + *end;
}
