// expect: TRUE
// run: --64 --steplimit 3G
// The pointers that the library hands back stay within their member arrays.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
struct user { int id; char name[8], city[16]; int age; } user = {1, "12 ab", "c", 3};
static void *work(void *city) {
  ((char *)city)[15] = 0;
  return city;
}
int main(void) {
  char *end;
  strtol(user.name, &end, 10);
  end[5] = 0;
  char *line = fgets(user.name, sizeof user.name, stdin);
  if (line) line[7] = 0;
  pthread_t thread;
  if (!pthread_create(&thread, NULL, work, user.city)) pthread_join(thread, NULL);
}
