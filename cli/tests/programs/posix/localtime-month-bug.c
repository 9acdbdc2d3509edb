// expect: FALSE
#include <time.h>
static int per_month[12];
int main(void) {
  struct tm date;
  time_t now = time(NULL);
  if (localtime_r(&now, &date)) per_month[date.tm_mon + 1] = 1;
}
