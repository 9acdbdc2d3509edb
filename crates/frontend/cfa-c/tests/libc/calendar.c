// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <string.h>
#include <sys/time.h>
#include <time.h>

static const time_t times[] = {
    0, -1, 68169599, 68169600, 951782400, 978307199, 4107542400, -2203891200, -62135596800,
    67768036191676799, 67768036191676800, -67768040609740800, -67768040609740801, LONG_MAX, LONG_MIN};
static const int members[] = {0, -1, 13, 61, -400, INT_MAX, INT_MIN};
static time_t winter = 1000000, summer = 1000000000;
static struct tm date, *result;
static struct timeval day;
static struct timespec now;

static void see_date(const struct tm *date) {
  if (!date) return see(-1);
  see(date->tm_gmtoff), see(date->tm_isdst);
  see(date->tm_sec), see(date->tm_min), see(date->tm_hour), see(date->tm_mday), see(date->tm_mon);
  see(date->tm_year), see(date->tm_wday), see(date->tm_yday);
}
static void see_text(const char *text) { see_bytes(text, 26); }
#define SET(n) date = (struct tm){n, n, n, n, n, n},

static void cases(void) {
  CASE see(CALL(gettimeofday, &day, NULL)), see(day.tv_sec), see(day.tv_usec);
  CASE for (int clock = 0; clock < 8; clock++) see(CALL(clock_gettime, clock % 4, &now)), see(now.tv_sec), see(now.tv_nsec);
  CASE SEE(clock_gettime, 99, &now);
  CASE for (int i = 0; i < 10; i++) SEE_AS(see_date, gmtime, &times[i]);
  CASE for (int i = 10; i < 15; i++) SEE_AS(see_truth, gmtime_r, &times[i], &date);
  CASE for (time_t t = -40000000; t < 140000000; t += 1234567) see_date(gmtime(&t));
  CASE result = gmtime(&winter), see_bytes(result->tm_zone, 4), see(result == gmtime(&summer));
  CASE EACH(i, members) SET(members[i]) SEE(timegm, &date), see_date(&date);
  CASE see_date(CALL(localtime, &winter)), see_date(CALL(localtime_r, times, &date));
  CASE see_date(result = localtime(&summer)), see(result == gmtime(&winter)), see(!localtime(&times[13]));
  CASE SET(61) date.tm_isdst = -1, winter = CALL(mktime, &date), see_date(&date), see(winter);
  CASE date = (struct tm){.tm_mday = 1, .tm_mon = 6, .tm_year = 100, .tm_isdst = 1}, summer = mktime(&date), see_date(&date), see(summer);
  CASE for (int i = 0; i < 8; i++) see_text(CALL(asctime, gmtime(&times[i])));
  CASE see_date(localtime(&winter)), see_text(CALL(ctime, &winter)), SEE_AS(see_truth, asctime, NULL);
}
