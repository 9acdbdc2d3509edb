// expect: TRUE
#include <assert.h>
#include <string.h>
#include <time.h>
static int seconds[61], hours[24], days[32], months[12], weekdays[7], days_of_year[366];
int main(void) {
  char text[26];
  time_t now = time(NULL);
  struct tm *date = localtime(&now);
  seconds[date->tm_sec] = hours[date->tm_hour] = days[date->tm_mday] = months[date->tm_mon] = 1;
  weekdays[date->tm_wday] = days_of_year[date->tm_yday] = date->tm_year + 1900;
  strcpy(text, ctime(&now));
  text[strlen(text) - 1] = 0;
  return text[0];
}
