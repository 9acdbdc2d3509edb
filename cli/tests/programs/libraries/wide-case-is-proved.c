// expect: TRUE
// output: also three 'struct box' at the same time
// no-output: Question
#include <stdlib.h>
struct box { char *label; };
static unsigned boxes;
struct box *box_new(void) { boxes++; return calloc(1, sizeof(struct box)); }
int box_has_label(struct box *box, int *answer) {
  if (!box) return -1;
  if (answer) *answer = box->label != 0;
  return 0;
}
void box_free(struct box *box) { if (box) free(box->label); free(box); }
unsigned sum(const unsigned char *data, int len) {
  unsigned total = 0;
  for (int i = 0; data && i < len; i++) total += data[i];
  return total;
}
const char *name(int index) { return index == 1 ? "one" : "other"; }
