// expect: UNKNOWN
// output: cpa_protocol(no reentry: tray_visit)
#include <stdlib.h>
struct tray { int *item; };
struct tray *tray_new(void) { return calloc(1, sizeof(struct tray)); }
void tray_refill(struct tray *t) { free(t->item), t->item = calloc(1, sizeof(int)); }
void tray_visit(struct tray *t, void (*visit)(struct tray *)) {
  int *item = t->item;
  visit(t);
  if (item) *item = 1;
}
void tray_free(struct tray *t) { free(t->item), free(t); }
