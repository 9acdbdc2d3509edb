// expect: TRUE
// output: calls of box_open: 'result != 0' means failure
// output: calls of box_give: 'label' points to a string, which the library frees; 'result != 1' means failure
// output: calls of box_take: the result goes to free
// output: then box_close
#include <stdlib.h>
struct box { char *label; };
int box_open(struct box **result) {
  *result = calloc(1, sizeof **result);
  if (!*result) return 12;
  return 0;
}
int box_give(struct box *box, char *label) {
  if (!box->label) { box->label = label; return 1; }
  return 0;
}
char *box_take(struct box *box) { char *label = box->label; box->label = NULL; return label; }
void box_close(struct box *box) { free(box->label); free(box); }
