// expect: UNKNOWN
// run: --64 --steplimit 3G
// output: index is 6, length is 4
// Each pointer is first derived from `user.name`, and then gets the same address as that of the whole structure.
// All accesses are valid, so none may be reported.
#include <stdint.h>
#include <string.h>
struct user { char name[4], city[8]; } user;
char *copied, *punned, *punned_later;
union { char *text; uintptr_t address; } variant;
struct holder { char *text; int length; } holder;
int main(void) {
  uintptr_t address = (uintptr_t)&user;
  copied = punned = punned_later = variant.text = holder.text = user.name;
  memcpy(&copied, &address, sizeof address);
  *(uintptr_t *)&punned = address;
  void *untyped = &punned_later;
  uintptr_t *slot = untyped;
  *slot = address;
  variant.address = address;
  memcpy(&holder, &address, sizeof address);
  holder.text[6] = 1;
  copied[6] = 1;
  punned[6] = 1;
  punned_later[6] = 1;
  variant.text[6] = 1;
}
