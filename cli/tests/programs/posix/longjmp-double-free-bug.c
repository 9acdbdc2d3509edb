// expect: FALSE
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
static struct { jmp_buf buffer; void (*jump)(jmp_buf, int); } reader = {.jump = longjmp};
static void parse(char *row) {
  if (getchar() == 'P') return;
  free(row);
  reader.jump(reader.buffer, 0);
}
int main(void) {
  char *volatile row = 0;
  if (setjmp(reader.buffer)) return free(row), 1;
  row = malloc(4);
  parse(row);
  free(row);
}
