// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static void show(const struct tm *parts) {
  char text[128];
  strftime(text, sizeof text, "%F %T %a %j %z %Z %%Z %^6Z", parts);
  printf("%s %d; %s %s %ld %d\n", text, parts->tm_isdst, tzname[0], tzname[1], timezone, daylight);
}

static void make(int month, int day, int hour, int second, int is_summer) {
  struct tm parts = {second, 30, hour, day, month - 1, 121, .tm_isdst = is_summer};
  printf("%ld ", mktime(&parts));
  show(&parts);
}

static void visit(const char *zone) {
  setenv("TZ", zone, 1);
  tzset();
  printf("%s: %s %s %ld %d\n", zone, tzname[0], tzname[1], timezone, daylight);
  for (time_t time = 1000000; time < 3000000000; time += 333333333) show(localtime(&time));
  make(1, 15, 12, 0, -1);
  make(7, 15, 12, 0, -1);
  make(1, 15, 12, 0, 1);
  make(7, 15, 12, 0, 0);
  make(14, 45, -3, 4000, -1);
  // The hours that Europe skips and repeats.
  for (int is_summer = -1; is_summer <= 1; is_summer++) {
    make(3, 28, 2, 0, is_summer);
    make(10, 31, 2, 0, is_summer);
    make(1, 1, 0, 0, 0);
    make(10, 31, 2, 0, is_summer);
  }
  char text[64];
  strftime(text, sizeof text, "%s %Z", &(struct tm){.tm_year = 100, .tm_mday = 1, .tm_isdst = 0});
  printf("%s %s", text, ctime(&(time_t){86400}));
}

int main(void) {
  printf("%s %s\n", tzname[0], tzname[1]);
  const char *rules[] = {"UTC0", "GMT", "EST5", "<+0330>-3:30", "CET-1CEST,M3.5.0,M10.5.0/3", ":NZST-12NZDT,J270,95"};
  for (int at = 0; at < 6; at++) visit(rules[at]);
  if (!access("/usr/share/zoneinfo/Europe/Berlin", R_OK)) {
    visit("");
    visit("America/New_York");
    visit(":/usr/share/zoneinfo/Australia/Sydney");
    visit("Europe/Berlin");
    show(localtime(&(time_t){-3000000000}));
  }

  // Only `localtime` looks at the variable again.
  struct tm parts;
  time_t time = 86400;
  setenv("TZ", "AAA3", 1);
  show(localtime_r(&time, &parts));
  show(localtime(&time));
  show(gmtime_r(&time, &parts));
  parts.tm_mon = 25;
  printf("%ld\n", timegm(&parts));
  show(&parts);
  parts = (struct tm){.tm_year = INT_MAX, .tm_mon = 12, .tm_mday = 1};
  time = mktime(&parts);
  printf("%ld %d %d\n", time, errno, parts.tm_mon);
  char text[26];
  fputs(asctime(&(struct tm){-1, 100, 5, 1000, 12, 9000, -1}), stdout);
  fputs(asctime_r(&(struct tm){.tm_mday = 1}, text), stdout);
  return !asctime_r(&(struct tm){.tm_year = 9000}, text);
}
