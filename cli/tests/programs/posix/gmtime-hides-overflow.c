// expect: FALSE
// UBSan and ASan: index 12 of an array of 12 for a date in December.
#include <time.h>
static int per_month[12];
int main(void) {
  time_t stamp = 30000000;
  struct tm *date = gmtime(&stamp);
  if (!date) return 1;
  int month = date->tm_mon + 1;
  per_month[month]++;
  return 0;
}
