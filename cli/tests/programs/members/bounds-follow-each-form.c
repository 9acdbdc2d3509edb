// expect: FALSE
// run: --64 --steplimit 3G
// output: 10 violations
// The bounds of a member array do not depend on how the pointer is spelled.
#include <stdio.h>
#include <string.h>
struct job { char kind[8], name[8], rows[2][4], rest[16]; } jobs[2];
static struct job *current(void) { return jobs; }
static void clear(void *text) { ((char *)text)[8] = 0; }
static void clear_untyped(void *text) { ((char *)text)[8] = 0; }
static union { void (*untyped)(void *); void (*typed)(char *); } handler;
int main(void) {
  int choice = getchar(), count = 0;
  char *braced = {jobs->name}, *names[1] = {jobs->name}, (*row)[4] = jobs->rows;
  handler.untyped = clear_untyped;
  switch (choice) {
  case 'a': strcpy(current()->name + 1, "0123456"); break;
  case 'b': memset((char *)jobs[count++].name, 0, 9); break;
  case 'c': row += 2; strcpy(*row, "x"); break;
  case 'd': (*jobs->rows + 4)[4] = 0; break;
  case 'e': clear(choice == 'e' ? jobs->name : jobs->kind); break;
  case 'f': __builtin_strcpy(jobs->name, "a")[8] = 0; break;
  case 'g': braced[8] = 0; break;
  case 'h': (char *){jobs->name}[8] = 0; break;
  case 'i': ({ names; })[0][8] = 0; break;
  case 'j': handler.typed(jobs->name); break;
  }
  return 0;
}
